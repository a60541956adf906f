using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using Orchestrator.Oci;

namespace Orchestrator.DockerApi.Wire;

/// <summary>Reads the parameters of a request, in the forms that Docker's client libraries use.</summary>
internal sealed class RequestQuery(Microsoft.AspNetCore.Http.IQueryCollection query)
{
    private const long SecondsMost = 9_000_000_000;
    private static readonly string[] Switches = ["true", "false", "1", "0"];

    /// <summary>Returns the filters as NAME=VALUE. Go sends a map of maps, and Python a map of lists.</summary>
    public string[] Filters => Read<string[]>("filters", "invalid filter", filters =>
    [
        .. from filter in filters.Entries
           from value in filter.Value.IsList ? filter.Value.Texts : filter.Value.Entries.Select(entry => entry.Name)
           select $"{filter.Name}={value}",
    ]);

    public string Platform => CheckPlatform(!this["platform"].StartsWith('{') ? this["platform"]
        : $"{Parse("platform")["os"].Text}/{Parse("platform")["architecture"].Text}");

    public (int Columns, int Rows) Size => (Side("w"), Side("h"));

    public string this[string name] => query[name].FirstOrDefault() ?? "";

    public string[] All(string name) => [.. query[name].OfType<string>().Where(value => value.Length > 0)];

    public bool IsOn(string name, bool usual = false) => !query.ContainsKey(name) ? usual
        : this[name].ToLowerInvariant() is not ("" or "0" or "no" or "false" or "none");

    public RequestJson Parse(string name) => RequestJson.Parse(Encoding.UTF8.GetBytes(this[name]), name);

    /// <param name="words">Docker's words for a malformed value.</param>
    public T Read<T>(string name, string words, Func<RequestJson, T> read)
    {
        try
        {
            return read(Parse(name));
        }
        catch (Exception e) when (e is JsonException or FormatException)
        {
            throw DockerException.Invalid($"{words}: {e.Message}");
        }
    }

    public IEnumerable<string> FilterValues(string name) =>
        Filters.Select(filter => filter.Split('=', 2)).Where(pair => pair[0] == name).Select(pair => pair[1]);

    /// <param name="refuse">Makes Docker's refusal of another value.</param>
    public void CheckFilter(string name, string[] accepted, Func<string, DockerException> refuse)
    {
        var others = FilterValues(name).Except(accepted, StringComparer.OrdinalIgnoreCase);
        if (others.Select(refuse).FirstOrDefault() is { } bad)
            throw new DockerException(bad.Status, $"{bad.Message}: expected {string.Join(", ", accepted)}");
    }

    public void CheckSwitchFilter(string name, string? words = null) => CheckFilter(
        name, Switches, value => DockerException.Invalid(words ?? $"invalid filter '{name}=[{value}]'"));

    public void CheckSwitch(string name)
    {
        if (this[name].Length > 0 && !Switches.Contains(this[name], StringComparer.OrdinalIgnoreCase))
            throw DockerException.Invalid($"invalid value for {name}: {this[name]}: expected true or false");
    }

    /// <param name="words">Docker's words for a malformed value, which mostly name a function of Go.</param>
    public long? Number(
        string name, long least = 0, long most = long.MaxValue, string words = "strconv.Atoi",
        HttpStatusCode status = HttpStatusCode.InternalServerError) =>
        this[name] is not { Length: > 0 } text ? null
        : long.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= least && number <= most
            ? number
        : throw new DockerException(
            status, $"{words}: parsing \"{text}\": invalid {name}; expected a number from {least} to {most}");

    public long UnixNanoseconds(string name) => this[name] is not { Length: > 0 } text ? 0
        : decimal.TryParse(text, CultureInfo.InvariantCulture, out var seconds)
            ? (long)(Math.Clamp(seconds, 0, SecondsMost) * 1_000_000_000)
        : throw DockerException.Failed(
            $"strconv.ParseInt: parsing \"{text}\": invalid {name}; expected seconds since 1970");

    /// <summary>Joins an image's repository with the parameter "tag", which can also be a digest.</summary>
    public string ImageName(string repository) => this[repository] is not { Length: > 0 } name ? "" : WithTag(name);

    public string WithTag(string name)
    {
        var image = ParseImage(name);
        if (this["tag"] is not { Length: > 0 } tag)
            return name;
        var whole = $"{image.ShortName}{(tag.Contains(':', StringComparison.Ordinal) ? '@' : ':')}{tag}";
        return ImageReference.TryParse(whole, out _, out var error) ? whole
            : throw DockerException.Invalid($"invalid tag format: {error}");
    }

    public static ImageReference ParseImage(string name) =>
        ImageReference.TryParse(name, out var image, out var error) ? image : throw BadImageName(name, error);

    public static DockerException BadImageName(string name, string error) => DockerException.Invalid(
        ImageReference.TryParse(name.ToLowerInvariant(), out _, out _)
            ? $"invalid reference format: repository name ({name}) must be lowercase"
            : $"invalid reference format: {error}");

    public static string CheckPlatform(string text)
    {
        try
        {
            if (text.Length > 0)
                Oci.Platform.Parse(text);
            return text;
        }
        catch (FormatException e)
        {
            throw DockerException.Invalid(
                $"\"{text}\": cannot parse platform specifier: invalid platform: {e.Message}");
        }
    }

    private int Side(string name) => (int)(Number(name, 0, ushort.MaxValue, status: HttpStatusCode.BadRequest) ?? 0);
}

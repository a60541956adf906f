using System.Globalization;
using System.Text;
using Orchestrator.Oci;

namespace Orchestrator.DockerApi.Wire;

/// <summary>Reads the parameters of a request, in the forms that Docker's client libraries use.</summary>
internal sealed class RequestQuery(Microsoft.AspNetCore.Http.IQueryCollection query)
{
    private const long SecondsMost = 9_000_000_000;

    /// <summary>Returns the filters as NAME=VALUE. Go sends a map of maps, and Python a map of lists.</summary>
    public string[] Filters =>
    [
        .. from filter in Parse("filters").Entries
           from value in filter.Value.IsList ? filter.Value.Texts : filter.Value.Entries.Select(entry => entry.Name)
           select $"{filter.Name}={value}",
    ];

    public string Platform => CheckPlatform(!this["platform"].StartsWith('{') ? this["platform"]
        : $"{Parse("platform")["os"].Text}/{Parse("platform")["architecture"].Text}");

    public (int Columns, int Rows) Size =>
        ((int)(Number("w", 0, ushort.MaxValue) ?? 0), (int)(Number("h", 0, ushort.MaxValue) ?? 0));

    public string this[string name] => query[name].FirstOrDefault() ?? "";

    public string[] All(string name) => [.. query[name].OfType<string>().Where(value => value.Length > 0)];

    public bool IsOn(string name, bool usual = false) => !query.ContainsKey(name) ? usual
        : this[name].ToLowerInvariant() is not ("" or "0" or "no" or "false" or "none");

    public RequestJson Parse(string name) => RequestJson.Parse(Encoding.UTF8.GetBytes(this[name]), name);

    public long? Number(string name, long least = 0, long most = long.MaxValue) =>
        this[name] is not { Length: > 0 } text ? null
        : long.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= least && number <= most
            ? number
        : throw DockerException.Invalid($"invalid {name}: it is \"{text}\"; expected a number from {least} to {most}");

    public long UnixNanoseconds(string name) => this[name] is not { Length: > 0 } text ? 0
        : decimal.TryParse(text, CultureInfo.InvariantCulture, out var seconds)
            ? (long)(Math.Clamp(seconds, 0, SecondsMost) * 1_000_000_000)
        : throw DockerException.Invalid($"invalid {name}: it is \"{text}\"; expected seconds since 1970");

    /// <summary>Joins an image's repository with the parameter "tag", which can also be a digest.</summary>
    public string ImageName(string repository) => this[repository] is not { Length: > 0 } name ? "" : WithTag(name);

    public string WithTag(string name) => this["tag"] is not { Length: > 0 } tag ? name
        : $"{ImageReference.Parse(name).ShortName}{(tag.Contains(':', StringComparison.Ordinal) ? '@' : ':')}{tag}";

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
            throw DockerException.Invalid($"invalid platform: {e.Message}");
        }
    }
}

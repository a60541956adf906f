using System.Text;
using System.Text.Json;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Cli.Registries;

/// <summary>Reads the logins from Docker's config.json. Error messages never contain its values, because these may be
/// secret.</summary>
internal sealed class DockerConfig
{
    private const string DockerHub = "https://index.docker.io/v1/", DockerHubHost = "index.docker.io";

    private readonly JsonElement _root;
    private readonly string _name;

    private DockerConfig(JsonElement root, string name) => (_root, _name) = (root, name);

    /// <summary>Returns the name that Docker's config file uses for a registry. For Docker Hub this is a URL.</summary>
    public static string AddressOf(string registry) =>
        registry == ImageReference.DefaultRegistry ? DockerHub : registry;

    /// <param name="text">The content of the file.</param>
    /// <param name="name">The name of the source in error messages.</param>
    /// <exception cref="RefusedException">The content is malformed.</exception>
    public static DockerConfig Parse(string text, string name)
    {
        try
        {
            using var document = JsonDocument.Parse(text);
            return document.RootElement.ValueKind == JsonValueKind.Object
                ? new DockerConfig(document.RootElement.Clone(), name)
                : throw new RefusedException(
                    $"{name}: no login can be read from this file, because it does not contain a JSON object");
        }
        catch (JsonException e)
        {
            throw new RefusedException(
                $"{name}, line {e.LineNumber + 1}: no login can be read from this file, because it is not valid JSON");
        }
    }

    /// <summary>Returns the name of the credential helper for a registry, or null if the file itself has the
    /// login.</summary>
    public string? HelperFor(string address)
    {
        var own = Member(_root, "credHelpers") is { } helpers
            ? Member(helpers, address) ?? Member(helpers, HostOf(address)) : null;
        return Text(own ?? Member(_root, "credsStore")) is { Length: > 0 } helper ? helper : null;
    }

    /// <summary>Returns the login for a registry if the file itself contains it, or else null.</summary>
    /// <exception cref="RefusedException">The entry for the registry is malformed.</exception>
    public RegistryCredentials? Find(string address)
    {
        if (Member(_root, "auths") is not { ValueKind: JsonValueKind.Object } auths)
            return null;
        // Older versions of Docker saved a registry under a URL, and not under its host name. So if no entry has
        // exactly this name, an entry with the same host is used.
        var entries = auths.EnumerateObject().ToList();
        return entries.Where(e => e.Name == address).Concat(entries.Where(e => HostOf(e.Name) == HostOf(address)))
            .Select(Read).FirstOrDefault(c => c is not null);
    }

    private RegistryCredentials? Read(JsonProperty entry)
    {
        var (username, password) = Text(Member(entry.Value, "auth")) is { Length: > 0 } auth
            ? Decode(auth) ?? throw new RefusedException(
                $"{_name}: the login for {entry.Name} is damaged (`auth` must be USER:PASSWORD in base64); run `docker "
                + $"login {entry.Name}` again")
            : (Text(Member(entry.Value, "username")) ?? "", Text(Member(entry.Value, "password")) ?? "");
        var credentials = new RegistryCredentials(username, password)
        {
            IdentityToken = Text(Member(entry.Value, "identitytoken")),
            RegistryToken = Text(Member(entry.Value, "registrytoken")),
        };
        return credentials is { Username: "", IdentityToken: null, RegistryToken: null } ? null : credentials;
    }

    private static (string, string)? Decode(string auth)
    {
        var bytes = new byte[auth.Length];
        if (!Convert.TryFromBase64String(auth, bytes, out var length))
            return null;
        return Encoding.UTF8.GetString(bytes, 0, length).Split(':', 2) is [var username, var password]
            ? (username, password.Trim('\0')) : null;
    }

    private static string HostOf(string address)
    {
        var start = address.IndexOf("://", StringComparison.Ordinal) is >= 0 and var scheme ? scheme + 3 : 0;
        var host = address[start..].Split('/')[0];
        return host is ImageReference.DefaultRegistry or "registry-1.docker.io" ? DockerHubHost : host;
    }

    private static JsonElement? Member(JsonElement of, string name) =>
        of.ValueKind == JsonValueKind.Object && of.TryGetProperty(name, out var value) ? value : null;

    private static string? Text(JsonElement? value) =>
        value is { ValueKind: JsonValueKind.String } text && text.GetString() is { Length: > 0 } found ? found : null;
}

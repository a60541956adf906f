using System.Text.Json;
using System.Text.Json.Serialization;
using Orchestrator.Execution;

namespace Orchestrator.Transport;

/// <summary>
/// The addresses and credentials that a client needs to reach a cluster. The first server writes them to a file, and
/// <c>orc</c> reads it.
/// </summary>
public sealed record AdminContext(IReadOnlyList<string> Servers, string Ca, string Certificate, string Key)
{
    public const string DefaultPath = "/var/lib/orchestrator/admin.json";
    public const string EnvironmentVariable = "ORC_CONTEXT";

    /// <summary>The token of a person's session. Such a context has no certificate and no key.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Token { get; init; }

    /// <summary>The person of <see cref="Token"/>, as in audit records.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? User { get; init; }

    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="InvalidDataException">The file is not a valid context file.</exception>
    public static AdminContext Load(string path)
    {
        try
        {
            using var file = JsonDocument.Parse(File.ReadAllText(path));
            return Read(file.RootElement)
                ?? throw new InvalidDataException($"{path}: expected the fields servers, ca, certificate and key");
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"{path}: not a context file: {e.Message}", e);
        }
    }

    // This does not use a serializer, because a serializer takes some milliseconds to start, and every `orc` command
    // reads this file.
    private static AdminContext? Read(JsonElement file) =>
        file.ValueKind == JsonValueKind.Object && ReadServers(file) is { Count: > 0 } servers
        && ReadText(file, "ca") is { } ca && ReadText(file, "certificate") is { } certificate
            && ReadText(file, "key") is { } key
            ? new(servers, ca, certificate, key) { Token = ReadText(file, "token"), User = ReadText(file, "user") }
            : null;

    private static List<string> ReadServers(JsonElement file) =>
        file.TryGetProperty("servers", out var list) && list.ValueKind == JsonValueKind.Array
            ? [.. list.EnumerateArray().Where(s => s.ValueKind == JsonValueKind.String).Select(s => s.GetString()!)]
            : [];

    private static string? ReadText(JsonElement file, string name) =>
        file.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;

    public static AdminContext Of(Credentials credentials, IReadOnlyList<string> servers) =>
        new(servers, credentials.AuthorityPem, credentials.CertificatePem, credentials.KeyPem);

    public void Save(string path) =>
        AtomicFile.Write(path, JsonSerializer.SerializeToUtf8Bytes(this, AdminContextJson.Default.AdminContext));

    public Credentials ToCredentials() => Token is null ? Credentials.FromPem(Ca, Certificate, Key)
        : throw new InvalidDataException("this needs a context with a certificate, and not that of a login");
}

[JsonSerializable(typeof(AdminContext))]
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
internal sealed partial class AdminContextJson : JsonSerializerContext;

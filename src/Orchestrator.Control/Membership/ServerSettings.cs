using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Control.Membership;

/// <summary>The addresses of this server. They are saved, so that a restart needs no options.</summary>
internal sealed record ServerSettings(string Listen, string Advertise, int ApiPort, int RaftPort, string Hostname)
{
    public static ServerSettings Of(ServerOptions options, ServerSettings? before)
    {
        var listen = options.Listen ?? before?.Listen ?? "0.0.0.0";
        if (!IPAddress.TryParse(listen, out var address))
            throw new ServerStartException($"--listen {listen}: expected an IP address of this machine");
        var settings = new ServerSettings(
            listen,
            options.Advertise ?? before?.Advertise ?? (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any) ? OwnAddress() : listen),
            options.ApiPort ?? before?.ApiPort ?? ServerAddress.DefaultApiPort,
            options.RaftPort ?? before?.RaftPort ?? ServerAddress.DefaultRaftPort,
            options.Hostname ?? before?.Hostname ?? Environment.MachineName);
        return ServerAddress.Parse(settings.ApiAddress) is null
            ? throw new ServerStartException(
                $"--advertise {settings.Advertise}: expected a host name or an IP address that the other machines "
                + "reach")
            : settings;
    }

    [JsonIgnore]
    public string ApiAddress => $"{Bracketed}:{ApiPort}";

    [JsonIgnore]
    public string RaftAddress => $"{Bracketed}:{RaftPort}";

    public ServerMember Member(string id) => new() { Id = id, Hostname = Hostname, ApiAddress = ApiAddress, RaftAddress = RaftAddress };

    /// <exception cref="ServerStartException">The file is damaged.</exception>
    public static ServerSettings? Load(string path)
    {
        try
        {
            return !File.Exists(path) ? null
                : JsonSerializer.Deserialize(File.ReadAllText(path), ServerSettingsJson.Default.ServerSettings) is
                { Listen: not null, Advertise: not null, Hostname: not null, RaftPort: > 0 } whole ? whole
                : throw new JsonException("a setting is missing");
        }
        catch (JsonException e)
        {
            throw new ServerStartException(
                $"{path} is damaged ({e.Message}); restore it from a backup, or remove it and start the server with "
                + "the same options as the first time");
        }
    }

    /// <summary>Writes the file only if it has changed, because a server must also start with a full disk.</summary>
    public void Save(string path)
    {
        var content = JsonSerializer.SerializeToUtf8Bytes(this, ServerSettingsJson.Default.ServerSettings);
        if (!File.Exists(path) || !File.ReadAllBytes(path).AsSpan().SequenceEqual(content))
            ServerDirectory.Put(path, content);
    }

    private string Bracketed => IPAddress.TryParse(Advertise, out var ip) && ip.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{ip}]" : Advertise;

    private static string OwnAddress() =>
        OuterInterfaces.List()
            .SelectMany(i => i.GetIPProperties().UnicastAddresses)
            .FirstOrDefault(a => a.Address.AddressFamily == AddressFamily.InterNetwork)?.Address.ToString() ?? "127.0.0.1";
}

[JsonSerializable(typeof(ServerSettings))]
[JsonSerializable(typeof(IReadOnlyList<string>))]
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
internal sealed partial class ServerSettingsJson : JsonSerializerContext;

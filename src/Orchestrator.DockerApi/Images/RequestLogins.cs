using System.Buffers.Text;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Model;
using Orchestrator.Oci;

namespace Orchestrator.DockerApi.Images;

/// <summary>Reads the registry logins that a client sends with a request. They are never stored.</summary>
internal static class RequestLogins
{
    public static RegistryLogin? ForImage(DockerCall call) => Read(Decode(call, "X-Registry-Auth"));

    public static Dictionary<string, RegistryLogin> ForBuild(DockerCall call) =>
        Decode(call, "X-Registry-Config").Entries.Select(entry => (Host: HostOf(entry.Name), Login: Read(entry.Value)))
            .Where(entry => entry.Login is not null).DistinctBy(e => e.Host).ToDictionary(e => e.Host, e => e.Login!);

    public static RegistryLogin? Read(RequestJson json)
    {
        var login = new RegistryLogin
        {
            Username = json["username"].Text, Password = json["password"].Text,
            IdentityToken = json["identitytoken"].Text, RegistryToken = json["registrytoken"].Text,
        };
        return login.CalculateSize() > 0 ? login : null;
    }

    public static string HostOf(string address) => address.Length == 0 ? ImageReference.DefaultRegistry
        : ImageReference.NormalRegistry(address.Split("://")[^1].Split('/')[0]);

    private static RequestJson Decode(DockerCall call, string header) => RequestJson.Parse(
        Base64Url.DecodeFromChars($"{call.Request.Headers[header]}".Replace('+', '-').Replace('/', '_')), header);
}

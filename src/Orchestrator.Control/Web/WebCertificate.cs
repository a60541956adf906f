using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;
using Orchestrator.Transport;

namespace Orchestrator.Control.Web;

/// <summary>The certificate of the HTTP API with its key, in PEM. It gives no role in the cluster.</summary>
internal static class WebCertificate
{
    /// <exception cref="Grpc.Core.RpcException">The secret is missing or unfit.</exception>
    public static string Read(ClusterState state, string name, DataKey key)
    {
        var secret = Lookup.ClusterSecret(state, name) ?? throw Refusals.Precondition(
            $"the cluster has no secret '{name}'; make it with: orc secret create {name} FILE");
        var pem = Encoding.UTF8.GetString(key.Open(secret) ?? []);
        try
        {
            PemChain.Parse(pem).Dispose();
            return pem;
        }
        catch (CryptographicException e)
        {
            throw Refusals.Invalid($"secret {name}: {e.Message}");
        }
    }

    public static string Issue(Cluster cluster, ServerMember server, DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=web", key, HashAlgorithmName.SHA256).CreateSigningRequest();
        string[] hosts = [new Uri($"https://{server.ApiAddress}").IdnHost, server.Hostname, "localhost", "127.0.0.1"];
        var names = hosts.Where(host => Uri.CheckHostName(host) != UriHostNameType.Unknown).Union(cluster.Web.Hosts);
        var certificate = CertificateAuthority.Of(cluster, Role.Server).SignServing(request, names, now);
        return $"{certificate}\n{key.ExportPkcs8PrivateKeyPem()}\n";
    }
}

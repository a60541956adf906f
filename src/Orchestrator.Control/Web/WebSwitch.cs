using System.Net;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Routes;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.Web;

/// <summary>Switches the HTTP API on and off, and asks each server whether it listens.</summary>
internal sealed class WebSwitch(ReplicatedStore store, Proposals proposals, Identity identity, Func<DataKey> key)
{
    private const int EntriesMost = 50;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    public async Task<WebStatus> SetAsync(WebListener listener, Caller caller, CancellationToken cancellation)
    {
        if ((FindError(listener) ?? FindConflict(listener.Port, store.State)) is { } error)
            throw Refusals.Invalid(error);
        if (listener.Certificate.Length > 0)
            WebCertificate.Read(store.State, listener.Certificate, key());
        await proposals.CommitAsync(caller.Actor, cancellation, new Operation { SetWeb = listener });
        return await DescribeAsync(cancellation);
    }

    public async Task<WebStatus> DescribeAsync(CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var cluster = store.State.Cluster!;
        var servers = cluster.Servers.Where(_ => cluster.Web is not null);
        return new()
        {
            Listener = cluster.Web ?? new(), CaCertificatePem = identity.Current.AuthorityPem,
            Servers = { await Task.WhenAll(servers.Select(server => AskAsync(server, cluster, cancellation))) },
        };
    }

    private async Task<WebServerStatus> AskAsync(ServerMember server, Cluster cluster, CancellationToken cancellation)
    {
        var url = new UriBuilder($"https://{server.ApiAddress}") { Port = cluster.Web.Port }.Uri.AbsoluteUri;
        using var channel = new ServerChannel([server.ApiAddress], identity) { Patience = TimeSpan.Zero };
        try
        {
            var answer = await new Model.Membership.MembershipClient(channel).DescribeWebAsync(
                new() { Revision = store.State.Revision }, null, DateTime.UtcNow + s_patience, cancellation);
            return new(answer) { Hostname = server.Hostname, Url = url };
        }
        catch (RpcException)
        {
            return new() { Hostname = server.Hostname, Url = url, Problem = "the server does not answer" };
        }
    }

    private static string? FindError(WebListener listener) =>
        listener.Port is < 0 or > ushort.MaxValue ? $"port is {listener.Port}; it must be 1 to 65535"
        : listener.Url.Length > 0 && Model.Sources.SourceRules.FindPage(listener.Url) is null
            ? "url is not an address such as https://example.com/orc/"
        : listener.Hosts.Count + listener.Proxies.Count > EntriesMost ? $"at most {EntriesMost} hosts and proxies fit"
        : listener.Hosts.Where(host => host == "*" || !(HttpRoutes.IsHost(host) || IPAddress.TryParse(host, out _)))
            .Select(host => $"host is '{host}'; it must be an address, or a name in small letters")
            .Concat(listener.Proxies.Where(p => !IPNetwork.TryParse(p, out _) && !IPAddress.TryParse(p, out _))
                .Select(proxy => $"proxy is '{proxy}'; it must be an address or a subnet")).FirstOrDefault();

    private static string? FindConflict(int port, ClusterState state) => state.Services.Values
        .Where(s => port > 0 && s.Spec.Ports.Any(p => p.Published == port && p.Protocol == Protocol.Tcp))
        .Select(service => $"service {service.Id} publishes it")
        .Append(ClusterPorts.Of(new Cluster { Servers = { state.Cluster!.Servers } }).UserOf(Protocol.Tcp, port))
        .OfType<string>().Select(user => $"port {port} is taken: {user}; choose another one").FirstOrDefault();
}

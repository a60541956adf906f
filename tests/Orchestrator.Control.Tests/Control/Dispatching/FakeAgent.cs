using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;

namespace Orchestrator.Tests.Control.Dispatching;

/// <summary>The agent's side of a session, controlled by the test.</summary>
internal sealed class FakeAgent : IDisposable
{
    private readonly AsyncDuplexStreamingCall<AgentMessage, ServerMessage> _session;
    private readonly Dispatcher.DispatcherClient _client;

    private FakeAgent(Dispatcher.DispatcherClient client) => (_client, _session) = (client, client.Session(cancellationToken: ServerGroup.Deadline));

    public Dictionary<string, Assignment> Assigned { get; } = [];

    /// <summary>The replicas, networks and volumes that the agent reports to a restored cluster.</summary>
    public Holdings Holdings { get; init; } = new();

    public ServerMessage Last => _session.ResponseStream.Current;

    public static Task<FakeAgent> RegisterAsync(ServerChannel channel, string id, params SetObservedReport[] holds) => RegisterAsync(channel, id, Specs.Node(4, 4096), holds);

    public static Task<FakeAgent> RegisterAsync(ServerChannel channel, string id, NodeDescription description, params SetObservedReport[] holds) =>
        RegisterAsync(channel, new Register { NodeId = id, Hostname = $"host-{id}", Description = description, Replicas = { holds } });

    public static async Task<FakeAgent> RegisterAsync(
        ServerChannel channel, Register register, Holdings? holdings = null)
    {
        var agent = new FakeAgent(new Dispatcher.DispatcherClient(channel)) { Holdings = holdings ?? new() };
        await agent.WriteUnlessEndedAsync(new AgentMessage { Register = register });
        return agent;
    }

    /// <summary>Returns the report of a node that has each image at once, or null if none is asked for.</summary>
    private static AgentMessage? AnswerPulls(ServerMessage message)
    {
        var pulled = (message.Assignments?.Pulls ?? [])
            .Select(pull => new PulledImage { ReplicaId = pull.ReplicaId, Revision = pull.Revision }).ToList();
        return pulled.Count == 0 ? null : new AgentMessage { Observed = new ObservedReport { Pulled = { pulled } } };
    }

    /// <summary>Reads messages until the condition is true, and applies the assignments among them.</summary>
    public async Task UntilAsync(Func<ServerMessage, bool> condition)
    {
        do
        {
            if (!await _session.ResponseStream.MoveNext(ServerGroup.Deadline))
                throw new InvalidOperationException("the session ended");
            foreach (var put in Last.Assignments?.Put ?? [])
                Assigned[put.ReplicaId] = put;
            foreach (var id in Last.Assignments?.Remove ?? [])
                Assigned.Remove(id);
            if (Last.TellHoldings is not null)
                await WriteUnlessEndedAsync(new AgentMessage { Holdings = Holdings });
            if (AnswerPulls(Last) is { } pulled)
                await WriteUnlessEndedAsync(pulled);
            if (Last.Ping is { } ping)
                await WriteUnlessEndedAsync(new AgentMessage { Pong = ping });
            if (Last.Assignments is { Revision: > 0 } told)
                await WriteUnlessEndedAsync(new AgentMessage { Observed = new() { EndpointsRevision = told.Revision } });
        }
        while (!condition(Last));
    }

    public Task HeartbeatAsync() => _session.RequestStream.WriteAsync(new AgentMessage { Heartbeat = new() });

    public Task ReportAsync(params IEnumerable<SetObservedReport> reports) =>
        _session.RequestStream.WriteAsync(new AgentMessage { Observed = new() { Replicas = { reports } } });

    public Task ReportAsync(ReplicaState state, params IEnumerable<string> replicaIds) => _session.RequestStream.WriteAsync(new AgentMessage
    {
        Observed = new() { Replicas = { replicaIds.Select(id => new SetObservedReport { ReplicaId = id, Observed = new() { State = state } }) } },
    });

    public Task ReportAsync(MachineReport machine) =>
        _session.RequestStream.WriteAsync(new AgentMessage { Machine = machine });

    public Task ReportAsync(SleepReport sleep) => _session.RequestStream.WriteAsync(new AgentMessage { Sleep = sleep });

    /// <summary>Reports a container that a user started by hand.</summary>
    public Task HostAsync(string network, string container, bool isFull = false) => _session.RequestStream.WriteAsync(new AgentMessage
    {
        Guests = new() { Guests = { new Guest { NetworkId = network, Container = container } }, FullNetworks = { isFull ? [network] : Array.Empty<string>() } },
    });

    /// <summary>Reports whether the node has images of the cluster's registry.</summary>
    public Task KeepAsync(params IEnumerable<KeptManifestReport> reports) =>
        _session.RequestStream.WriteAsync(new AgentMessage { Observed = new() { Kept = { reports } } });

    /// <summary>Reports the requests that the node's HTTP routes pass to a service.</summary>
    public Task MeasureAsync(string serviceId, double requestsPerSecond) => _session.RequestStream.WriteAsync(new AgentMessage
    {
        Usage = new()
        {
            Replicas = { Assigned.Keys.Select(id => new ReplicaUsage { ReplicaId = id }) },
            Routes = { new RouteUsage { ServiceId = serviceId, RequestsPerSecond = requestsPerSecond } },
        },
    });

    /// <summary>Reports the same CPU use for each replica.</summary>
    public Task MeasureAsync(long nanoCpus) => _session.RequestStream.WriteAsync(new AgentMessage
    {
        Usage = new() { Replicas = { Assigned.Keys.Select(id => new ReplicaUsage { ReplicaId = id, NanoCpus = nanoCpus }) } },
    });

    /// <summary>Ignores that the server ended the session, because the next read reports the reason.</summary>
    private async Task WriteUnlessEndedAsync(AgentMessage message)
    {
        try
        {
            await _session.RequestStream.WriteAsync(message);
        }
        catch (RpcException)
        {
        }
    }

    public AsyncDuplexStreamingCall<StreamChunk, StreamChunk> Attach() => _client.Attach(cancellationToken: ServerGroup.Deadline);

    public void Dispose() => _session.Dispose();
}

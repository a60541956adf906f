using Microsoft.Extensions.Logging;
using Orchestrator.Agent.Doctor;
using Orchestrator.Agent.Images;
using Orchestrator.Agent.Networking;
using Orchestrator.Agent.Nfs;
using Orchestrator.Agent.Replicas;
using Orchestrator.Agent.Sleeping;
using Orchestrator.Agent.Standbys;
using Orchestrator.Agent.Trust;
using Orchestrator.Agent.Volumes;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Nfs;
using Orchestrator.Execution;
using Orchestrator.Local;
using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Transport;

namespace Orchestrator.Agent.Session;

/// <summary>Describes this node to the servers, and handles their messages.</summary>
internal sealed class SessionNode(
    AgentOptions options, NodeMembership membership, ServerChannel servers, DataPlane dataPlane, StreamServer streams,
    UsageMeter meter, DiskWatch disks, ImageReports images, ILogger logger) : ISessionNode
{
    private readonly Readmission _readmission = new(options, membership, servers, logger);
    private IReadOnlyList<string>? _formerIds;

    /// <summary>Stores images on this node for the cluster's own image registry.</summary>
    public required RegistryNode Registry { get; init; }

    public required ContainerEngine Engine { get; init; }

    public required BindPaths Paths { get; init; }
    public required UnwrittenVolumes Unnamed { get; init; }

    public required StandbyNode Standby { get; init; }

    public required ServingNode Serving { get; init; }

    public required NodeData Data { get; init; }

    public required AgentProcess Process { get; init; }

    public required SurroundingsLook Surroundings { get; init; }

    public required AuthorityFollower Authority { get; init; }

    public required RelayWatch Relays { get; init; }

    public required PeerWatch Peers { get; init; }

    public required FirewallWatch Firewall { get; init; }

    public required DiskProbe Writes { get; init; }

    public required SleepWatch Sleepers { get; init; }

    public required Supervisor Loops { get; init; }

    public long SessionReads => servers.SessionReads;

    public string TunnelKey => dataPlane.Networks.TunnelKey ?? "";

    public IEnumerable<string> Troubles =>
    [
        .. dataPlane.Troubles, .. disks.Troubles, .. images.Troubles, .. Standby.Troubles, .. Relays.Troubles,
        .. Firewall.Troubles, .. Loops.Troubles, .. Serving.Troubles, .. Engine.LogDrivers.Troubles,
        .. Engine.MemoryProblem is { } problem ? [$"containers can use all memory of this node: {problem}"]
            : (string[])[],
    ];

    public Register Introduce()
    {
        var register = new Register
        {
            NodeId = membership.Identity.Current.Id,
            Hostname = options.Hostname,
            Description = Agent.Machine.Describe(options, membership.Servers),
            Labels = { options.Labels.ToDictionary() },
            DiskIsBroken = Writes.Problem is not null,
        };
        register.Description.Isolations.Add(Isolations);
        register.Description.WireguardKey = TunnelKey;
        register.Description.AuthorityStep = Authority.Step;
        register.Description.StandbyObstacle =
            options.ImagePort == 0 ? "its agent has --image-port 0" : Engine.Volumes.Pool.FindObstacle() ?? "";
        register.Description.KeepsStandbys = register.Description.StandbyObstacle.Length == 0;
        register.Description.ExtendsLeases = true;
        register.Description.WakesServices = true;
        (register.Description.LimitsEgress, register.Description.ChangesEgress) = (true, true);
        register.Description.AttachesRuns = true;
        register.Description.HasNfs = NfsSupport.IsHere();
        (register.Description.ImagePort, register.Description.TriesPeers) = (options.ImagePort, true);
        Process.Introduce(register);
        _formerIds ??= StoredVolumes.RecordId(Engine.Volumes, register.NodeId);
        Data.BeginSession();
        return register;
    }

    public async Task<bool> ReachesAsync(string address, CancellationToken cancellationToken) =>
        await TcpTrial.TryAsync(address, TimeSpan.FromMilliseconds(WitnessChoice.TrialMs), cancellationToken)
            is { Error.Length: 0 };

    public void Accept(Registered registered)
    {
        Process.Accepted();
        dataPlane.NodeNumber = registered.NodeNumber;
        Remember(registered.ServerAddresses);
    }

    public void Remember(IReadOnlyList<string> addresses)
    {
        membership.Remember(
            addresses is [var only] && IsOwnServer(only) ? LocalServers.WithLoopback(addresses) : addresses);
        servers.Addresses = membership.Servers;
    }

    // The machine may have lost the server's address meanwhile, so a server that was found here once stays here.
    private bool IsOwnServer(string server) => LocalServers.IsHere(server)
        || LocalServers.WithLoopback([server]).All(membership.Servers.Contains);

    public int FollowAuthority(int step)
    {
        Authority.Follow(step);
        return Authority.Step;
    }

    public void FollowDrain(bool isDrained) => dataPlane.Http.FollowDrain(isDrained);

    public async Task MoveOnAsync(Exception failure, CancellationToken cancellationToken)
    {
        if (Process.IsRefused(failure))
        {
            await Task.Delay(AgentProcess.PauseOfCopy, options.Time, cancellationToken);
            return;
        }
        if (Readmission.IsNeeded(failure))
            await _readmission.TryAsync(cancellationToken);
        // Use a new connection, so that the server sees the new certificate if there is one.
        servers.MoveOn();
    }

    public Task<bool> ApplyAsync(IReadOnlyList<Assignments> all, CancellationToken cancellationToken)
    {
        foreach (var assignments in all)
        {
            Registry.Apply(assignments);
            Serving.Apply(assignments);
        }
        return Sleepers.FollowAsync(all, () => dataPlane.ApplyAsync(all, cancellationToken));
    }

    public void Serve(OpenStream stream) => streams.Serve(stream);

    public GuestReport Guests() => dataPlane.Guests();

    public MachineReport Machine() => new()
    {
        Programs = dataPlane.Programs, Replicas = { disks.Replicas }, Paths = { Paths.Kinds, Unnamed.Report() },
        Volumes = { Data.Stored }, Replaced = { Data.Replaced }, FormerIds = { _formerIds ?? [] },
        Surroundings = Surroundings.Found, EgressRefusals = { dataPlane.Egress.Refusals.Report() },
        DiskIsLow = disks.IsLow, Condition = FindCondition(), UnreachedNodes = { Peers.Unreached },
    };

    private NodeCondition? FindCondition() =>
        Writes.Problem is { } problem ? new NodeCondition { Kind = NodeConditionKind.NodeBroken, Message = problem }
        : Standby.StartObstacle is not { } obstacle ? null
        : new NodeCondition { Kind = NodeConditionKind.NodeFull, Message = obstacle };

    public void Apply(StandbyOrders orders) => Standby.Apply(orders);

    public void Apply(DataOrders orders) => Data.Apply(orders);

    public StandbyReport Standbys() => Standby.Report();

    public SleepReport Sleep() => Sleepers.Report;

    public ImageReport? Images(bool isFirst) => images.Next(isFirst);

    public IReadOnlyList<IsolationTrial> Isolations => IsolationMeaning.TrialsOf(Engine);

    public UsageReport Measure() => meter.Measure();

    public Holdings Holdings() => new()
    {
        NodeNumber = dataPlane.NodeNumber,
        Networks = { dataPlane.ClusterNetworks },
        Manifests = { Registry.Complete },
        Volumes = { StoredVolumes.Named(Engine.Volumes), StoredVolumes.Paths(Engine.Volumes) },
    };
}

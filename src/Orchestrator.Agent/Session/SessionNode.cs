using Microsoft.Extensions.Logging;
using Orchestrator.Agent.Examining;
using Orchestrator.Agent.Networking;
using Orchestrator.Agent.Registry;
using Orchestrator.Agent.Replicas;
using Orchestrator.Agent.Sharing;
using Orchestrator.Engine.Volumes;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Agent.Session;

/// <summary>Describes this node to the servers, and handles their messages.</summary>
internal sealed class SessionNode(
    AgentOptions options, NodeMembership membership, ServerChannel servers, DataPlane dataPlane, StreamServer streams,
    UsageMeter meter, DiskWatch disks, ImageReports images, ILogger logger) : ISessionNode
{
    private readonly Readmission _readmission = new(options, membership, servers, logger);
    private readonly AgentProcess _process = new(membership.Directory);

    /// <summary>Stores images on this node for the cluster's own image registry.</summary>
    public required RegistryNode Registry { get; init; }

    public required VolumeStore Volumes { get; init; }

    public required AuthorityFollower Authority { get; init; }

    public IEnumerable<string> Troubles => [.. dataPlane.Troubles, .. disks.Troubles, .. images.Troubles];

    public Register Introduce()
    {
        var register = new Register
        {
            NodeId = membership.Identity.Current.Id,
            Hostname = options.Hostname,
            Description = Agent.Machine.Describe(options),
            Labels = { options.Labels.ToDictionary() },
        };
        register.Description.WireguardKey = dataPlane.Networks.TunnelKey ?? "";
        register.Description.AuthorityStep = Authority.Step;
        _process.Introduce(register);
        return register;
    }

    public void Accept(Registered registered)
    {
        _process.Accepted();
        dataPlane.NodeNumber = registered.NodeNumber;
        Remember(registered.ServerAddresses);
    }

    public void Remember(IReadOnlyList<string> addresses)
    {
        membership.Remember([.. addresses]);
        servers.Addresses = membership.Servers;
    }

    public int FollowAuthority(int step)
    {
        Authority.Follow(step);
        return Authority.Step;
    }

    public async Task MoveOnAsync(Exception failure, CancellationToken cancellationToken)
    {
        if (_process.IsRefused(failure))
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
            Registry.Apply(assignments);
        return dataPlane.ApplyAsync(all, cancellationToken);
    }

    public void Serve(OpenStream stream) => streams.Serve(stream);

    public GuestReport Guests() => dataPlane.Guests();

    public MachineReport Machine() => new() { Programs = dataPlane.Programs, Replicas = { disks.Replicas } };

    public ImageReport? Images(bool isFirst) => images.Next(isFirst);

    public UsageReport Measure() => meter.Measure();

    public Holdings Holdings() => new()
    {
        NodeNumber = dataPlane.NodeNumber,
        Networks = { dataPlane.ClusterNetworks },
        Manifests = { Registry.Complete },
        Volumes =
        {
            from name in Volumes.Names
            let info = Volumes.Find(name)
            where info is { OfCluster: true, Unfilled: false, Source: null }
            select new StoredVolume { Name = name, Arrival = info.Arrival ?? "", CreatedMs = info.CreatedAtUnixMs },
        },
    };
}

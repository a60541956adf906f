using Orchestrator.Model;

namespace Orchestrator.Agent.Session;

/// <summary>Everything that a session needs from its node except the replicas. It is an interface because the
/// simulation tests run the same code on simulated nodes.</summary>
internal interface ISessionNode
{
    /// <summary>Messages about problems of the node.</summary>
    IEnumerable<string> Troubles { get; }

    /// <summary>The node's present WireGuard key, or an empty text.</summary>
    string TunnelKey { get; }

    /// <summary>The present results of the trials, or null if they never change.</summary>
    IReadOnlyList<IsolationTrial>? Isolations => null;

    /// <summary>A number that rises whenever bytes of a session arrive, also before a message is complete.</summary>
    long SessionReads => 0;

    /// <summary>Returns whether this machine can connect to another node.</summary>
    Task<bool> ReachesAsync(string address, CancellationToken cancellationToken) => Task.FromResult(false);

    /// <summary>Creates the first message of a session, without the replicas.</summary>
    Register Introduce();

    /// <summary>Called when a server has accepted the node at the start of a session.</summary>
    void Accept(Registered registered);

    /// <summary>Saves the addresses of the servers, with which the next session begins.</summary>
    void Remember(IReadOnlyList<string> servers);

    /// <summary>Starts to renew the node's certificates if the cluster's CA is at another step of a rotation.</summary>
    /// <returns>The step of the certificate that the node has now.</returns>
    int FollowAuthority(int step);

    /// <summary>Lets the node tell load balancers whether it is drained.</summary>
    void FollowDrain(bool isDrained);

    /// <summary>Prepares the next session after one has failed, usually with another server.</summary>
    Task MoveOnAsync(Exception failure, CancellationToken cancellationToken);

    /// <summary>Applies the networks and endpoints of the assignments.</summary>
    /// <returns>Whether the assignments contain networks or endpoints.</returns>
    Task<bool> ApplyAsync(IReadOnlyList<Assignments> all, CancellationToken cancellationToken);

    /// <summary>Opens a stream that a server has requested, for example to read a log. This method returns at
    /// once.</summary>
    void Serve(OpenStream stream);

    GuestReport Guests();

    MachineReport Machine();

    /// <summary>Passes on the leader's orders for volumes with a standby. This method returns at once.</summary>
    void Apply(StandbyOrders orders);

    /// <summary>Passes on the leader's orders for identities and replaced files. This method returns at once.</summary>
    void Apply(DataOrders orders);

    StandbyReport Standbys();

    /// <summary>Returns the services with <c>x-orc-sleep</c> that are idle or wanted on this node.</summary>
    SleepReport Sleep();

    /// <summary>Returns the images of this node that the server does not know yet. Returns null if it knows all of
    /// them.</summary>
    /// <param name="isFirst">True for the first report of a session, because the server then knows no images of this
    /// node.</param>
    ImageReport? Images(bool isFirst);

    UsageReport Measure();

    /// <summary>Returns the networks and volumes of this node, for a cluster that was restored from a backup.</summary>
    Holdings Holdings();
}

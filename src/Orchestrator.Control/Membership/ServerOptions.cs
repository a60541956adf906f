using Orchestrator.Control.Backups;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Store.Members;
using Orchestrator.Control.Web;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Control.Membership;

/// <summary>
/// The options of <c>orcd server</c>. An option that is not given keeps its value from the first start, or its default.
/// </summary>
public sealed record ServerOptions
{
    public required string DataDirectory { get; init; }

    /// <summary>The IP address on which the API port and the Raft port listen.</summary>
    public string? Listen { get; init; }

    /// <summary>
    /// The host or address under which servers, agents and clients reach this server. If the server starts with a
    /// different one, the whole cluster learns the new address.
    /// </summary>
    public string? Advertise { get; init; }

    public int? ApiPort { get; init; }
    public int? RaftPort { get; init; }
    public string? Hostname { get; init; }

    /// <summary>
    /// The API addresses of the servers whose cluster this server joins. Empty if it creates a cluster.
    /// </summary>
    public IReadOnlyList<string> Join { get; init; } = [];
    public string? Token { get; init; }

    /// <summary>The backup of a cluster that has lost all of its servers. This server continues it alone.</summary>
    public RestoreOptions? Restore { get; init; }

    /// <summary>
    /// True if the join tokens are printed when the cluster is created. They must not get into a log that others can
    /// read.
    /// </summary>
    public bool ShowsTokens { get; init; }

    public IReadOnlyList<string> InsecureRegistries { get; init; } = [];
    public IReadOnlyList<RegistryMirror> RegistryMirrors { get; init; } = [];

    /// <summary>The time for which a registry's answer is fresh, and for which a changed stack gets no update.
    /// </summary>
    public TimeSpan UpdatePause { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Runs one attempt of a loop. Tests replace this to plant faults.</summary>
    public Func<BackgroundLoop, CancellationToken, Task> StartLoop { get; init; } = (loop, stop) => loop.Run(stop);

    public HeartbeatRule Heartbeat { get; init; } = HeartbeatRule.Default;
    public TimeSpan ElectionTimeout { get; init; } = StoreOptions.DefaultElectionTimeout;

    /// <summary>
    /// A program that restarts the daemons of this machine after an upgrade, or null if systemd restarts them.
    /// </summary>
    public string? RestartProgram { get; init; }

    /// <summary>The HOST:PORT at which Prometheus metrics are served without TLS, or null to serve none.</summary>
    public string? Metrics { get; init; }

    /// <summary>Serves the HTTP API until it is cancelled, and calls the action when it listens. The default starts
    /// this program again, so other hosts than orcd must replace it.</summary>
    public Func<WebSettings, Action, CancellationToken, Task> RunWeb { get; init; } = WebProcess.RunAsync;
}

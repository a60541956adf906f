using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Metrics;
using Orchestrator.Control.Store;
using Orchestrator.Execution;

namespace Orchestrator.Control.Leading;

/// <summary>The parts of a server from which the work of each leadership is made.</summary>
/// <param name="Key">Returns the key of the cluster's secrets, or null while this server lacks it.</param>
internal sealed record LeaderSettings(
    ReplicatedStore Store, Proposals Proposals, HeartbeatRule Heartbeat, TimeProvider Time, ControlMetrics Metrics,
    Func<DataKey?> Key, ILoggerFactory Loggers, Supervisor Supervisor);

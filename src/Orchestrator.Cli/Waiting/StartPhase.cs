using Orchestrator.Model;

namespace Orchestrator.Cli.Waiting;

/// <summary>The state of the replica for which a service waits, and its failures in a row.</summary>
internal readonly record struct StartPhase(ReplicaState? State, int? Failures);

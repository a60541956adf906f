using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Backups;

/// <summary>The decrypted content of a cluster's backup.</summary>
public sealed record Backup(BackupHead Head, ClusterState State);

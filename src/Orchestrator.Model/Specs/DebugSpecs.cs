namespace Orchestrator.Model.Specs;

/// <summary>Decides what <c>orc debug</c> starts. A debug shell is a run, which either joins a replica as a sidecar, or
/// is a copy of its service.</summary>
public static class DebugSpecs
{
    public const string ToolImage = "busybox:1.37", Tracing = "SYS_PTRACE";

    /// <summary>The label with the id of the replica that the shell joins.</summary>
    public const string ReplicaLabel = "io.orchestrator.debugged";

    /// <summary>The suffix of the run's name begins with this letter, and that of no other run does.</summary>
    public const char Mark = 'd';

    private const long SettledMs = 60_000;

    public static bool IsDebugRun(string service) => service.Contains($"@{Mark}", StringComparison.Ordinal);

    /// <summary>A shell ends with the replica that it has joined, so one that keeps crashing is of no use.</summary>
    public static bool IsSteady(Replica replica, long nowMs) =>
        replica.FailuresInRow < 2 || nowMs - replica.Observed.StartedMs > SettledMs;

    /// <summary>Returns the settings that replace those of the service in a copy.</summary>
    public static ServiceSpec Own(DebugShell shell) => new ServiceSpec
    {
        Restart = new RestartPolicy { Condition = RestartCondition.None },
        Container = new ContainerSpec
        {
            Image = shell.Image, Entrypoint = { shell.Command.DefaultIfEmpty("sh") }, EntrypointSet = true,
            CommandSet = true, Tty = shell.Tty, StdinOpen = true,
        },
    };

    /// <param name="mayTrace">If true, the shell is root and can look into the processes of all users. Otherwise the
    /// agent gives it the user of the replica's program, whose files it could not see as another one.</param>
    public static ServiceSpec Beside(Replica replica, DebugShell shell, bool mayTrace)
    {
        var (spec, joined, owner) = (Own(shell), SidecarLinks.Prefix + replica.Service, replica.Spec.Container);
        (spec.Name, spec.Replicas) = (replica.Service == "debug" ? "debugger" : "debug", 1);
        (spec.NetworkMode, spec.Egress) = (joined, replica.Spec.Egress);
        spec.Affinity.Add(replica.Service);
        spec.Constraints.Add($"node.id=={replica.NodeId}");
        var container = spec.Container;
        container.Image = shell.Image.Length > 0 ? shell.Image : ToolImage;
        (container.PidMode, container.Isolation, container.User) = (joined, owner.Isolation, mayTrace ? "0" : "");
        container.Labels[ReplicaLabel] = replica.Id;
        container.CapAdd.Add(mayTrace ? owner.CapAdd.Union([Tracing]) : owner.CapAdd);
        container.CapDrop.Add(mayTrace ? [] : owner.CapDrop);
        container.Privileged = owner.Privileged;
        return spec;
    }
}

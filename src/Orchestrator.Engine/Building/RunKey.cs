using System.Globalization;
using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Engine.Building.Layers;
using Orchestrator.Engine.Building.Running;
using Orchestrator.Engine.Containers;

namespace Orchestrator.Engine.Building;

/// <summary>Adds the meaning of a RUN step to its key. Secrets count by their names only, so that nobody can guess them
/// from a key, and so that a new token does not run the step again.</summary>
internal static class RunKey
{
    public static void AddTo(StepKey key, RunStep step, IReadOnlyList<MountFiles?> sources, BuildRequest request)
    {
        key.Add(step.Arguments).Add(step.Environment).Add(step.User).Add(step.WorkingDirectory);
        key.Add(step.Network.ToString()).Add(request.Network).Add(step.IsPrivileged ? 1 : 0);
        // Equal steps of two builds run only once, and that run must have the level and the list of both.
        if (request.Isolation != IsolationLevel.None)
            key.Add(request.Isolation.ToString());
        if (request.Egress is { } egress)
            key.Add("egress").Add(egress);
        foreach (var file in step.Files)
            key.Add(file.Name).Add(file.Content);
        foreach (var (mount, source) in step.Mounts.Zip(sources))
            AddTo(key, mount, source);
    }

    private static void AddTo(StepKey key, RunMount mount, MountFiles? source)
    {
        key.Add(mount.Kind.ToString()).Add(mount.Target ?? "").Add(mount.Id).Add(mount.Variable ?? "");
        key.Add(source?.Path ?? "").Add(source?.Key ?? "").Add(mount.IsReadOnly ? 1 : 0);
        key.Add(string.Create(CultureInfo.InvariantCulture, $"{mount.Uid}:{mount.Gid}:{mount.Mode}:{mount.SizeMax}"));
    }
}

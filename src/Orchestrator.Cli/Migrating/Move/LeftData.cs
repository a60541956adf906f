using System.Text.RegularExpressions;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.Cli.Migrating.Review;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Migrating.Move;

/// <summary>Finds the data that containers have outside of their mounts, and that a move does not copy. Swarm deletes
/// it at the stop. Each step asks Docker anew, because the containers write on after the review.</summary>
internal sealed partial class LeftData(DockerFleet fleet, MovingStack stack)
{
    // Each examined file costs a request through ssh. Those beyond the limit count as data.
    private const int MaxNamed = 3, MaxExamined = 100;

    private static readonly string[] SystemTrees =
    [
        "/dev", "/run", "/var/run", "/var/lock", "/bin", "/sbin", "/lib", "/lib64", "/usr/bin", "/usr/sbin", "/usr/lib",
        "/usr/include", "/usr/local/bin", "/usr/local/lib", "/usr/share/doc", "/usr/share/man", "/var/lib/apt",
        "/var/lib/dpkg", "/var/lib/rpm",
    ];

    private static readonly string[] ScratchNames =
        ["tmp", "temp", "log", "logs", "cache", "caches", ".cache", ".npm", "__pycache__", "node_modules"];

    public IEnumerable<ChangeFinding> Find(DockerStack? running) =>
        from workload in running?.Workloads.Where(running.Moves) ?? []
        where stack.Spec.Services.Any(service => service.Name == workload.Name)
        from problem in workload.Present.Select(container => Describe(workload, container)).OfType<string>().Take(1)
        select new ChangeFinding(
            FindingKind.LeftBehind, "", $"stack {stack.Name}: service {workload.Name}: {problem}",
            "save what you need with `docker cp`, or first move it into a volume in Docker")
        {
            Stack = stack.Name, Service = workload.Name,
        }.Identify("files");

    private static bool MayBeData(string path) => !SystemTrees.Any(tree => DataPaths.IsWithin(path, tree))
        && !path.Split('/').SkipLast(1).Intersect(ScratchNames, StringComparer.OrdinalIgnoreCase).Any()
        && !ScratchFile().IsMatch(path) && (!IsSetting(path) || DatabaseFile().IsMatch(path));

    // Many images write their settings anew at each start.
    private static bool IsSetting(string path) =>
        (DataPaths.IsWithin(path, "/etc") || DataPaths.IsWithin(path, "/usr/local/etc"))
        && !DataPaths.IsWithin(path, "/etc/letsencrypt");

    private string? Describe(Workload workload, DockerContainer container)
    {
        var files = fleet.FilesOf(container.Machine.Name);
        if (files.ListChanges(container.Id) is not { } changes)
            return $"Docker cannot tell whether {container.Name} has data outside of its volumes";
        var data = ContainerFiles.FindLeft(stack.Spec, workload, container, changes)
            .Where(change => !change.IsDeleted && MayBeData(change.Path)).Select(change => change.Path)
            .Where((path, index) => index >= MaxExamined || files.HasContent(container.Id, path))
            .Take(MaxNamed + 1).ToList();
        return data.Count == 0 ? null : $"the move does not copy {string.Join(", ", data.Take(MaxNamed))}"
            + $"{(data.Count > MaxNamed ? " and more" : "")}, which {container.Name} has outside of its volumes";
    }

    [GeneratedRegex(@"(\.(log([.-][\d.-]+)?(\.gz)?|pid|lock|sock|pyc|tmp|cache)|/\.\w+_history|/nohup\.out)$")]
    private static partial Regex ScratchFile();

    [GeneratedRegex(@"\.(db|sqlite3?)$")]
    private static partial Regex DatabaseFile();
}

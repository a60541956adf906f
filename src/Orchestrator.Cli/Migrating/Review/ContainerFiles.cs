using System.Text.Json.Nodes;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.DockerSpecs;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using static Orchestrator.DockerSpecs.ComposeValues;

namespace Orchestrator.Cli.Migrating.Review;

/// <summary>Handles the files that containers have outside of their mounts. Compose writes secrets and configs there,
/// unless they come from files. These move, and all others are named.</summary>
internal static class ContainerFiles
{
    public const string ListFile = "left-behind.txt";
    private const int MaxNamed = 8;
    private const uint Permissions = 0x1ff;

    // Docker makes these as places for its own mounts.
    private static readonly string[] MountPoints = ["/sbin/docker-init", "/usr/sbin/docker-init"];

    /// <summary>Names a secret or config that a container lacks, or has with another content.</summary>
    public static string? FindOtherContent(DockerStack stack, StackSpec spec, ReviewFacts facts) =>
        (from workload in stack.Workloads
         from file in FilesOf(spec, workload)
         from container in workload.Present
         let content = spec.Secrets.First(each => (each.Name, each.Kind) == (file.Source, file.Kind)).Content
         let found = ReadMounted(container, file.Target, facts) ?? ReadWritten(container, file.Target, facts)
         where found?.Content?.SequenceEqual(content) != true
         select $"service {workload.Name} runs with another content of {file.Target}").FirstOrDefault();

    /// <summary>Returns the keys that give a service the files which Compose has written into its container.</summary>
    /// <param name="outline">The project, which names these files.</param>
    public static JsonObject Carry(StackDraft draft, Workload workload, StackSpec? outline)
    {
        JsonArray Write(SecretKind kind) => new JsonArray(
        [
            .. from file in FilesOf(outline, workload)
               where file.Kind == kind
               let found = ReadWritten(workload.Present[0], file.Target, draft.Facts)
               where found?.Content is [_, ..]
               select Section(
                   ("source", draft.AddFile(kind, $"{workload.Name}-{file.Source}", found.Content!)),
                   ("target", Escape(file.Target)), ("uid", $"{found.Uid}"), ("gid", $"{found.Gid}"),
                   ("mode", $"0{Convert.ToString(found.Mode & Permissions, 8)}")),
        ]);
        return Section(("secrets", Write(SecretKind.Secret)), ("configs", Write(SecretKind.Config))) ?? [];
    }

    /// <summary>Notes the files that stay behind, and writes their whole list.</summary>
    public static void DescribeLeft(StackDraft draft, StackSpec? spec)
    {
        var lines = new List<string>();
        foreach (var workload in draft.Stack.Workloads.Where(draft.Stack.Moves))
        {
            var paths = workload.Present.SelectMany(container => ListLeft(draft, spec, workload, container)).Distinct()
                .OrderBy(RankOf).ThenBy(path => path, StringComparer.Ordinal).ToList();
            lines.AddRange(paths.Select(path => $"{workload.Name}: {Text.OneLine(path)}\n"));
            if (paths.Count > 0)
                draft.Notes.Add($"service {workload.Name}: changes outside of volumes stay behind: "
                    + string.Join(", ", paths.Take(MaxNamed))
                    + (paths.Count > MaxNamed ? $", and {paths.Count - MaxNamed} more in {ListFile}" : ""));
        }
        if (lines.Count > 0)
            draft.Files.TryAdd(ListFile, StackFile.Of(string.Concat(lines)));
    }

    /// <summary>Returns the changes of a container that neither a mount nor a secret takes along.</summary>
    public static IEnumerable<ChangedPath> FindLeft(
        StackSpec? spec, Workload workload, DockerContainer container, IReadOnlyList<ChangedPath> changes)
    {
        var mounted = container.Json["Mounts"].Items.Select(mount => mount["Destination"].Text)
            .Concat(container.Host["Tmpfs"].Names).Concat(FilesOf(spec, workload).Select(file => file.Target))
            .Concat(MountPoints).Select(DataPaths.Normalize)
            .SelectMany(path => new[] { path, path.Replace("/var/run/", "/run/", StringComparison.Ordinal) });
        var others = changes.Select(each => LinuxPaths.ParentOf(each.Path)).Concat(mounted);
        return changes.ExceptBy(others, each => each.Path);
    }

    private static IEnumerable<string> ListLeft(
        StackDraft draft, StackSpec? spec, Workload workload, DockerContainer container)
    {
        if (draft.Facts.ListChanges(container) is { } changes)
            return FindLeft(spec, workload, container, changes).Select(each => each.Path);
        draft.Notes.Add($"Docker cannot list the files that {container.Name} has changed; they stay behind");
        return [];
    }

    // The note has room for few files, and most of those that programs write are temporary.
    private static int RankOf(string path) => path.Split('/') switch
    {
        [_, "run", "secrets", ..] or [_, "etc", ..] or [_, _] => 0,
        [_, "tmp" or "run", ..] or [_, "var", "tmp" or "cache" or "log", ..] or [.., "__pycache__", _] => 2,
        _ => 1,
    };

    private static IEnumerable<SecretMount> FilesOf(StackSpec? spec, Workload workload) =>
        spec?.Services.Where(each => each.Name == workload.Name).SelectMany(each => each.Container.Secrets) ?? [];

    private static RequestJson? FindMount(DockerContainer container, string target) =>
        container.Json["Mounts"].Items.FirstOrDefault(mount => mount["Destination"].Text == target);

    private static HostPath? ReadMounted(DockerContainer container, string target, ReviewFacts facts) =>
        FindMount(container, target) is { } mount ? facts.Examine(container.Machine, mount["Source"].Text) : null;

    private static HostPath? ReadWritten(DockerContainer container, string target, ReviewFacts facts) =>
        FindMount(container, target) is null && facts.ListChanges(container)?.Contains(new ChangedPath(target)) == true
            ? facts.ReadInside(container, target) : null;
}

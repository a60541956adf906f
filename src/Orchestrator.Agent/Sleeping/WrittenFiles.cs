using Orchestrator.Agent.ProjectFiles;
using Orchestrator.Linux;
using Orchestrator.Model.Sleeping;

namespace Orchestrator.Agent.Sleeping;

/// <summary>Searches the writable layer of a container for a file that its sleep would delete.</summary>
internal static class WrittenFiles
{
    // A larger tree counts as data, so that a look never takes long.
    private const int MaxEntries = 2000;

    /// <returns>The path in the container, or null.</returns>
    public static string? Find(string layer, long startedMs)
    {
        try
        {
            using var tree = SharedTree.Open(layer);
            return Find(tree, startedMs);
        }
        catch (IOException)
        {
            return Directory.Exists(layer) ? "/" : null;
        }
    }

    private static string? Find(SharedTree tree, long startedMs)
    {
        var open = new Queue<string>(tree.EntriesOf(""));
        for (var count = 0; open.TryDequeue(out var name); count++)
        {
            var path = $"/{name}";
            if (FleetingFiles.IsScratch(path) || tree.StatusOf(name) is not { } status)
                continue;
            // The runtime makes an empty file for each mount of a single file.
            if (count > MaxEntries || (status is { Kind: FileKind.Regular, Size: > 0 }
                && FleetingFiles.IsData(path, (status.ChangedSeconds * 1000) - startedMs)))
                return path;
            foreach (var inner in status.Kind == FileKind.Directory ? tree.EntriesOf(name) : [])
                open.Enqueue(inner);
        }

        return null;
    }
}

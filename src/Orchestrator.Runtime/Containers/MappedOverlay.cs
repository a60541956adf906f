using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Oci.Runtime;
using Orchestrator.Runtime.Planning;

namespace Orchestrator.Runtime.Containers;

/// <summary>Opens the directories of an isolated container's overlay with mapped ids. The layers and the changed files
/// then keep their plain owners on the disk.</summary>
internal sealed class MappedOverlay : IDisposable
{
    private readonly List<SafeFileHandle> _trees = [];

    /// <summary>Returns null if the container is not isolated.</summary>
    public MappedRoot? Open(RuntimeConfig config, LaunchFacts facts)
    {
        if (IsolationSteps.FirstIdOf(config) is null)
            return null;
        if (config.Linux.Namespaces.FirstOrDefault(n => n.Type == "user")?.Path is not { Length: > 0 } path
            || !config.Annotations.TryGetValue(RuntimeAnnotations.Overlay, out var text)
            || OverlayConfig.Parse(text) is not { Lower.Count: > 0, Upper.Length: > 0, Work.Length: > 0 } overlay)
            throw new RuntimeConfigException(
                IsolationSteps.Field, "needs a writable overlay, and a user namespace with a path");
        using var users = FileSystem.Open(path, OpenFlags.ReadOnly);
        var writable = Map([overlay.Upper, overlay.Work], users);
        var mapped = new OverlayConfig { Upper = writable[0], Work = writable[1], Lower = Map(overlay.Lower, users) };
        return new MappedRoot(RootSteps.RootPath(config, facts), mapped, _trees.ConvertAll(tree => tree.Number()));
    }

    public void Dispose() => _trees.ForEach(tree => tree.Dispose());

    // One mount serves all directories, so that an image with many layers starts as quickly as one with few.
    private string[] Map(IReadOnlyList<string> directories, SafeFileHandle users)
    {
        var parent = RootSteps.SharedParent(directories);
        var tree = LaunchPipes.MoveUp(DetachedTree.Open(parent + "/", recursive: false));
        _trees.Add(tree);
        try
        {
            DetachedTree.Map(tree, users, recursive: false);
        }
        catch (LinuxException e)
        {
            throw new RefusedException(MappedTrees.Explain(e, parent));
        }
        return [.. directories.Select(directory => $"/proc/self/fd/{tree.Number()}{directory[parent.Length..]}")];
    }
}

using System.Globalization;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Cli.ProjectFiles;

/// <summary>Tells a chown or a chmod from the owners and modes that any checkout has. Only the former may change who
/// can write on a node, because a colleague or a CI job would otherwise take the files away from a program.</summary>
/// <param name="Top">The project's directory.</param>
internal sealed record CheckoutOwners(TarEntry Top)
{
    // Rootless Docker gives ids above this one to the files that containers write.
    private const uint MaxPlainId = 65535, OthersWrite = 0x2;

    /// <summary>The user who applies. A CI job often clones into a directory of another user.</summary>
    public (uint Uid, uint Gid) Caller { get; init; } =
        OperatingSystem.IsLinux() && FileSystem.Status("/proc/self/.") is { } self ? (self.Uid, self.Gid) : default;

    /// <summary>The `user` of each service that writes to the files. These may always get them.</summary>
    public IReadOnlyList<string> Writers { get; init; } = [];

    public static CheckoutOwners Of(StackSpec stack, OfferedPath offered, string project)
    {
        bool Writes(MountSpec mount) =>
            !mount.ReadOnly && DataPaths.Of(mount) is { } path && offered.Sources.Contains(path);
        var writers = stack.Services.Select(service => service.Container).Where(each => each.Mounts.Any(Writes));
        return new CheckoutOwners(ProjectArchive.TopOf(project)) { Writers = [.. writers.Select(each => each.User)] };
    }

    // The files of root come from sudo or from a local container, and root can write without owning them.
    public TarEntry Mark(TarEntry entry) => ChosenAccess.Mark(
        entry,
        hasOwner: entry.Uid != 0 && IsChosen(entry.Uid, [Top.Uid, Caller.Uid], part: 0),
        hasGroup: (entry.Uid, entry.Gid) != (0, 0) && IsChosen(entry.Gid, [Top.Gid, Caller.Gid], part: 1),
        isOpenToAll: (entry.Mode & ~Top.Mode & OthersWrite) != 0);

    private bool IsChosen(uint id, uint[] usual, int part) => (id <= MaxPlainId && !usual.Contains(id))
        || Writers.Any(user => user.Split(':').ElementAtOrDefault(part) == id.ToString(CultureInfo.InvariantCulture));
}

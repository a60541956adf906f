using Orchestrator.Model;
using Orchestrator.Model.History;

namespace Orchestrator.Agent.History;

/// <summary>The directory with the log of a replica: that of its container, or one in the archive. It has the files
/// "log", "log.1" and so on. The archive replaces each by segments named "FILE_OFFSET_FIRST_LAST.zst".</summary>
public sealed record ReplicaLog(string Stack, string Service, string Slot, string ReplicaId, string Directory)
{
    private const int IdLeast = 8;

    public string Name => $"{Stack}/{Service}.{Slot}";

    internal string ArchiveName => $"{Stack},{Service},{Slot},{ReplicaId}";

    public static ReplicaLog Of(Assignment replica, string directory) =>
        new(replica.Stack, replica.Service, $"{replica.Slot}", replica.ReplicaId, directory);

    internal static ReplicaLog? InArchive(string directory) =>
        Path.GetFileName(directory).Split(',') is [var stack, var service, var slot, var id]
            ? new(stack, service, slot, id, directory) : null;

    internal bool IsMeantBy(SearchLogsRequest request)
    {
        string[] names = [Service, Subjects.JobOf(Service), $"{Service}.{Slot}"];
        var source = request.Source;
        return (request.Stacks.Count == 0 || request.Stacks.Contains(Stack))
            && (source.Length == 0
                || (source.Length >= IdLeast && ReplicaId.StartsWith(source, StringComparison.Ordinal))
                || names.Any(name => source == name || source == $"{Stack}/{name}" || source == $"{Stack}_{name}"));
    }

    /// <summary>Returns the files, newest first. Segments count only after their file is gone.</summary>
    internal List<LogPart> ListParts()
    {
        var parts = new DirectoryInfo(Directory).EnumerateFiles("log*").Select(LogPart.Of).OfType<LogPart>().ToList();
        var plain = parts.Where(part => !part.IsSegment).Select(part => part.Rotation).ToHashSet();
        return
        [
            .. parts.Where(p => !p.IsSegment || !plain.Contains(p.Rotation)).OrderBy(p => (p.Rotation, -p.Offset)),
        ];
    }
}

using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Model.History;

namespace Orchestrator.Agent.History;

/// <summary>The directory with the access logs of a node: this node's own, or a copy in the archive.</summary>
public sealed record RequestLog(string Node, string Directory)
{
    private const string Service = "requests";

    /// <summary>The names of the files, each list with the newest first.</summary>
    internal static string[] All { get; } = [AccessRecord.AllFile, $"{AccessRecord.AllFile}.1"];

    internal static string[] Failures { get; } = [AccessRecord.FailuresFile, $"{AccessRecord.FailuresFile}.1"];

    /// <summary>The archive keeps a copy like the log of a replica that has no stack.</summary>
    internal ReplicaLog AsReplicaLog(string nodeId) => new ReplicaLog("", Service, Node, nodeId, Directory);

    internal static RequestLog? Of(ReplicaLog log) =>
        log is { Stack: "", Service: Service } ? new RequestLog(log.Slot, log.Directory) : null;

    /// <summary>Returns null unless the name is a plain file. The process that serves routes owns the directory, and
    /// must not lead the agent to other files or block it.</summary>
    internal SafeFileHandle? Open(string name)
    {
        var path = Path.Combine(Directory, name);
        if (FileSystem.Status(path) is not { Kind: FileKind.Regular })
            return null;
        var file = FileSystem.Open(path, OpenFlags.NoFollow | OpenFlags.NonBlocking | OpenFlags.CloseOnExec);
        if (FileSystem.Status(file) is { Kind: FileKind.Regular, Links: <= 1 })
            return file;
        file.Dispose();
        return null;
    }
}

using Orchestrator.Engine;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Oci;

namespace Orchestrator.Agent.ProjectFiles;

/// <summary>Tells the leader what this node has at the paths of a stack.</summary>
internal sealed class PathSurvey(
    DeliveredPaths paths, SentDirectories directories, Func<Descriptor, Task<byte[]>> readBlob)
{
    public async Task<ExaminePathsResponse> ExamineAsync(ExaminePathsRequest request)
    {
        var response = new ExaminePathsResponse();
        foreach (var (path, delivery) in request.Paths)
        {
            var finding = response.Paths[path] = Examine(path, delivery);
            if (delivery is not (Delivery.WritableFile or Delivery.WritableDirectory))
                continue;
            var facts = response.Facts[path] = FactsOf(path, finding);
            if (finding != NodePath.PathOwn && request.Directories.TryGetValue(path, out var question))
                facts.Directory = await ExamineDirectoryAsync(path, question);
        }
        foreach (var name in request.Surveyed)
        {
            if (directories.Survey(name) is not { } survey)
                continue;
            survey.IsUnchanged = survey is { IsEmpty: false, IsData: false }
                && request.MountedMs.TryGetValue(name, out var mountedMs) && directories.IsUnchanged(name, mountedMs);
            response.Surveys[name] = survey;
        }
        return response;
    }

    private NodePath Examine(string path, Delivery delivery) => paths.IsOwn(path) ? NodePath.PathOwn
        : delivery == Delivery.WritableFile && paths.IsRewritten(path) ? NodePath.PathRewritten
        : DeliveredPaths.IsNew(path) ? NodePath.PathAbsent : NodePath.PathDelivered;

    private PathFacts FactsOf(string path, NodePath finding)
    {
        var real = RealPathOf(path);
        var (mount, status) = (Mounts.Containing(real), FileSystem.Status(real));
        var kind = PathKinds.Of(mount, status?.Kind ?? FileKind.Directory);
        var hasFiles = status is not null && (finding == NodePath.PathOwn || paths.IsRewritten(path)
            || (finding == NodePath.PathDelivered && directories.HasRecord(path)));
        return new PathFacts
        {
            HasFiles = hasFiles, Kind = kind, Identity = hasFiles ? IdentityOf(real, kind, status!.Value) : "",
            Fleeting = kind == PathKind.PathShared ? ""
                : FleetingPaths.DirectoryOf(real) ?? (PathKinds.IsInMemory(mount) ? mount.Path : ""),
        };
    }

    // Several agents on one machine see the same directory.
    private static string IdentityOf(string path, PathKind kind, FileStatus status)
    {
        if (kind == PathKind.PathShared)
            return "shared";
        if (kind == PathKind.PathUnchangedFile && status.Size <= FileLimits.BytesMost)
        {
            using var parent = SharedTree.Open(Path.GetDirectoryName(path)!);
            return parent.ContentOf(Path.GetFileName(path));
        }
        var boot = FileSystem.ReadText("/proc/sys/kernel/random/boot_id").Trim();
        return FormattableString.Invariant($"{boot} {status.Device} {status.Inode}");
    }

    private static string RealPathOf(string path) => Directory.Exists(path) || File.Exists(path)
        ? TryRealPath(path) : Path.Join(RealPathOf(Path.GetDirectoryName(path)!), Path.GetFileName(path));

    private static string TryRealPath(string path)
    {
        try
        {
            return FileSystem.RealPath(path);
        }
        catch (IOException)
        {
            // The path is a link that leads nowhere.
            return path;
        }
    }

    private async Task<DirectoryFacts?> ExamineDirectoryAsync(string path, DirectoryQuestion question)
    {
        var facts = directories.Examine(path, question.Offered);
        var isKnown = facts is not null && !directories.HasOtherFiles(path);
        if ((isKnown && !directories.LacksSentAccess(path)) || question.Files is null || !Directory.Exists(path))
            return facts;
        try
        {
            var archive = new FileArchive(new SentFiles { Path = path }, question.Files, readBlob);
            if (isKnown)
                directories.NoteSentAccess(path, await archive.ReadAsync());
            else
                directories.Recognize(path, question.Version, await archive.ReadAsync(), question.Earlier);
            return directories.Examine(path, question.Offered);
        }
        catch (ContainerException)
        {
            // Without the archive, nothing tells the files that were sent from those of containers.
            return facts;
        }
    }
}

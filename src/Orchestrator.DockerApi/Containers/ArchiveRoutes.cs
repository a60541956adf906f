using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Display;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Engine.Files;
using Orchestrator.Linux;
using Orchestrator.Local.UseCases;
using Orchestrator.Oci.Archives;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Copies files into and out of containers.</summary>
internal sealed class ArchiveRoutes(MachineUseCases machine)
{
    // The bits of Go's FileMode.
    private const uint DirectoryBit = 1u << 31, LinkBit = 1 << 27, DeviceBit = 1 << 26, PermissionBits = 0x1FF;

    public IEnumerable<ApiRoute> All =>
    [
        new("HEAD /containers/*/archive", call => Task.FromResult(Describe(call))),
        new("GET /containers/*/archive", CopyOutAsync), new("PUT /containers/*/archive", CopyInAsync),
        new("GET /containers/*/changes", ListChangesAsync),
        new("GET /containers/*/export", call =>
            machine.Copies.ExportAsync(machine.FindLocal(call.Name).Id, call.AnswerArchive(), call.Left)),
    ];

    private PathStatus Describe(DockerCall call)
    {
        var path = call.Query["path"] is { Length: > 0 } text ? text
            : throw DockerException.Invalid("bad parameter: path cannot be empty");
        var found = machine.Copies.FindStatus(machine.Find(call).Id, path)
            ?? throw DockerException.NotFound($"Could not find the file {path} in container {call.Name}");
        var isEntered = found.LeadsToDirectory && path is [.., '/'] or [.., '/', '.'];
        var shown = new JsonObject
        {
            ["name"] = Path.GetFileName(path.TrimEnd('/')), ["size"] = found.Status.Size,
            ["mode"] =
                (found.Status.Permissions & PermissionBits) | (isEntered ? DirectoryBit : BitOf(found.Status.Kind)),
            ["mtime"] = DockerJson.Time(found.Status.ModifiedSeconds * 1000), ["linkTarget"] = found.LinkTarget,
        };
        call.Response.Headers["X-Docker-Container-Path-Stat"] =
            Convert.ToBase64String(Encoding.UTF8.GetBytes(shown.ToJsonString()));
        return found;
    }

    private static uint BitOf(FileKind kind) => kind switch
    {
        FileKind.Regular => 0,
        FileKind.Directory => DirectoryBit,
        FileKind.SymbolicLink => LinkBit,
        _ => DeviceBit,
    };

    private Task CopyOutAsync(DockerCall call)
    {
        Describe(call);
        var path = call.Query["path"];
        return machine.Copies.CopyOutAsync(
            machine.Find(call).Id, path, path.EndsWith('/'), call.AnswerArchive(), call.Left);
    }

    private async Task CopyInAsync(DockerCall call)
    {
        if (!Describe(call).LeadsToDirectory)
            throw DockerException.Failed($"extraction point is not a directory: {call.Query["path"]}");
        if (FindReadOnly(machine.Find(call), call.Query["path"]) is { } place)
            throw DockerException.Failed($"{place} is marked read-only: {call.Query["path"]}");
        await using var tar = ArchiveCompression.Decompress(call.OpenArchive());
        var path = call.Query["path"];
        await (call.Query.IsOn("copyUIDGID")
            ? machine.Copies.CopyInForUserAsync(machine.FindLocal(call.Name).Id, path, tar, call.Left)
            : machine.Copies.CopyInAsync(machine.Find(call).Id, path, tar, keepOwners: true, call.Left));
    }

    // The kernel refuses this only while the container runs.
    private static string? FindReadOnly(Model.LocalContainer container, string path) => container.Mounts
        .Where(mount => $"/{path.Trim('/')}/".StartsWith($"{mount.Target.TrimEnd('/')}/", StringComparison.Ordinal))
        .MaxBy(mount => mount.Target.Length) is { } inner ? (inner.ReadOnly ? "mounted volume" : null)
        : container.Spec.Container.ReadOnly ? "container rootfs" : null;

    private static List<FileChange> WithoutMountPoints(IReadOnlyList<FileChange> changes)
    {
        var own = changes.Where(c => c.Path is not ("/etc/hosts" or "/etc/hostname" or "/etc/resolv.conf")).ToList();
        if (own.Count < changes.Count && !own.Exists(c => c.Path.StartsWith("/etc/", StringComparison.Ordinal)))
            own.RemoveAll(change => change.Path == "/etc");
        own.RemoveAll(change => change.Path == "/.dockerenv");
        return own;
    }

    private async Task ListChangesAsync(DockerCall call) => await call.AnswerAsync(Json.List(
        WithoutMountPoints(await machine.Copies.GetChangesAsync(machine.FindLocal(call.Name).Id)), change => new()
        {
            ["Path"] = change.Path,
            ["Kind"] = change.Kind switch { FileChangeKind.Added => 1, FileChangeKind.Deleted => 2, _ => 0 },
        }));
}

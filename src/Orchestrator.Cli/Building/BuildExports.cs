using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.LocalFiles;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Cli.Building;

/// <summary>Brings the result of a build to the user's machine, as <c>--output</c> asks.</summary>
internal static class BuildExports
{
    private const uint Permissions = 0x1ff;

    public static async Task WriteAsync(
        Session session, BuildExport export, BuiltImage built, IReadOnlyList<string> names,
        CancellationToken cancellation)
    {
        if (export.Destination is not { } destination)
            return;
        using var call = export.Type is "local" or "tar"
            ? session.Images.ExportImage(
                new() { Name = names is [var first, ..] ? first : built.Digest }, cancellationToken: cancellation)
            : session.Images.Save(
                new() { Names = { names.DefaultIfEmpty(built.Digest) } }, cancellationToken: cancellation);
        if (export.Type != "local")
        {
            await ArchiveCommands.ReceiveAsync(
                session, call.ResponseStream, ArchiveCommands.TargetOf(session, destination), cancellation);
            return;
        }
        await using var tar = File.Create(Path.GetTempFileName(), 1 << 16, FileOptions.DeleteOnClose);
        await ArchiveCommands.CopyAsync(call.ResponseStream, tar, cancellation);
        tar.Position = 0;
        Unpack(tar, Directory.CreateDirectory(destination).FullName, cancellation);
    }

    private static void Unpack(Stream tar, string destination, CancellationToken cancellation)
    {
        if (!OperatingSystem.IsLinux())
        {
            new PortableUnpacker(destination, null, IsFile).Unpack(tar);
            return;
        }
        using var directory = ByteDirectory.Open(destination + "/.");
        var options = new UnpackOptions { ModeMask = Permissions, FollowsLinks = false, Accepts = IsFile };
        new TreeUnpacker(directory, options, cancellation).Unpack(tar);
    }

    private static bool IsFile(TarEntry entry) =>
        entry.Kind is not (TarEntryKind.BlockDevice or TarEntryKind.CharacterDevice or TarEntryKind.Fifo);
}

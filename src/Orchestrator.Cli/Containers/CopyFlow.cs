using System.Runtime.Versioning;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.LocalFiles;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Cli.Containers;

/// <summary>Copies files for `orc cp`. This works like `cp -r`: files are copied into the target if it is an existing
/// directory. Otherwise they get the target's name.</summary>
internal sealed class CopyFlow(Session session, bool archive, bool followLink, bool withReplicas)
{
    public IProjectView? Project { get; init; }

    public async Task<int> RunAsync(string source, string target, CancellationToken cancellation)
    {
        var (from, to) = (Split(source, hasStack: false), Split(target, hasStack: false));
        // STACK/SERVICE:PATH can also be a local path, so it means a replica only if nothing else names a container.
        if (withReplicas && from.Container is null && to.Container is null)
            (from, to) = (Split(source, hasStack: true), Split(target, hasStack: true));
        if (withReplicas && (from.Container ?? to.Container) is { } name)
            await LocalStreams.ChooseEngineAsync(session, name, cancellation);
        switch (from, to)
        {
            case (({ } container, var path), (null, var here)):
                await OutAsync(await CompleteAsync(container, cancellation), path, here, cancellation);
                return ExitCode.Done;
            case ((null, var here), ({ } container, var path)):
                await InAsync(here, await CompleteAsync(container, cancellation), path, cancellation);
                return ExitCode.Done;
            default:
                throw new RefusedException("exactly one of SOURCE and TARGET must be CONTAINER:PATH", ExitCode.Usage);
        }
    }

    private Task<string> CompleteAsync(string name, CancellationToken cancellation) =>
        session.IsRelayed && Project is not null ? Project.CompleteAsync(session, name, cancellation)
            : Task.FromResult(name);

    public async Task OutAsync(string container, string path, string target, CancellationToken cancellation)
    {
        using var call = session.Containers.CopyOut(new CopyOutRequest { Name = container, Path = path, FollowLink = followLink }, cancellationToken: cancellation);
        if (target == "-")
        {
            await foreach (var chunk in call.ResponseStream.ReadAllAsync(cancellation))
                await session.Streams.RawOut.WriteAsync(chunk.Data.Memory, cancellation);
            return;
        }
        var temporary = Path.GetTempFileName();
        try
        {
            await using (var file = File.Create(temporary))
                await foreach (var chunk in call.ResponseStream.ReadAllAsync(cancellation))
                    await file.WriteAsync(chunk.Data.Memory, cancellation);
            await using var tar = File.OpenRead(temporary);
            Extract(tar, path, target, cancellation);
        }
        finally
        {
            File.Delete(temporary);
        }
    }

    private void Extract(Stream tar, string path, string target, CancellationToken cancellation)
    {
        var into = Directory.Exists(target);
        var parent = into || target.EndsWith('/') ? target : Path.GetDirectoryName(Path.GetFullPath(target))!;
        if (!Directory.Exists(parent))
            throw new RefusedException($"there is no directory {parent}");
        var contents = path.EndsWith("/.", StringComparison.Ordinal) || path.Trim('/').Length == 0;
        string? root = null;
        bool IsAccepted(TarEntry entry) => Accepts(entry, root ??= contents ? "" : FirstPart(entry));
        var name = into ? null : Path.GetFileName(target);
        try
        {
            if (OperatingSystem.IsLinux())
                Unpack(tar, parent, name, IsAccepted, cancellation);
            else
                new PortableUnpacker(parent, name, IsAccepted).Unpack(tar);
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            throw new RefusedException($"{target}: {e.Message}");
        }
    }

    [SupportedOSPlatform("linux")]
    private void Unpack(
        Stream tar, string parent, string? name, Func<TarEntry, bool> accepts, CancellationToken cancellation)
    {
        using var directory = ByteDirectory.Open(parent + "/.");
        var options = new UnpackOptions
        {
            Name = name is null ? null : ByteName.FromText(name),
            ModeMask = archive ? 0xfffu : 0x1ffu,
            FollowsLinks = false,
            Accepts = accepts,
        };
        new TreeUnpacker(directory, options, cancellation).Unpack(tar);
    }

    // A malicious container could send entries that replace other files in the target directory.
    private bool Accepts(TarEntry entry, string root)
    {
        if (root.Length > 0 && FirstPart(entry) != root)
            throw new RefusedException(
                $"the agent sent an entry \"{entry.DisplayName}\", which is outside of the requested path");
        if (entry.Kind == TarEntryKind.HardLink)
            throw new RefusedException(
                $"the agent sent {entry.DisplayName} as a hard link, which `orc cp` does not accept");
        if (entry.Kind is TarEntryKind.Directory or TarEntryKind.Regular or TarEntryKind.SymbolicLink)
            return true;
        session.Error.WriteLine($"orc: {entry.DisplayName} is not copied, because it is a {entry.Kind}");
        return false;
    }

    private static string FirstPart(TarEntry entry) =>
        Encoding.Latin1.GetString(entry.Name).Split('/').FirstOrDefault(part => part is not ("" or "."), "");

    public async Task InAsync(string source, string container, string path, CancellationToken cancellation)
    {
        using var call = session.Containers.CopyIn(cancellationToken: cancellation);
        await call.RequestStream.WriteAsync(new CopyChunk { Start = new CopyStart { Name = container, Path = path, Archive = archive } }, cancellation);
        if (source == "-")
            await SendAsync(call.RequestStream, session.Streams.In, cancellation);
        else
            await PackAsync(call.RequestStream, source, cancellation);
        await call.RequestStream.CompleteAsync();
        await call;
    }

    private async Task PackAsync(IClientStreamWriter<CopyChunk> stream, string source, CancellationToken cancellation)
    {
        if (!Path.Exists(source) && new FileInfo(source).LinkTarget is null)
            throw new RefusedException($"there is no file or directory {source}");
        var temporary = Path.GetTempFileName();
        try
        {
            await using (var file = File.Create(temporary))
                Pack(file, Real(source), RootName(source), cancellation);
            await using var tar = File.OpenRead(temporary);
            await SendAsync(stream, tar, cancellation);
        }
        finally
        {
            File.Delete(temporary);
        }
    }

    private string Real(string source) =>
        followLink && new FileInfo(source.TrimEnd('/')).ResolveLinkTarget(returnFinalTarget: true) is { } real ? real.FullName : source;

    // Returns the name that the source has in the copy. The name "." means that only the content of a directory is
    // copied, and not the directory itself.
    private static string RootName(string source) =>
        source.EndsWith("/.", StringComparison.Ordinal) || source == "." ? "." : Path.GetFileName(Path.GetFullPath(source).TrimEnd('/')) is { Length: > 0 } name ? name : ".";

    private static void Pack(Stream output, string path, string name, CancellationToken cancellation)
    {
        if (!OperatingSystem.IsLinux())
        {
            LocalEntries.Pack(LocalEntries.Walk(LocalEntries.At(path), name), output);
            return;
        }
        var (tar, full) = (new TarWriter(output), Path.GetFullPath(path).TrimEnd('/'));
        var isContents = name == "." || full.Length == 0;
        using var parent = ByteDirectory.Open((isContents ? full : Path.GetDirectoryName(full)) + "/.");
        var last = isContents ? "." : ByteName.FromText(Path.GetFileName(full));
        new TreePacker(tar, cancellation).TryAdd(parent, last, ByteName.FromText(name));
        tar.Finish();
    }

    private static async Task SendAsync(IClientStreamWriter<CopyChunk> stream, Stream from, CancellationToken cancellation)
    {
        var buffer = new byte[Bursts.PieceBytes];
        int read;
        while ((read = await from.ReadAsync(buffer, cancellation)) > 0)
            await stream.WriteAsync(new CopyChunk { Data = ByteString.CopyFrom(buffer, 0, read) }, cancellation);
    }

    /// <summary>Splits an argument such as "web:/etc" into the container and the path. A path without a container, or
    /// one that begins with . or /, is on this machine.</summary>
    public static (string? Container, string Path) Split(string text, bool hasStack) =>
        text.Split(':', 2) is [[not ('/' or '.'), ..] name, var path] && name.Count('/') <= (hasStack ? 1 : 0)
            && !Path.IsPathFullyQualified(text)
            ? (name, path) : (null, text);
}

using Orchestrator.Backups;
using Orchestrator.Engine;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Agent.ProjectFiles;

/// <summary>One version of the files of a path.</summary>
/// <param name="Sent">The path and the version.</param>
/// <param name="Stored">The answer of the servers.</param>
/// <param name="ReadBlob">Reads a blob of this or another node.</param>
internal sealed record FileArchive(SentFiles Sent, StoredFiles Stored, Func<Descriptor, Task<byte[]>> ReadBlob)
{
    private const uint ModesWithoutSetId = 0x3ff, GroupAndOthersWrite = 0x12;

    private byte[]? _archive;

    /// <summary>Returns the path of the files within a directory into which they were unpacked.</summary>
    /// <exception cref="ContainerException">The file is a link, which a mount would follow to any file of the node.
    /// </exception>
    public string PathIn(string directory)
    {
        var file = new FileInfo(Path.Combine(directory, "file"));
        return Sent.Delivery is not (Delivery.ReadOnlyFile or Delivery.WritableFile) ? directory
            : file.LinkTarget is null ? file.FullName : throw Failure("the archive has a link in place of the file");
    }

    /// <returns>The path of the files.</returns>
    /// <exception cref="ContainerException">No node has the archive, or it is damaged.</exception>
    public async Task<string> UnpackAsync(string directory)
    {
        using var tar = new MemoryStream(await ReadAsync());
        using var root = ByteDirectory.Open(directory);
        // Programs such as MySQL ignore settings that others may write, and a new umask would send no new copy.
        var isCopy = Sent.Delivery is Delivery.ReadOnlyFile or Delivery.ReadOnlyDirectory;
        var options = new UnpackOptions
        {
            KeepsOwners = true, IsWhole = true, FollowsLinks = false,
            ModeMask = isCopy ? ModesWithoutSetId & ~GroupAndOthersWrite : ModesWithoutSetId,
            ModifiedSeconds = Stored.CreatedMs / 1000,
            Accepts = entry =>
                entry.Kind is TarEntryKind.Regular or TarEntryKind.Directory or TarEntryKind.SymbolicLink,
        };
        new TreeUnpacker(root, options, CancellationToken.None).Unpack(tar);
        return PathIn(directory);
    }

    /// <exception cref="ContainerException">No node has the archive, or it is damaged.</exception>
    public async Task<byte[]> ReadAsync() =>
        _archive ??= Stored.Archive.IsEmpty ? await OpenBlobAsync() : Stored.Archive.ToByteArray();

    /// <summary>Returns the chosen owner and mode of a single file.</summary>
    /// <exception cref="ContainerException">No node has the archive, or it is damaged.</exception>
    public async Task<ChosenAccess?> ReadChosenAsync() => ChosenAccess.List(await ReadAsync()).FirstOrDefault().Chosen;

    private async Task<byte[]> OpenBlobAsync()
    {
        if (!Digest.TryParse(Stored.BlobDigest, out var digest))
            throw Failure("no node that is ready has them");
        try
        {
            var blob = await ReadBlob(new() { Digest = digest, Size = Stored.BlobSize });
            return Envelope.Open(Stored.BlobKey.ToByteArray(), blob, []) ?? throw Failure("they are damaged");
        }
        catch (IOException e)
        {
            throw Failure(e.Message);
        }
    }

    private ContainerException Failure(string reason) =>
        new($"the files of {Sent.Path} cannot be fetched: {reason}; `orc apply` sends them again");
}

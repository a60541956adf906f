using System.Security.Cryptography;
using Orchestrator.Linux;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Engine.Archives;

/// <summary>The size and the checksum of a copied directory.</summary>
/// <param name="Files">The number of entries, including directories and links.</param>
/// <param name="Bytes">The total size of the files.</param>
/// <param name="Sha256">The hash of the tar, in hexadecimal digits.</param>
public sealed record TreeSum(long Files, long Bytes, string Sha256);

/// <summary>
/// Writes a directory as a tar with all attributes, and restores it. The sender and the receiver each compute a
/// checksum, which the caller compares.
/// </summary>
internal static class WholeTree
{
    /// <summary>Every complete tar ends with at least this many zero bytes. If there are fewer, the transfer was
    /// interrupted.</summary>
    private const int EndOfTar = 1024;

    /// <summary>Opens a directory. Its path may be a link, as that of a bind mount often is.</summary>
    public static ByteDirectory Open(string path) => ByteDirectory.Open(path + "/.");

    /// <summary>A single file is read as a directory that has only this file.</summary>
    /// <returns>The directory to read, and the name of the file if the path is no directory.</returns>
    public static (string Directory, string? OnlyName) Split(string path) =>
        File.Exists(path) && FileSystem.RealPath(path) is var real
            ? (Path.GetDirectoryName(real)!, Path.GetFileName(real)) : (path, null);

    /// <summary>Runs work that blocks on a stream, without occupying a thread of the pool.</summary>
    public static Task<T> RunAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <exception cref="ContainerException">A file cannot be read.</exception>
    public static Task<TreeSum> PackAsync(string path, Stream output, CancellationToken cancellation) =>
        PackAsync(path, output, (packer, directory) => AddAll(packer, directory, Split(path).OnlyName), cancellation);

    /// <summary>Writes a tar with the entries that <paramref name="add"/> takes from the directory.</summary>
    public static Task<TreeSum> PackAsync(
        string path, Stream output, Action<TreePacker, ByteDirectory> add,
        CancellationToken cancellation) => RunAsync(() =>
    {
        using var sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var hashed = new HashingStream(output, sha);
        try
        {
            var tar = new TarWriter(hashed);
            var packer = new TreePacker(tar, cancellation) { IsWhole = true };
            using (var directory = Open(Split(path).Directory))
                add(packer, directory);
            tar.Finish();
            return new TreeSum(packer.Entries, packer.Bytes, Convert.ToHexStringLower(sha.GetHashAndReset()));
        }
        catch (IOException e)
        {
            throw new ContainerException($"{path} cannot be read whole: {e.Message}", e);
        }
    });

    private static void AddAll(TreePacker packer, ByteDirectory directory, string? onlyName)
    {
        if (onlyName is null)
        {
            packer.AddDirectory(directory, TreeIndex.Root);
            return;
        }
        packer.AddDirectoryItself(directory, TreeIndex.Root);
        TryAdd(packer, directory, onlyName, FileKind.Regular);
    }

    /// <summary>Adds one file of an index, or a directory without its content.</summary>
    /// <returns>False if the path is gone, or has become another kind of file.</returns>
    public static bool TryAdd(TreePacker packer, ByteDirectory root, string path, FileKind kind)
    {
        var isDirectory = kind == FileKind.Directory;
        try
        {
            using var opened = root.Below(
                ByteName.ToBytes(isDirectory ? path : TreeIndex.ParentOf(path)), FileKind.Directory);
            if (opened is null)
                return false;
            using var directory = ByteDirectory.Open(opened);
            var name = ByteName.Split(path).Name;
            if (isDirectory)
                packer.AddDirectoryItself(directory, path == TreeIndex.Root ? path : "./" + path);
            return isDirectory || (directory.Status(ByteName.ToBytes(name))?.Kind == kind
                && packer.TryAdd(directory, name, "./" + path));
        }
        catch (LinuxException e) when (e.Errno is Errno.ENOENT or Errno.EINVAL)
        {
            return false;
        }
    }

    /// <exception cref="ContainerException">The stream is not a valid tar, or its files cannot be written.</exception>
    public static Task<TreeSum> TakeAsync(string path, Stream tar, CancellationToken cancellation) => RunAsync(() =>
    {
        using var sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var hashed = new HashingStream(tar, sha);
        try
        {
            using var directory = Open(path);
            var unpacker = new TreeUnpacker(directory, new() { KeepsOwners = true, IsWhole = true }, cancellation);
            unpacker.Unpack(hashed);
            if (hashed.TrailingZeros < EndOfTar)
                throw new ContainerException("the tar ends early: its last blocks are missing");
            return new TreeSum(unpacker.Entries, unpacker.Bytes, Convert.ToHexStringLower(sha.GetHashAndReset()));
        }
        catch (InvalidDataException e)
        {
            throw new ContainerException($"the input is not a tar archive: {e.Message}", e);
        }
        catch (IOException e)
        {
            throw new ContainerException($"{path} cannot be written: {e.Message}", e);
        }
    });
}

using System.Security.Cryptography;
using System.Text;
using Orchestrator.Linux;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Engine.Archives;

/// <summary>Reads a directory in passes while programs write to it. Each pass is a tar of the changes since the
/// previous one. Programs must be frozen or stopped for the last pass only.</summary>
public sealed class TreePasses : IDisposable
{
    /// <summary>
    /// If a pass copies at most this many bytes, the next one will also be short. So the next pass can be the last one,
    /// for which the programs are stopped.
    /// </summary>
    private const long SmallBytes = 16 << 20;
    private const int PassesMax = 6;

    private readonly string _path;
    private readonly PassSums _sums = new();
    private TreeIndex? _sent;
    private IReadOnlyList<string> _changed = [];
    private long _bytesBefore = long.MaxValue;
    private int _passes;

    internal TreePasses(string path) => _path = path;

    /// <summary>If it is set, the passes leave these files out.</summary>
    internal KnownFiles? Known { get; init; }

    /// <summary>With <see cref="Known"/>, this has all files at the beginning of the newest pass.</summary>
    internal TreeListing? Listing { get; private set; }

    /// <summary>
    /// True when further passes would not make the last pass much shorter. The programs that write to the directory
    /// should now be stopped for the last pass.
    /// </summary>
    public bool IsReady { get; private set; }

    /// <summary>The number and size of the files in all passes so far, with a checksum of all tars.</summary>
    public TreeSum Sum => _sums.Of(_sent ?? throw new InvalidOperationException("nothing was sent yet"));

    /// <summary>Starts a pass by listing the files that have changed since the previous one.</summary>
    /// <returns>The paths to remove from the copy before the pass is written, in the form of
    /// <see cref="ByteName"/>.</returns>
    /// <param name="isLast">True if no program writes any more.</param>
    public IReadOnlyList<string> Begin(bool isLast)
    {
        var all = TreeIndex.Read(_path);
        Listing = Known?.List(all);
        var now = Listing?.WithoutKnown(all) ?? all;
        var gone = _sent is null ? [] : now.GoneSince(_sent);
        _changed = now.ChangedSince(_sent);
        // Flush the files after their times were read. When a program writes to a file by a memory mapping, the kernel
        // updates the file's time only if the page was flushed before. Without this, the next pass would miss such a
        // write.
        if (!isLast)
            DurableFile.FlushFileSystem(WholeTree.Split(_path).Directory);
        _sent = now;
        return gone;
    }

    /// <summary>Writes a tar with the files that <see cref="Begin"/> has found.</summary>
    /// <exception cref="ContainerException">A file cannot be read.</exception>
    public async Task WriteAsync(Stream tar, bool isLast, CancellationToken cancellation)
    {
        var sum = await WholeTree.PackAsync(
            _path, tar, (packer, root) => Add(packer, root, isLast), cancellation);
        _sums.Add(sum);
        IsReady = sum.Bytes <= SmallBytes || sum.Bytes > _bytesBefore / 2 || ++_passes == PassesMax;
        _bytesBefore = sum.Bytes;
    }

    public void Dispose() => _sums.Dispose();

    private void Add(TreePacker packer, ByteDirectory root, bool isLast)
    {
        // Before the last pass, a program may delete or replace a file meanwhile. The next pass handles that change.
        foreach (var path in _changed)
            if (!WholeTree.TryAdd(packer, root, path, _sent![path].Kind) && isLast)
                throw new LinuxException(Errno.ENOENT, $"open {ByteName.ToText(path)}");
    }
}

/// <summary>The receiving side of <see cref="TreePasses"/>. It applies each pass to a copy of the directory.</summary>
public sealed class TreeCopy : IDisposable
{
    private readonly string _path;
    private readonly PassSums _sums = new();

    internal TreeCopy(string path) => _path = path;

    /// <summary>
    /// The number and size of the files that are in the directory now, with a checksum of all received tars.
    /// </summary>
    public TreeSum Sum => _sums.Of(TreeIndex.Read(_path));

    /// <summary>Removes files and directories. Missing ones are ignored.</summary>
    public void Remove(IEnumerable<string> paths)
    {
        using var root = ByteDirectory.Open(_path);
        foreach (var path in paths)
        {
            using var parent = root.Enter(ByteName.ToBytes(TreeIndex.ParentOf(path)), out _);
            parent?.Remove(ByteName.ToBytes(path[(path.LastIndexOf('/') + 1)..]));
        }
    }

    /// <exception cref="ContainerException">The stream is not a valid tar, or its files cannot be
    /// written.</exception>
    public async Task TakeAsync(Stream tar, CancellationToken cancellation) => _sums.Add(await WholeTree.TakeAsync(_path, tar, cancellation));

    public void Dispose() => _sums.Dispose();
}

/// <summary>Combines the checksums of the tars of all passes. The sender and the receiver compute the same result if no
/// data was changed on the way.</summary>
internal sealed class PassSums : IDisposable
{
    private readonly IncrementalHash _sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    public void Add(TreeSum pass) => _sha.AppendData(Encoding.ASCII.GetBytes(pass.Sha256));

    public TreeSum Of(TreeIndex tree) => new(tree.Count, tree.Bytes, Convert.ToHexStringLower(_sha.GetCurrentHash()));

    public void Dispose() => _sha.Dispose();
}

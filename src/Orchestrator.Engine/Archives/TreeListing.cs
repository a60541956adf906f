using Orchestrator.Linux;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Engine.Archives;

/// <summary>All files of a directory at one moment, in the order of its tar. A copy needs only those that are not
/// known, because the receiver puts the entries of the others in their places.</summary>
/// <param name="AllocatedBytes">The room that all files take.</param>
internal sealed record TreeListing(IReadOnlyList<ListedFile> Files, long AllocatedBytes)
{
    /// <summary>True if programs may have removed files since they were listed.</summary>
    public bool MayLackFiles { get; init; }

    public static long ReadAllocatedBytes(string path)
    {
        using var reader = new BinaryReader(File.OpenRead(path));
        return reader.ReadInt64();
    }

    /// <exception cref="IOException">The file is incomplete.</exception>
    public static TreeListing Load(string path)
    {
        using var reader = new BinaryReader(File.OpenRead(path));
        var allocatedBytes = reader.ReadInt64();
        var files = new ListedFile[reader.ReadInt32()];
        for (var i = 0; i < files.Length; i++)
        {
            var name = ByteName.FromBytes(reader.ReadBytes(reader.ReadInt32()));
            var key = new UInt128(reader.ReadUInt64(), reader.ReadUInt64());
            files[i] = new ListedFile(name, (FileKind)reader.ReadInt32(), key, reader.ReadBoolean());
        }
        return new TreeListing(files, allocatedBytes);
    }

    public void Save(string path)
    {
        using var writer = new BinaryWriter(File.Create(path));
        writer.Write(AllocatedBytes);
        writer.Write(Files.Count);
        foreach (var file in Files)
        {
            var name = ByteName.ToBytes(file.Path);
            writer.Write(name.Length);
            writer.Write(name);
            writer.Write((ulong)(file.Key >> 64));
            writer.Write((ulong)(file.Key & ulong.MaxValue));
            writer.Write((int)file.Kind);
            writer.Write(file.IsKnown);
        }
    }

    /// <param name="all">The index from which this listing was made.</param>
    public TreeIndex WithoutKnown(TreeIndex all) => all.Where(position => !Files[position].IsKnown);

    /// <summary>Writes the tar from a directory that has at least the files that are not known.</summary>
    /// <exception cref="ContainerException">A file cannot be read.</exception>
    public Task<TreeSum> PackAsync(string directory, MarkedOutput output, CancellationToken cancellation) =>
        WholeTree.PackAsync(
            directory, output.Tar, (packer, root) => Add(packer, root, output), cancellation);

    private void Add(TreePacker packer, ByteDirectory root, MarkedOutput output)
    {
        UInt128? marked = null;
        foreach (var file in Files)
        {
            if (marked != file.Key)
                output.Mark(file.Key, file.IsKnown);
            marked = file.Key;
            if (!file.IsKnown && !WholeTree.TryAdd(packer, root, file.Path, file.Kind) && !MayLackFiles)
                throw new LinuxException(Errno.ENOENT, $"open {ByteName.ToText(file.Path)}");
        }
        // The end of the tar belongs to no file.
        output.Mark(0, false);
    }
}

using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Engine.Building.Layers;
using Orchestrator.Linux;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building.Sources;

/// <summary>Receives the content of one file. The content is stored only if it has the expected digest, if any.
/// </summary>
public sealed class FileArrival : IDisposable
{
    private readonly Digest? _content;
    private readonly string _temporary;
    private readonly Func<Digest, string> _pathOf;
    private readonly FlushMark _mark;
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly SafeFileHandle _file;
    private bool _isComplete;

    internal FileArrival(Digest? content, string temporary, Func<Digest, string> pathOf, FlushMark mark)
    {
        (_content, _temporary, _pathOf, _mark) = (content, temporary, pathOf, mark);
        _file = FileSystem.Open(temporary, OpenFlags.WriteOnly | OpenFlags.Create | OpenFlags.Exclusive, 0x180);
    }

    public long Bytes { get; private set; }

    public void Write(ReadOnlySpan<byte> data)
    {
        ByteDirectory.Write(_file, data, Bytes);
        _hash.AppendData(data);
        Bytes += data.Length;
    }

    /// <exception cref="InvalidDataException">The content has another digest. The file has changed during the
    /// build.</exception>
    public Digest Complete()
    {
        var found = Digest.FromHash(_hash.GetHashAndReset());
        if (_content is not null && found != _content)
            throw new InvalidDataException(
                "a file of the build context has changed while it was sent; build again when no program writes there");
        // Mark the write only now. A flush while the file arrived would have removed an earlier mark.
        _mark.NoteWrite();
        FileSystem.Rename(_temporary, _pathOf(found));
        _isComplete = true;
        return found;
    }

    public void Dispose()
    {
        _file.Dispose();
        _hash.Dispose();
        if (!_isComplete)
            FileSystem.Remove(_temporary);
    }
}

using System.Text;

namespace Orchestrator.Cli;

/// <summary>Turns the UTF-16 of a console of Windows into the UTF-8 that a Unix terminal delivers.</summary>
internal sealed class WideInput(Stream console) : Stream
{
    private const int ChunkBytes = 4096;

    // Users end their input by Ctrl-Z and Enter.
    private const string End = "\u001a\r\n";

    private readonly Decoder _decoder = Encoding.Unicode.GetDecoder();
    private ReadOnlyMemory<byte> _unread;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override int Read(byte[] buffer, int offset, int count)
    {
        while (_unread.IsEmpty)
        {
            if (ReadText() is not { } text || text == End)
                return 0;
            _unread = Encoding.UTF8.GetBytes(text);
        }
        var length = Math.Min(count, _unread.Length);
        _unread[..length].CopyTo(buffer.AsMemory(offset));
        _unread = _unread[length..];
        return length;
    }

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private string? ReadText()
    {
        var (bytes, text) = (new byte[ChunkBytes], new char[ChunkBytes]);
        var length = console.Read(bytes);
        return length == 0 ? null : new string(text, 0, _decoder.GetChars(bytes, 0, length, text, 0));
    }
}

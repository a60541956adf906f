using System.Text;

namespace Orchestrator.Cli.Checkouts;

/// <summary>Writes whole lines to another stream, without the decrypted values in them.</summary>
internal sealed class MaskedOutput(Stream target, SecretMask mask) : Stream
{
    private const int LineBytesMost = 16_384;

    private readonly List<byte> _line = [];
    private readonly Lock _lock = new Lock();

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override void Write(byte[] buffer, int offset, int count)
    {
        lock (_lock)
        {
            foreach (var next in buffer.AsSpan(offset, count))
            {
                if (next == '\n')
                    EndLine();
                else if (_line.Count < LineBytesMost)
                    _line.Add(next);
            }
        }
    }

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private void EndLine()
    {
        target.Write(Encoding.UTF8.GetBytes(mask.Apply(Encoding.UTF8.GetString([.. _line])) + "\n"));
        _line.Clear();
    }
}

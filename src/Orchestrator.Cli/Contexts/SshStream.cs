using System.Diagnostics;

namespace Orchestrator.Cli.Contexts;

/// <summary>A connection that ssh carries, to a TCP port or to a command. Disposing it ends ssh.</summary>
internal sealed class SshStream : Stream
{
    private const int ErrorsMost = 4096;
    private static readonly TimeSpan s_ending = TimeSpan.FromSeconds(1);
    private readonly Process _ssh;
    private readonly Stream _input, _output;
    private readonly Task<string> _errors;
    private int _isDisposed;

    public SshStream(SshAddress address)
        : this(["-W", address.Target, "--", address.Destination])
    {
    }

    private SshStream(string[] arguments)
    {
        _ssh = SshProgram.StartTunnel(arguments);
        (_input, _output) = (_ssh.StandardInput.BaseStream, _ssh.StandardOutput.BaseStream);
        _errors = ReadErrorsAsync(_ssh.StandardError);
    }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Connects to the input and the output of a command on another machine.</summary>
    public static SshStream Run(string destination, string command) => new SshStream(["--", destination, command]);

    /// <summary>Returns what ssh has said when it ended, or an empty text if it still runs.</summary>
    public async Task<string> FindReasonAsync() =>
        await Task.WhenAny(_errors, Task.Delay(s_ending)) == _errors ? await _errors : "";

    public override int Read(byte[] buffer, int offset, int count) => _output.Read(buffer, offset, count);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _output.ReadAsync(buffer, cancellationToken);

    public override void Write(byte[] buffer, int offset, int count)
    {
        _input.Write(buffer, offset, count);
        _input.Flush();
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await _input.WriteAsync(buffer, cancellationToken);
        await _input.FlushAsync(cancellationToken);
    }

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing && Interlocked.Exchange(ref _isDisposed, 1) == 0)
        {
            _ssh.Kill();
            _ssh.Dispose();
            _output.Dispose();
            CloseInput();
        }
        base.Dispose(disposing);
    }

    private void CloseInput()
    {
        try
        {
            _input.Dispose();
        }
        catch (IOException)
        {
            // ssh has ended, so the rest of the data has no reader.
        }
    }

    private static async Task<string> ReadErrorsAsync(StreamReader errors)
    {
        using (errors)
        {
            var text = new char[ErrorsMost];
            var length = await errors.ReadBlockAsync(text);
            await errors.BaseStream.CopyToAsync(Null);
            var lines = new string(text, 0, length).Split('\n', StringSplitOptions.TrimEntries);
            return Text.OneLine(string.Join("; ", lines.Where(line => line.Length > 0).TakeLast(2)));
        }
    }
}

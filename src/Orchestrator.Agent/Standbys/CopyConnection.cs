using System.Buffers.Binary;
using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Agent.Standbys;

/// <summary>The connection between a standby and an owner. It carries frames that begin with their length. Both sides
/// show their node's certificate.</summary>
internal sealed class CopyConnection(SslStream stream, string peerId) : IDisposable
{
    private const int PieceBytes = 256 << 10, FrameMost = 4 << 20, HeadBytes = sizeof(int), FailureMark = -1;

    // btrfs sends nothing while it compares large trees.
    private static readonly TimeSpan s_silence = TimeSpan.FromMinutes(2), s_handshake = TimeSpan.FromSeconds(10);

    private byte[] _buffer = new byte[HeadBytes];

    public string PeerId => peerId;

    /// <exception cref="System.Security.Authentication.AuthenticationException">Another node has answered.</exception>
    public static Task<CopyConnection> ConnectAsync(
        Stream tunnel, Credentials mine, string ownerId, CancellationToken stop)
    {
        var options = Tls.ClientOptions(mine, peer => NodeOf(mine, peer) == ownerId);
        options.ApplicationProtocols = null;
        return OpenAsync(tunnel, mine, (tls, limit) => tls.AuthenticateAsClientAsync(options, limit), stop);
    }

    public static Task<CopyConnection> AcceptAsync(Stream tunnel, Credentials mine, CancellationToken stop)
    {
        var options = Tls.ServerOptions(
            SslStreamCertificateContext.Create(mine.Certificate, null, offline: true),
            peer => NodeOf(mine, peer) is not null);
        return OpenAsync(tunnel, mine, (tls, limit) => tls.AuthenticateAsServerAsync(options, limit), stop);
    }

    public Task WriteAsync(IMessage message, CancellationToken stop) =>
        WriteFrameAsync((byte[])[.. new byte[HeadBytes], .. message.ToByteArray()], stop);

    public async Task<T> ReadAsync<T>(MessageParser<T> parser, CancellationToken stop)
        where T : IMessage<T> => parser.ParseFrom((await ReadFrameAsync(stop)).Span);

    public async Task WriteStreamAsync(Stream source, CancellationToken stop)
    {
        var frame = Buffer(HeadBytes + PieceBytes);
        while (await source.ReadAtLeastAsync(frame[HeadBytes..], PieceBytes, false, stop) is > 0 and var count)
            await WriteFrameAsync(frame[..(HeadBytes + count)], stop);
    }

    /// <summary>Tells that the stream is complete. The receiver keeps nothing without this mark.</summary>
    public Task EndStreamAsync(CancellationToken stop) => WriteFrameAsync(new byte[HeadBytes], stop);

    /// <summary>Ends the stream with the reason why it is not complete.</summary>
    public async Task FailStreamAsync(string error, CancellationToken stop)
    {
        using var limit = new TimeLimit(s_silence, stop);
        await stream.WriteAsync(BitConverter.GetBytes(FailureMark), limit.Token);
        await WriteAsync(new CopyAnswer { Error = error }, stop);
    }

    public static IOException Refusal(CopyAnswer answer) =>
        new($"the owner sends no copy: {ShortText.Line(answer.Error, ShortText.MessageMost)}");

    /// <summary>Each piece is valid until the next one is read.</summary>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadStreamAsync(
        Action<int> count, [EnumeratorCancellation] CancellationToken stop)
    {
        while (await ReadFrameAsync(stop) is { Length: > 0 } piece)
        {
            count(piece.Length);
            yield return piece;
        }
    }

    public void Dispose() => stream.Dispose();

    private static string? NodeOf(Credentials mine, X509Certificate2? peer) =>
        mine.Verify(peer) is { Role: Transport.Role.Agent } node ? node.Id : null;

    private static async Task<CopyConnection> OpenAsync(
        Stream tunnel, Credentials mine, Func<SslStream, CancellationToken, Task> shake, CancellationToken stop)
    {
        var tls = new SslStream(tunnel);
        using var limit = new TimeLimit(s_handshake, stop);
        try
        {
            await shake(tls, limit.Token);
            return new(tls, NodeOf(mine, tls.RemoteCertificate as X509Certificate2)!);
        }
        catch
        {
            await tls.DisposeAsync();
            throw;
        }
    }

    private async Task WriteFrameAsync(Memory<byte> frame, CancellationToken stop)
    {
        using var limit = new TimeLimit(s_silence, stop);
        BinaryPrimitives.WriteInt32LittleEndian(frame.Span, frame.Length - HeadBytes);
        await stream.WriteAsync(frame, limit.Token);
    }

    private async Task<ReadOnlyMemory<byte>> ReadFrameAsync(CancellationToken stop)
    {
        using var limit = new TimeLimit(s_silence, stop);
        var length = await ReadLengthAsync(limit.Token);
        if (length != FailureMark)
            return await ReadBodyAsync(length, limit.Token);
        var answer = await ReadBodyAsync(await ReadLengthAsync(limit.Token), limit.Token);
        throw Refusal(CopyAnswer.Parser.ParseFrom(answer.Span));
    }

    private async Task<int> ReadLengthAsync(CancellationToken stop)
    {
        await stream.ReadExactlyAsync(Buffer(HeadBytes), stop);
        return BinaryPrimitives.ReadInt32LittleEndian(_buffer);
    }

    private async Task<ReadOnlyMemory<byte>> ReadBodyAsync(int length, CancellationToken stop)
    {
        if (length is < 0 or > FrameMost)
            throw new IOException("the other node has sent a frame that is too large");
        await stream.ReadExactlyAsync(Buffer(length), stop);
        return Buffer(length);
    }

    private Memory<byte> Buffer(int length) =>
        (_buffer.Length < length ? _buffer = new byte[length] : _buffer).AsMemory(0, length);
}

using System.Net.Sockets;

namespace Orchestrator.Control.Store.Peers;

/// <summary>
/// The side of a connection that sends requests. Only one request runs at a time. After a failed one the connection
/// cannot be used any more.
/// </summary>
internal sealed class Conversation(Socket socket, FrameStream frames) : IDisposable
{
    private readonly CancellationTokenSource _limit = new();
    private TimeSpan _silence;

    /// <summary>False while a request runs, and after a failed one.</summary>
    public bool IsUsable { get; private set; } = true;

    /// <summary>
    /// Sends a request and returns the answer. <paramref name="silence"/> is the longest time without any progress in
    /// either direction.
    /// </summary>
    /// <exception cref="TimeoutException">The other side made no progress for too long.</exception>
    public async Task<Answer> ExchangeAsync(Func<Conversation, Task<Answer>> exchange, TimeSpan silence, CancellationToken token)
    {
        (IsUsable, _silence) = (false, silence);
        frames.Progressed = Progressed;
        Progressed();
        try
        {
            Answer answer;
            using (token.UnsafeRegister(limit => ((CancellationTokenSource)limit!).Cancel(), _limit))
                answer = await exchange(this).ConfigureAwait(false);
            IsUsable = _limit.TryReset();
            return answer;
        }
        catch (OperationCanceledException) when (_limit.IsCancellationRequested)
        {
            token.ThrowIfCancellationRequested();
            throw new TimeoutException($"no progress for {silence.TotalMilliseconds} ms");
        }
    }

    public ValueTask SendAsync<TMessage>(FrameKind kind, TMessage message)
        where TMessage : IMessage => frames.WriteAsync(kind, message, _limit.Token);

    public ValueTask SendAsync(FrameKind kind, ReadOnlyMemory<byte> body) => frames.WriteAsync(kind, body, _limit.Token);

    /// <summary>
    /// Receives the next frame. Frames that only report that the other side is still working are skipped.
    /// </summary>
    /// <param name="givesUp">Is asked whenever the other side reports that it is still working.</param>
    public async Task<Frame> ReceiveAsync(Func<bool>? givesUp = null)
    {
        while (true)
        {
            if (await frames.ReadAsync(_limit.Token).ConfigureAwait(false) is { Kind: not FrameKind.Working } frame)
                return frame;
            if (givesUp?.Invoke() == true)
                throw new TimeoutException("the other servers cannot wait any longer for this one");
        }
    }

    public async Task<Answer> ReceiveAnswerAsync(Func<bool>? givesUp = null) =>
        AnswerIn(await ReceiveAsync(givesUp).ConfigureAwait(false));

    public static Answer AnswerIn(Frame frame) =>
        frame.Kind == FrameKind.Answer ? Answer.Parse(frame.Body)
            : throw new InvalidDataException($"a server sent {frame.Kind} instead of an answer");

    // The limit is not disposed, because DotNext may still cancel a running request. An exception from that callback
    // would end its loop of heartbeats. A timer that is still set ends by itself.
    public void Dispose() => socket.Dispose();

    private void Progressed() => _limit.CancelAfter(_silence);
}

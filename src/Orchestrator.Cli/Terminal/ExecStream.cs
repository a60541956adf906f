using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Terminal;

/// <summary>Runs one command in a container for `orc exec`. A single gRPC call transports its input, output, window
/// size and signals.</summary>
/// <param name="session">The running command.</param>
/// <param name="start">The first message of the call, which describes the command to run.</param>
/// <param name="open">Opens the call to the server or agent that can reach the container.</param>
internal sealed class ExecStream(Session session, ExecStart start, Func<CancellationToken, AsyncDuplexStreamingCall<ExecInput, ExecOutput>> open)
{
    private const int Interrupt = 2;

    private static readonly TimeSpan s_lastWords = TimeSpan.FromSeconds(3);

    // A queue of the messages to send. Input, changes of the window's size and signals come from different threads, but
    // a gRPC stream accepts only one message at a time.
    private readonly Channel<ExecInput> _input = Channel.CreateBounded<ExecInput>(16);
    private bool _begun;

    /// <summary>True once the node has answered.</summary>
    public bool HasBegun => _begun;

    public async Task<int> RunAsync(CancellationToken cancellation)
    {
        CheckTerminal();
        start.Size = start.Tty ? RawTerminal.Size() : null;
        using var ended = new CancellationTokenSource();
        using var lastWords = new TimeLimit(Timeout.InfiniteTimeSpan, ended.Token);
        using var call = open(lastWords.Token);
        await call.RequestStream.WriteAsync(new ExecInput { Start = start }, cancellation);
        if (start.Attach)
            await AwaitStartAsync(call.ResponseStream, cancellation);
        using var terminal = start.Tty ? RawTerminal.Open() : null;
        using var resized = terminal is null ? null
            : RawTerminal.WatchSize(size => _input.Writer.TryWrite(new ExecInput { Resize = size }));
        using var interrupted = cancellation.Register(() => InterruptThenGiveUp(lastWords));
        var headers = call.ResponseHeadersAsync;
        var sending = SendAsync(call.RequestStream, ended.Token);
        var reading = start.Interactive ? ReadInputAsync(ended.Token) : Task.CompletedTask;
        try
        {
            return await ReceiveAsync(call.ResponseStream);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Cancelled && cancellation.IsCancellationRequested)
        {
            return ExitCode.Interrupted;
        }
        catch (RpcException e) when (
            (_begun || CallFailures.HadBegun(headers)) && ServerChannel.IsServersFault(e))
        {
            throw new RefusedException(LostExec.Message);
        }
        finally
        {
            await ended.CancelAsync();
            await sending;
            // Do not await this task. It reads from the terminal, and would end only when the user presses the next
            // key.
            reading.Detach();
        }
    }

    private void CheckTerminal()
    {
        if (start.Tty && Console.IsInputRedirected)
            throw new RefusedException("--tty needs a terminal, but standard input is none; leave -t out", ExitCode.Usage);
    }

    // The input stays unread until the program runs, because the run may yet start on another node.
    private async Task AwaitStartAsync(IAsyncStreamReader<ExecOutput> output, CancellationToken cancellation)
    {
        if (!await output.MoveNext(cancellation))
            throw new RefusedException(LostExec.Message);
        if (output.Current.HasError)
            throw new RefusedException(Text.OneLine(output.Current.Error));
        _begun = true;
    }

    private void InterruptThenGiveUp(TimeLimit lastWords)
    {
        _input.Writer.TryWrite(new ExecInput { Signal = Interrupt });
        lastWords.Restart(s_lastWords);
    }

    private async Task<int> ReceiveAsync(IAsyncStreamReader<ExecOutput> output)
    {
        await foreach (var message in output.ReadAllAsync())
        {
            _begun = true;
            switch (message.KindCase)
            {
                case ExecOutput.KindOneofCase.Stdout:
                    await WriteAsync(session.Streams.RawOut, message.Stdout);
                    break;
                case ExecOutput.KindOneofCase.Stderr:
                    await WriteAsync(session.Streams.RawError, message.Stderr);
                    break;
                case ExecOutput.KindOneofCase.ExitCode:
                    return message.ExitCode;
                case ExecOutput.KindOneofCase.Error:
                    throw new RefusedException(Text.OneLine(message.Error));
            }
        }
        throw new RefusedException(LostExec.Message);
    }

    private async Task SendAsync(IClientStreamWriter<ExecInput> stream, CancellationToken ended)
    {
        try
        {
            await foreach (var message in _input.Reader.ReadAllAsync(ended))
                await stream.WriteAsync(message, ended);
        }
        catch (Exception e) when (e is OperationCanceledException or RpcException or InvalidOperationException or IOException)
        {
            // The call has ended, so nothing more can be sent. The method that receives the output reports the reason
            // to the user.
            return;
        }
    }

    private async Task ReadInputAsync(CancellationToken ended)
    {
        var buffer = new byte[Bursts.PieceBytes];
        try
        {
            while (await session.Streams.In.ReadAsync(buffer, ended) is > 0 and var read)
                await _input.Writer.WriteAsync(new ExecInput { Stdin = ByteString.CopyFrom(buffer, 0, read) }, ended);
            await _input.Writer.WriteAsync(new ExecInput { StdinClosed = true }, ended);
        }
        catch (OperationCanceledException)
        {
            return;
        }
    }

    private static async Task WriteAsync(Stream stream, ByteString bytes)
    {
        await stream.WriteAsync(bytes.Memory);
        await stream.FlushAsync();
    }
}

using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Engine.Building;
using Orchestrator.Engine.Building.Sources;
using Orchestrator.Engine.Images;
using Orchestrator.Local;
using Orchestrator.Local.Builds;
using Orchestrator.Model;
using Orchestrator.Transport;
using Digest = Orchestrator.Oci.Digest;
using StepReport = Orchestrator.Engine.Building.StepReport;
using GitSource = Orchestrator.Engine.Building.GitSource;

namespace Orchestrator.Agent.LocalApi;

/// <summary>Connects a build with its caller: reports go to the caller, and files come from there.</summary>
internal sealed class BuildCall(
    ImageBuilder builder, BrokenUploads<FileArrival> broken, IAsyncStreamReader<BuildInput> requests,
    IServerStreamWriter<BuildOutput> responses, BuildOptions options, CancellationToken cancellation)
    : IBuildCaller, IAsyncDisposable
{
    // If a client reads slowly, up to this much output of build steps waits for it. Further output is dropped, but
    // never a report about the state of a step.
    private const long UnsentBytesMax = 64 << 20;

    private readonly Channel<BuildOutput> _outputs = Channel.CreateUnbounded<BuildOutput>();
    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
    private readonly ReceivedContexts _contexts = new(builder, broken, options.Scope?.Stack ?? "");
    private readonly CallerConnections _connections = new();
    private readonly QuietReports? _quiet = options.Quiet ? new() : null;
    private long _unsentBytes;
    private int _requests;

    /// <summary>Runs the build. It is cancelled if the caller sends something invalid or disconnects.</summary>
    public async Task<StoredImage> RunAsync(Func<CancellationToken, Task<StoredImage>> build)
    {
        var sending = SendOutputsAsync();
        var reading = ReadAsync();
        try
        {
            return await build(_stop.Token);
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // If the caller sent something invalid, this throws the reason.
            await reading;
            throw;
        }
        finally
        {
            _outputs.Writer.TryComplete();
            await sending;
            await _stop.CancelAsync();
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Report(StepReport report)
    {
        if (_quiet?.TryHold(report) != true)
            Send(report);
    }

    public void Write(int step, ReadOnlySpan<byte> output, bool isError)
    {
        _quiet?.Release(step, Send);
        if (Interlocked.Add(ref _unsentBytes, output.Length) > UnsentBytesMax)
            Interlocked.Add(ref _unsentBytes, -output.Length);
        else
            Send(new BuildOutput
            {
                Output = new BuildStepOutput { Id = step, Data = ByteString.CopyFrom(output), IsError = isError },
            });
    }

    public void Warn(string message) => Send(new BuildOutput { Warning = message });

    public Task<BuildContext> GetContextAsync(
        string context, IReadOnlyList<string> sources, CancellationToken cancellation)
    {
        if (!options.ListedContexts.Contains(context))
            return _contexts.GetAsync(context, cancellation);
        var answer = $"paths:{Interlocked.Increment(ref _requests)}";
        Send(new BuildOutput { Paths = new() { Context = context, Sources = { sources }, Answer = answer } });
        return _contexts.GetAsync(answer, cancellation);
    }

    public Task SendAsync(IReadOnlyCollection<Digest> contents, CancellationToken cancellation)
    {
        var (asked, all) = _contexts.Expect(contents);
        // Ask for the files in several messages, because gRPC limits the size of one message.
        foreach (var part in asked.Chunk(10_000))
            Send(new BuildOutput
            {
                Wanted = new ContextWanted
                {
                    Digests = { part.Select(d => ByteString.CopyFrom(Convert.FromHexString(d.Hex))) },
                    Kept = { KeptOf(part) },
                },
            });
        return all.WaitAsync(cancellation);
    }

    public Task<BuildContext> CloneAsync(GitSource source, CancellationToken cancellation)
    {
        var context = $"git:{Interlocked.Increment(ref _requests)}";
        Send(new BuildOutput
        {
            Git = new GitWanted
            {
                Url = source.Url,
                Context = context,
                Commit = source.Commit,
                KeepGitDirectory = source.KeepsGitDirectory,
            },
        });
        return _contexts.GetAsync(context, cancellation);
    }

    public Task<Stream> ConnectSshAsync(string id, CancellationToken cancellation) => Task.FromResult<Stream>(
        _connections.Open(id, data => Send(new BuildOutput { Stream = data })));

    public ValueTask DisposeAsync()
    {
        _contexts.Dispose();
        _stop.Dispose();
        return ValueTask.CompletedTask;
    }

    private Dictionary<string, long> KeptOf(IEnumerable<Digest> contents) => contents
        .Select(content => (content.Hex, Bytes: _contexts.Resume(content)))
        .Where(kept => kept.Bytes > 0).ToDictionary();

    private void Send(StepReport report) => Send(new BuildOutput { Step = BuildMessages.Show(report) });

    private void Send(BuildOutput output) => _outputs.Writer.TryWrite(output);

    private async Task SendOutputsAsync()
    {
        await foreach (var output in _outputs.Reader.ReadAllAsync(CancellationToken.None))
        {
            if (output.Output is { } piece)
                Interlocked.Add(ref _unsentBytes, -piece.Data.Length);
            // Send nothing after the client has disconnected. The build is then cancelled, and nobody reads its last
            // reports.
            if (!cancellation.IsCancellationRequested)
                await responses.WriteAsync(output, CancellationToken.None);
        }
    }

    private async Task ReadAsync()
    {
        try
        {
            while (await requests.MoveNext(_stop.Token))
                Take(requests.Current);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            _contexts.Fail(e);
            await _stop.CancelAsync();
            throw;
        }
    }

    private void Take(BuildInput input)
    {
        switch (input.KindCase)
        {
            case BuildInput.KindOneofCase.Files:
                _contexts.Add(input.Files);
                break;
            case BuildInput.KindOneofCase.Data:
                _contexts.Add(input.Data);
                break;
            case BuildInput.KindOneofCase.Stream:
                _connections.Receive(input.Stream);
                break;
            case BuildInput.KindOneofCase.AwaitsRequests:
                break;
            default:
                throw LocalRefusal.Invalid("only the first message of a build may contain options");
        }
    }
}

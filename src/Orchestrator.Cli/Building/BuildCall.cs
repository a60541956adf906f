using System.Collections.Concurrent;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.BuildContexts;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;

namespace Orchestrator.Cli.Building;

/// <summary>Runs a build at an agent, and sends the parts of the context that it asks for.</summary>
internal sealed class BuildCall : IDisposable
{
    private const int FilesInMessage = 2000;

    private readonly Session _session;
    private readonly BuildJob _job;
    private readonly BuildView _view;
    private readonly BuildSteps _steps;
    private readonly ConcurrentDictionary<string, ContextSource> _contexts;
    private readonly Channel<IEnumerable<BuildInput>> _inputs = Channel.CreateUnbounded<IEnumerable<BuildInput>>();
    private readonly SshForwarding _ssh;
    private readonly ConcurrentBag<IDisposable> _clones = [];
    private readonly List<Task> _reading = [];

    private BuildCall(Session session, BuildJob job, BuildView view)
    {
        _session = session;
        _job = job;
        _view = view;
        _steps = new BuildSteps(session.Time);
        _contexts = new(job.Contexts);
        _ssh = new SshForwarding(job.SshSockets, input => Send([input]));
    }

    /// <exception cref="RefusedException">The build failed. Its last output has been shown.</exception>
    public static async Task<BuiltImage> RunAsync(
        Session session, BuildJob job, BuildView view, CancellationToken cancellation)
    {
        using var call = new BuildCall(session, job, view);
        return await call.RunAsync(cancellation);
    }

    public void Dispose()
    {
        _ssh.Dispose();
        foreach (var clone in _clones)
            clone.Dispose();
    }

    private async Task<BuiltImage> RunAsync(CancellationToken cancellation)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var call = _session.Builds.Build(cancellationToken: end.Token);
        Send([new BuildInput { Options = _job.Options }]);
        if (_job.Listed.Count > 0)
            Send([new BuildInput { AwaitsRequests = true }]);
        foreach (var (name, source) in _contexts)
            Send(FilesOf(name, source));
        var sending = SendAllAsync(call.RequestStream, end);
        try
        {
            return await ReceiveAsync(call.ResponseStream, end);
        }
        catch (Exception failed) when (
            failed is RpcException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            _inputs.Writer.TryComplete();
            await end.CancelAsync();
            // Wait for the sender and the readers first. If a file or a repository could not be read, this
            // throws its error, which explains why the build failed.
            await sending;
            await Task.WhenAll(_reading);
            throw Explain(failed);
        }
        finally
        {
            _inputs.Writer.TryComplete();
            await end.CancelAsync();
            await Task.WhenAll(_reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<BuiltImage> ReceiveAsync(IAsyncStreamReader<BuildOutput> outputs, CancellationTokenSource end)
    {
        await foreach (var output in outputs.ReadAllAsync(end.Token))
        {
            _steps.Add(output);
            _view.Show(output);
            switch (output.KindCase)
            {
                case BuildOutput.KindOneofCase.Wanted:
                    Send(output.Wanted.Digests.SelectMany(digest => ContentOf(digest, output.Wanted)));
                    break;
                case BuildOutput.KindOneofCase.Stream:
                    await _ssh.ReceiveAsync(output.Stream, end.Token);
                    break;
                case BuildOutput.KindOneofCase.Git:
                    // Go on meanwhile, because steps of other stages need their files and the SSH agent.
                    _reading.Add(AnswerAsync(output.Git.Context, CloneAsync(output.Git, end.Token), end));
                    break;
                case BuildOutput.KindOneofCase.Paths:
                    _reading.Add(AnswerAsync(output.Paths.Answer, ListAsync(output.Paths, end.Token), end));
                    break;
                case BuildOutput.KindOneofCase.Image:
                    return output.Image;
            }
        }
        throw new RefusedException("the agent ended the build without a result");
    }

    private void Send(IEnumerable<BuildInput> inputs) => _inputs.Writer.TryWrite(inputs);

    /// <summary>Sends all inputs in order, because a stream accepts one message at a time.</summary>
    private async Task SendAllAsync(IClientStreamWriter<BuildInput> stream, CancellationTokenSource end)
    {
        try
        {
            await foreach (var inputs in _inputs.Reader.ReadAllAsync(end.Token))
                foreach (var input in inputs)
                    await stream.WriteAsync(input, end.Token);
        }
        catch (Exception ended) when (ended is RpcException or OperationCanceledException or InvalidOperationException)
        {
            // Ignore this error. The build has ended, and the agent's responses say why.
        }
        catch
        {
            await end.CancelAsync();
            throw;
        }
    }

    private static IEnumerable<BuildInput> FilesOf(string name, ContextSource source)
    {
        var sent = 0;
        do
        {
            var part = source.Files.Skip(sent).Take(FilesInMessage).ToList();
            sent += part.Count;
            yield return new BuildInput
            {
                Files = new ContextFiles { Context = name, Files = { part }, IsLast = sent == source.Files.Count },
            };
        }
        while (sent < source.Files.Count);
    }

    private IEnumerable<BuildInput> ContentOf(ByteString digest, ContextWanted wanted) =>
        (_contexts.Values.FirstOrDefault(c => c.Has(digest))
            ?? throw new RefusedException("the agent asks for a file that the build context does not have"))
        .Read(digest, wanted.Kept.GetValueOrDefault(Convert.ToHexStringLower(digest.Span)))
        .Select(data => new BuildInput { Data = data });

    private async Task<ContextSource> CloneAsync(GitWanted wanted, CancellationToken cancellation)
    {
        if (!OperatingSystem.IsLinux())
            throw ContextOpener.RefuseGit(wanted.Url);
        if (_session.LoadSource is not null)
            throw new RefusedException($"ADD: {Session.NoRemoteContext}");
        var clone = await GitClone.MakeAsync(wanted.Url, wanted.KeepGitDirectory, wanted.Commit, cancellation);
        _clones.Add(clone);
        return clone.Read(Dockerfiles.Ignoring.IgnoreRules.None);
    }

    // Ctrl-C does not wait for the reader, which may be in the middle of a large file.
    private Task<ContextSource> ListAsync(PathsWanted wanted, CancellationToken cancellation) =>
        _job.Listed.GetValueOrDefault(wanted.Context) is { } context
            ? Task.Run(() => context.List(wanted.Sources), cancellation).WaitAsync(cancellation)
            : throw new RefusedException("the agent asks for a build context that the build does not have");

    private async Task AnswerAsync(string name, Task<ContextSource> reading, CancellationTokenSource end)
    {
        try
        {
            Send(FilesOf(name, _contexts[name] = await reading));
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // Ignore this error. The build has ended, and the agent's responses say why.
        }
        catch
        {
            await end.CancelAsync();
            throw;
        }
    }

    private Exception Explain(Exception failed)
    {
        _view.Dispose();
        if (_steps.Failed is not { } step)
            return failed;
        foreach (var line in BuildFailure.Describe(step, _job.Dockerfile))
            _session.Error.WriteLine(line);
        var reason = failed is RpcException { Status.Detail: { Length: > 0 } detail } ? detail : step.Report.Error;
        return new RefusedException(BuildText.Reason(reason));
    }
}

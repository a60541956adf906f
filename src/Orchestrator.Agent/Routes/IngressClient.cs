using Google.Protobuf;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Execution;
using Orchestrator.Http.Serving;
using Orchestrator.Linux;
using Orchestrator.Linux.Tapes;
using Orchestrator.Model;

namespace Orchestrator.Agent.Routes;

/// <summary>The agent's connection to one process that serves HTTP routes.</summary>
internal sealed class IngressClient : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10);

    private readonly string _path;
    private readonly IngressLink _link;
    private readonly ChildProcess? _child;
    private readonly SafeFileHandle _process;
    private readonly Func<string, Task<string?>> _challenge;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TaskCompletionSource _news = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TaskCompletionSource<ByteString> _metrics = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile IngressStatus _status = new();
    private volatile IngressUse _use = new IngressUse();
    private volatile bool _isLeft;
    private ulong _looks;

    /// <param name="path">The Unix socket on which the process accepts connections of agents.</param>
    /// <param name="child">The process, or null if an earlier agent started it.</param>
    /// <param name="challenge">Returns the answer to a certificate authority (ACME) for a token, or null if the token
    /// is unknown.</param>
    /// <exception cref="IOException">The process has ended.</exception>
    public IngressClient(string path, ChildProcess? child, Func<string, Task<string?>> challenge)
    {
        (_path, _child, _challenge) = (path, child, challenge);
        _link = new IngressLink(MessageSocket.Connect(path));
        if (_link.Receive() is not ({ Hello: { } hello }, var sockets))
            throw new IOException("it ended before it was ready");
        (Hello, IsRetired, Ports) = (hello, hello.Retired, [.. hello.Ports.Zip(sockets)]);
        _process = Processes.OpenPidFd(hello.Pid);
        new Thread(Receive, 256 << 10) { IsBackground = true, Name = "http" }.Start();
    }

    public IngressHello Hello { get; }

    /// <summary>True if a newer process accepts the new requests, and this one only finishes its open
    /// requests.</summary>
    public bool IsRetired { get; private set; }

    /// <summary>The listening sockets of the process, which it sends to each agent that connects. So a restarted agent
    /// can pass them on to a new process. The caller must dispose them.</summary>
    public IReadOnlyList<(int Port, SafeFileHandle Socket)> Ports { get; }

    public IngressStatus Status => _status;

    /// <summary>Gets the id of a sleeping service for which a request has begun to wait.</summary>
    public Action<string>? Wanted { get; set; }

    /// <summary>Completes when the process has ended, or when this agent has disconnected from it.</summary>
    public Task Ended => _ended.Task;

    public void Send(IngressMessage message, params ReadOnlySpan<int> descriptors) => _link.Send(message, descriptors);

    /// <summary>Makes the process accept no further connections, and end when its requests have ended.</summary>
    public void Retire()
    {
        IsRetired = true;
        Send(new IngressMessage { Retire = true });
    }

    /// <summary>Sends the routes. When it returns, the process uses them or has ended.</summary>
    public async Task ApplyAsync(IngressSetup setup)
    {
        await Task.Run(() => Send(new IngressMessage { Setup = setup }));
        if (!await AwaitStatusAsync(s => s.Applied >= setup.Number))
            Kill();
    }

    /// <summary>Returns the metrics of the process, or an empty string if it does not answer.</summary>
    public async Task<ByteString> MetricsAsync()
    {
        var answer = _metrics.Task;
        await Task.Run(() => Send(new IngressMessage { Ask = new IngressQuestion { Metrics = true } }));
        return await Task.WhenAny(answer, _ended.Task, Task.Delay(s_patience)) == answer ? await answer : ByteString.Empty;
    }

    /// <summary>Asks which services with <c>x-orc-sleep</c> have requests. Only one call may run at a time.</summary>
    /// <returns>Null if the process has not answered in time.</returns>
    public async Task<IngressUse?> LookAsync()
    {
        if (!Hello.AnswersLooks)
            return new IngressUse();
        var number = ++_looks;
        await Task.Run(() => Send(new IngressMessage { Look = number }));
        return await AwaitStatusAsync(_ => _use.Number == number) && _use.Number == number ? _use : null;
    }

    /// <summary>Disconnects from the process, which continues to run.</summary>
    public void Dispose()
    {
        _isLeft = true;
        _link.End();
    }

    private void Kill() => Processes.Signal(_process, Signals.Kill);

    /// <returns>False if the process did not answer in time.</returns>
    private async Task<bool> AwaitStatusAsync(Func<IngressStatus, bool> isAwaited)
    {
        for (var limit = Task.Delay(s_patience); ;)
        {
            var news = _news.Task;
            if (isAwaited(_status) || _ended.Task.IsCompleted)
                return true;
            if (await Task.WhenAny(news, _ended.Task, limit) == limit)
                return false;
        }
    }

    private void Receive()
    {
        try
        {
            while (_link.Receive() is var (message, descriptors))
            {
                foreach (var descriptor in descriptors)
                    descriptor.Dispose();
                Take(message);
            }
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or IOException or InvalidDataException)
        {
            // The connection has ended, or a message was invalid. The call below ends the process if it still runs.
        }
        End();
    }

    private void Take(IngressMessage message)
    {
        if (message.KindCase == IngressMessage.KindOneofCase.Challenge)
            AnswerAsync(message.Challenge).Detach();
        if (message.KindCase == IngressMessage.KindOneofCase.Wanted)
            Wanted?.Invoke(message.Wanted);
        if (message.Use is { } use)
        {
            _use = use;
            Announce();
        }
        if (message.KindCase != IngressMessage.KindOneofCase.Status)
            return;
        if (message.Status.Metrics.Length > 0)
            Interlocked.Exchange(ref _metrics, new TaskCompletionSource<ByteString>(TaskCreationOptions.RunContinuationsAsynchronously))
                .TrySetResult(message.Status.Metrics);
        _status = message.Status;
        Announce();
    }

    private void Announce() => Interlocked
        .Exchange(ref _news, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously))
        .TrySetResult();

    private async Task AnswerAsync(string token) =>
        Send(new IngressMessage { Answer = new ChallengeAnswer { Token = token, Answer = await _challenge(token) ?? "" } });

    private void End()
    {
        if (!_isLeft)
        {
            // Kill a process that no longer reads the agent's messages, because it would continue with old routes.
            Kill();
            Processes.WaitForExit(_process, (int)s_patience.TotalMilliseconds);
            if (_child is not null)
                Processes.Reap(_child.PidFd);
            File.Delete(_path);
        }
        _link.Dispose();
        _process.Dispose();
        _child?.Dispose();
        _ended.TrySetResult();
    }
}

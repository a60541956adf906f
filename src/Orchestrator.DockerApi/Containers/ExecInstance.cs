using System.Text.Json.Nodes;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Engine.Containers;
using Orchestrator.Linux;
using Orchestrator.Local.UseCases;

namespace Orchestrator.DockerApi.Containers;

/// <summary>A command that a client has prepared in a container. It runs once.</summary>
internal sealed class ExecInstance(string containerId, RequestJson body, TimeProvider clock)
{
    private static readonly TimeSpan s_lastOutput = TimeSpan.FromSeconds(2), s_kept = TimeSpan.FromMinutes(5);
    private readonly bool _output = body["AttachStdout"].IsTrue, _errors = body["AttachStderr"].IsTrue;
    private readonly bool _input = body["AttachStdin"].IsTrue;
    private readonly Model.TerminalSize? _size = CreateRequest.ReadSize(body["ConsoleSize"]);
    private readonly DetachKeys? _keys = body["Tty"].IsTrue ? DetachKeys.Parse(body["DetachKeys"].Text) : null;
    private volatile ExecSession? _session;
    private long _changed = clock.GetTimestamp();
    private bool _wasStarted;
    private int? _exitCode;

    public ExecOptions Options { get; } = new(body["Cmd"].Texts)
    {
        Tty = body["Tty"].IsTrue, User = body["User"].Text, WorkingDirectory = body["WorkingDir"].Text,
        Environment = body["Env"].Variables, IsDetached = true, KeepsChildren = true,
    };

    public string ContainerId => containerId;

    public bool HasEnded => _exitCode is not null;

    public bool IsExpired => _session is null && clock.GetElapsedTime(_changed) > s_kept;

    public void Start(string id, ContainerCommands commands)
    {
        if (Interlocked.Exchange(ref _wasStarted, true))
            throw DockerException.Conflict(
                $"Error: Exec command {id} {(HasEnded ? "has already run" : "is already running")}");
        _session = commands.StartById(containerId, Options);
        if (_size is not null)
            _session.Resize(_size.Columns, _size.Rows);
    }

    public void Resize(int columns, int rows) => _session?.Resize((uint)columns, (uint)rows);

    /// <summary>Runs until the command ends. A command without a terminal continues when its client leaves.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(DockerCall? call, OutputFrames? frames)
    {
        await using var session = _session!;
        await using var input = _input && call is not null ? PassInput(call, session) : null;
        if (input is null && !Options.Tty)
            session.Input.Close();
        var ended = session.WaitAsync(CancellationToken.None);
        await using (Options.Tty && call is not null ? call.Left.Register(() => EndUnlessDetached(session)) : default)
            await Task.WhenAll(
                ended, PassAsync(session.Output, _output ? frames : null, false, ended),
                PassAsync(session.Error, _errors ? frames : null, true, ended));
        (_exitCode, _changed, _session) = (await ended, clock.GetTimestamp(), null);
        return _exitCode.Value;
    }

    public JsonObject Show(string id) => new()
    {
        ["ID"] = id, ["ContainerID"] = containerId, ["Running"] = _session is not null, ["ExitCode"] = _exitCode,
        ["OpenStdin"] = _input, ["OpenStdout"] = _output, ["OpenStderr"] = _errors, ["Pid"] = 0,
        ["ProcessConfig"] = new JsonObject
        {
            ["entrypoint"] = Options.Command[0], ["arguments"] = Json.List(Options.Command.Skip(1)),
            ["tty"] = Options.Tty, ["user"] = Options.User, ["privileged"] = false,
        },
    };

    private void EndUnlessDetached(ExecSession session)
    {
        if (_keys?.ArePressed != true)
            session.Signal(Signals.Kill);
    }

    private ClientInput PassInput(DockerCall call, ExecSession session) => new(
        call, _keys, (bytes, stop) => session.Input.WriteAsync(bytes, stop).AsTask(), () =>
            session.Input.DisposeAsync().AsTask());

    // A child in the background can keep the pipe open, so the waiting for output after the command's end is limited.
    private async Task PassAsync(Stream from, OutputFrames? frames, bool isError, Task ended)
    {
        var (buffer, patience) = (new byte[32 << 10], s_lastOutput);
        while (patience > TimeSpan.Zero)
        {
            var reading = from.ReadAsync(buffer).AsTask();
            if (await Task.WhenAny(reading, ended) != reading)
            {
                var since = clock.GetTimestamp();
                await Task.WhenAny(reading, Task.Delay(patience, clock));
                patience -= clock.GetElapsedTime(since);
            }
            if (!reading.IsCompletedSuccessfully || await reading is not (> 0 and var count))
                return;
            if (frames is not null)
                await frames.WriteAsync(isError, buffer.AsMemory(0, count))
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}

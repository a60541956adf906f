using System.Security.Cryptography;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Http.Serving;
using Orchestrator.Linux;
using Orchestrator.Linux.Tapes;
using Orchestrator.Model;
using Orchestrator.Oci.Sharing;

namespace Orchestrator.Agent.Images;

/// <summary>Manages the separate process from which other nodes read blobs. The agent opens the port, and starts the
/// process when somebody connects. An idle process ends by itself.</summary>
internal sealed class SharingProcess : IAsyncDisposable
{
    /// <summary>The user id of the process.</summary>
    public const uint User = 61_101;

    public const long MemoryBytes = 256 << 20;

    // The thread that waits for the process checks at this interval whether the agent ends.
    private const int StepMs = 1000;

    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(5), s_pause = TimeSpan.FromSeconds(1);

    private readonly int _port;
    private readonly UnprivilegedLauncher _launcher;
    private readonly SharingCredentials _credentials;
    private readonly IReadOnlyList<string> _content;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly byte[] _ticketKey = RandomNumberGenerator.GetBytes(BlobTicket.KeySize);
    private readonly OpenPorts _ports;
    private readonly ManualResetEventSlim _stop = new();
    private readonly Pipe _stopped = FileDescriptors.CreatePipe();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile string? _trouble;
    private volatile bool _isOpen;

    /// <param name="port">The TCP port.</param>
    /// <param name="launcher">Starts the process.</param>
    /// <param name="credentials">The certificate of the port.</param>
    /// <param name="content">The directories of the complete and of the arriving blobs, of the agent's socket for the
    /// registry, for uploads to it, and of the lists of chunks.</param>
    /// <param name="time">The clock of the tickets.</param>
    /// <param name="logger">Receives failures.</param>
    /// <param name="ports">Opens the port.</param>
    public SharingProcess(
        int port, UnprivilegedLauncher launcher, SharingCredentials credentials, IReadOnlyList<string> content,
        TimeProvider time, ILogger logger, OpenPorts? ports = null)
    {
        (_port, _launcher, _credentials, _content) = (port, launcher, credentials, content);
        (_time, _logger, _ports) = (time, logger, ports ?? new OpenPorts());
        new Thread(Run, 256 << 10) { IsBackground = true, Name = "images" }.Start();
    }

    /// <summary>A message for users if other nodes cannot read this node's images.</summary>
    public IEnumerable<string> Troubles => _trouble is { } trouble ? [trouble] : [];

    /// <summary>The data that other nodes need to read blobs from this one; null while the port is closed.</summary>
    public ImagePort? Describe() => !_isOpen ? null : new ImagePort
    {
        Port = _port,
        PublicKeyHash = ByteString.CopyFrom(_credentials.HashPublicKey()),
        TicketKey = ByteString.CopyFrom(_ticketKey),
        ClockMs = _time.NowMs(),
    };

    public async ValueTask DisposeAsync()
    {
        _stop.Set();
        _stopped.Writer.Dispose();
        await _ended.Task;
        _ports.Dispose();
        _stop.Dispose();
        _stopped.Dispose();
    }

    private void Run()
    {
        while (!_stop.IsSet)
        {
            try
            {
                Open();
                while (AwaitClient())
                    Serve();
            }
#pragma warning disable CA1031 // The node works without sharing, and tries again.
            catch (Exception e)
#pragma warning restore CA1031
            {
                Note(e.Message);
                _stop.Wait(s_retry);
            }
        }
        _ended.TrySetResult();
    }

    /// <returns>False if the agent stops.</returns>
    private bool AwaitClient()
    {
        Span<(int Fd, PollEvents Events)> waits =
            [(_ports.Sockets[0], PollEvents.Readable), (_stopped.Reader.Number(), PollEvents.Readable)];
        FileDescriptors.Poll(waits, timeoutMs: -1);
        return !_stop.IsSet;
    }

    private void Open()
    {
        _credentials.Ensure();
        _ports.Set([_port]);
        if (_ports.HasErrors)
            throw new IOException($"port {_port} cannot be opened; does another program use it? "
                + "Choose another one with --image-port");
        (_isOpen, _trouble) = (true, null);
    }

    private void Note(string reason)
    {
        if (_trouble is null)
            _logger.LogWarning("other nodes cannot read images from this one: {Reason}", reason);
        _trouble = $"other nodes cannot read images from this one: {reason}";
    }

    /// <summary>Runs the process until it ends. The process ends when the pipe from the agent closes. So it does not
    /// remain if the agent is killed.</summary>
    private void Serve()
    {
        using var pipe = FileDescriptors.CreatePipe();
        using var child = Start(pipe.Reader);
        FileDescriptors.Write(pipe.Writer.Number(), _ticketKey);
        while (!Processes.WaitForExit(child.PidFd, StepMs))
            if (_stop.IsSet)
                Processes.Signal(child.PidFd, Signals.Kill);
        var status = Processes.Reap(child.PidFd);
        // Delete the process's cgroup now. Otherwise it would remain if the agent ends before the process is needed
        // again.
        _launcher.Clean();
        if (status.Code == 0 || _stop.IsSet)
            return;
        _logger.LogError("the process that serves images to other nodes ended with code {Code}", status.Code);
        _stop.Wait(s_pause);
    }

    private ChildProcess Start(SafeFileHandle control)
    {
        const OpenFlags flags = OpenFlags.Path | OpenFlags.Directory | OpenFlags.CloseOnExec;
        var directories = _content.Append(_credentials.Directory).Select(d => FileSystem.Open(d, flags)).ToList();
        using var socket = new SafeFileHandle(FileDescriptors.Copy(_ports.Sockets[0], closeOnExec: true), true);
        try
        {
            return _launcher.Start([], [control, socket, .. directories]);
        }
        finally
        {
            directories.ForEach(d => d.Dispose());
        }
    }
}

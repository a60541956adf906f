using System.Globalization;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Orchestrator.Execution;
using Orchestrator.Http.Serving;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Units;

namespace Orchestrator.Agent.Routes;

/// <summary>Manages the separate process that serves HTTP routes on this node. The process runs while there are routes.
/// The agent opens the ports for it and sends it the routes. The agent replaces a process that fails or has another
/// version. A restarted agent connects to the running process again.</summary>
internal sealed class Ingress : IAsyncDisposable
{
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(2), s_check = TimeSpan.FromSeconds(10);
    private static readonly Backoff Pauses = new Backoff(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(10));

    private readonly string _directory;
    private readonly IngressLauncher _launcher;
    private readonly RouteCertificates _certificates;
    private readonly Func<string, CancellationToken, Task<string?>> _challenge;
    private readonly ILogger _logger;
    private readonly OpenPorts _ports;
    private readonly Lock _lock = new();
    private readonly SemaphoreSlim _changed = new(0, 1);
    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<string, long> _passedBefore = new(StringComparer.Ordinal);
    private readonly Task _running;
    // The processes that serve HTTP routes. The last one accepts new requests. The older ones only finish their open
    // requests.
    private List<IngressClient> _processes = [];
    private IngressSetup? _setup;
    private TaskCompletionSource _nextStep = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TimeSpan _pause = Pauses.First;
    private long _startedMs, _checkedMs;
    private bool? _isDrained;
    private bool _isShuttingDown;
    private volatile string? _trouble;

    /// <param name="directory">The directory for the sockets by which the agent and the processes communicate.</param>
    /// <param name="launcher">Starts the processes.</param>
    /// <param name="certificates">Returns a certificate by its version, or null if no route uses it any more.</param>
    /// <param name="challenge">Returns the answer to a certificate authority (ACME), which asks for a token before it
    /// issues a certificate. Returns null if the token is unknown.</param>
    /// <param name="ports">The open ports that the agent passes to the process. They are disposed together with this
    /// object.</param>
    /// <param name="logger">Receives failures.</param>
    public Ingress(
        string directory, IngressLauncher launcher, Func<string, CancellationToken, Task<byte[]?>> certificates,
        Func<string, CancellationToken, Task<string?>> challenge, OpenPorts ports, ILogger logger)
    {
        (_directory, _launcher, _challenge, _ports, _logger) = (directory, launcher, challenge, ports, logger);
        _certificates = new RouteCertificates(certificates, Hand, logger, _stop.Token);
        Inner = new InnerRoutes(() => Current, logger);
        Directory.CreateDirectory(directory);
        Adopt();
        _running = Task.Run(() => RunAsync(_stop.Token));
    }

    public InnerRoutes Inner { get; }

    /// <summary>Messages about the routes and ports that do not work on this node.</summary>
    public IReadOnlyList<string> Troubles =>
        _trouble is { } trouble ? [trouble] : [.. _ports.Troubles.Union(Current?.Status.Troubles ?? [])];

    /// <summary>The id of the process that serves the routes, or 0 if no process runs.</summary>
    public int Pid => Current?.Hello.Pid ?? 0;

    /// <summary>The number of requests that were sent to replicas so far, by service.</summary>
    public IReadOnlyDictionary<string, long> Passed
    {
        get
        {
            lock (_lock)
            {
                var all = new Dictionary<string, long>(_passedBefore, StringComparer.Ordinal);
                foreach (var process in _processes)
                    Add(all, process.Status.Passed);
                return all;
            }
        }
    }

    /// <summary>Called after each change of routes, with the versions of the certificates that they use now.</summary>
    public Action<IReadOnlySet<string>> CertificatesNamed { get; init; } = _ => { };

    /// <summary>Gets the id of a sleeping service for which a request has begun to wait.</summary>
    public Action<string> Wanted { get; set; } = _ => { };

    private IngressClient? Current
    {
        get
        {
            lock (_lock)
                return _processes.LastOrDefault(p => !p.IsRetired && !p.Ended.IsCompleted);
        }
    }

    /// <summary>Returns whether the port accepts requests for routes.</summary>
    public bool IsOpen(bool udp, int port) => udp ? port == Current?.Status.Http3Port : _ports.Contains(port);

    /// <summary>Replaces all routes. When this method returns, the process sends no further request to a replica that
    /// is not in <paramref name="endpoints"/>.</summary>
    /// <param name="endpoints">All endpoints of the cluster.</param>
    /// <param name="networks">Ids of the networks that this machine has. A route uses the first one that its service is
    /// also in. Networks with access to addresses outside the cluster come first.</param>
    /// <param name="published">TCP ports of this machine that the kernel redirects to a container, so that no program
    /// can serve them.</param>
    /// <param name="isUdpPublished">True if UDP port 443 leads to a container, which rules out HTTP/3.</param>
    public async Task UpdateAsync(IEnumerable<ServiceEndpoint> endpoints, IEnumerable<string> networks, IEnumerable<int> published, bool isUdpPublished)
    {
        var next = new IngressSetup { Endpoints = { endpoints }, Networks = { networks }, PublishedPorts = { published }, UdpPublished = isUdpPublished };
        IngressClient[] processes;
        Task started;
        lock (_lock)
        {
            next.Number = _setup?.Number ?? 0;
            // If the routes are unchanged, send them only every few seconds. This checks that the process still
            // answers.
            if (next.Equals(_setup) && BootClock.NowMs - _checkedMs < s_check.TotalMilliseconds)
                return;
            _checkedMs = BootClock.NowMs;
            // The process that serves the routes ignores those with a lower number than the last ones. An earlier agent
            // may have sent the last ones, so take the number from the clock.
            next.Number = (ulong)Math.Max((long)next.Number + 1, _checkedMs);
            started = Current is null && HasRoutes(next) && !HasRoutes(_setup) ? _nextStep.Task : Task.CompletedTask;
            (_setup, processes) = (next, [.. _processes]);
        }
        var certificates = next.Endpoints.SelectMany(e => e.Http).SelectMany(r => r.SecretVersions())
            .ToHashSet(StringComparer.Ordinal);
        var hasChanged = _certificates.Keep(certificates);
        Wake();
        await Task.WhenAll(processes.Select(p => p.ApplyAsync(next)));
        // The node confirms the routes after this call, and an authority may then ask it for the proof of a host.
        await started.WaitAsync(s_check, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!hasChanged)
            return;
        CertificatesNamed(certificates);
        // The process forgets certificates that no route uses. It may have got one just before the route that uses it,
        // and forgotten it. So send all certificates again after the routes.
        foreach (var certificate in _certificates.Loaded)
            Hand(certificate);
    }

    /// <summary>Lets the node tell load balancers whether it is drained.</summary>
    public void FollowDrain(bool isDrained)
    {
        if (_isDrained == isDrained)
            return;
        _isDrained = isDrained;
        TellReadiness();
    }

    /// <summary>Lets the node tell load balancers that it shuts down.</summary>
    /// <returns>The time that they need to notice it. It is zero if none has asked lately.</returns>
    public TimeSpan BeginShutdown()
    {
        _isShuttingDown = true;
        TellReadiness();
        return Current?.Status.IsWatched == true ? IngressSettings.Parse(_launcher.Settings).LeaveAfter : TimeSpan.Zero;
    }

    /// <summary>Returns the metrics in Prometheus' text format.</summary>
    public async Task<ByteString> MetricsAsync() => Current is { } current ? await current.MetricsAsync() : ByteString.Empty;

    /// <summary>Asks which services with <c>x-orc-sleep</c> have had requests since the last call.</summary>
    /// <returns>Null if a process has not answered.</returns>
    public async Task<IngressUse?> LookAsync()
    {
        var (all, processes) = (new IngressUse(), _processes);
        foreach (var use in await Task.WhenAll(processes.Where(p => !p.Ended.IsCompleted).Select(p => p.LookAsync())))
        {
            if (use is null)
                return null;
            all.MergeFrom(use);
        }
        return all;
    }

    public IEnumerable<RouteCounters> Routes => Current?.Status.Routes ?? [];

    public IEnumerable<RouteCounters> Versions => Current?.Status.Versions ?? [];

    /// <summary>
    /// Disconnects from the process that serves HTTP routes. The process continues to run, so that clients do not
    /// notice a restart of the agent.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        Inner.Dispose();
        foreach (var process in _processes)
            process.Dispose();
        _ports.Dispose();
        _changed.Dispose();
        _stop.Dispose();
    }

    private static bool HasRoutes(IngressSetup? setup) => setup?.Endpoints.Any(e => e.Http.Count > 0) ?? false;

    private void Wake()
    {
        lock (_lock)
            if (_changed.CurrentCount == 0)
                _changed.Release();
    }

    private void Hand(SecretContent certificate)
    {
        lock (_lock)
            foreach (var process in _processes)
                process.Send(new IngressMessage { Certificate = certificate });
    }

    // A restarted agent knows of no drain until it hears a leader, so the process keeps what it was told before.
    private void TellReadiness()
    {
        lock (_lock)
            foreach (var process in _processes)
            {
                if (_isDrained is { } isDrained)
                    process.Send(new IngressMessage { Drained = isDrained });
                if (_isShuttingDown)
                    process.Send(new IngressMessage { ShuttingDown = true });
            }
    }

    private void Adopt()
    {
        foreach (var path in Directory.GetFiles(_directory, "*.sock").Order(StringComparer.Ordinal))
            try
            {
                var process = new IngressClient(path, null, AnswerAsync);
                _ports.Adopt(process.Ports);
                Add(process);
            }
            catch (IOException)
            {
                // The process of this socket ended while no agent was running. So delete the file that it left behind.
                File.Delete(path);
            }
    }

    private async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var pause = Timeout.InfiniteTimeSpan;
            TaskCompletionSource step;
            lock (_lock)
                (step, _nextStep) = (_nextStep, new(TaskCreationOptions.RunContinuationsAsynchronously));
            try
            {
                pause = await StepAsync();
                _trouble = null;
            }
#pragma warning disable CA1031 // The loop must survive any failure, and tries again.
            catch (Exception e)
#pragma warning restore CA1031
            {
                if (_trouble is null)
                    _logger.LogError(
                        "HTTP routes do not work, because their process cannot be started; trying again: {Message}",
                        e.Message);
                _trouble = $"HTTP routes are not served: {e.Message}";
                pause = s_retry;
            }
            step.SetResult();
            await _changed.WaitAsync(pause, stop).ContinueWith(_ => { }, CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
        }
    }

    /// <returns>The time after which this method must be called again, even if nothing has changed by then.</returns>
    private async Task<TimeSpan> StepAsync()
    {
        // After a restart, the agent does not know the routes until it gets them from a server. Until then, the process
        // that serves them keeps its present ones.
        if (_setup is not { } setup)
            return Timeout.InfiniteTimeSpan;
        var routes = setup.Endpoints.SelectMany(e => e.Http).ToArray();
        var hasChanged = _ports.Set(routes.Length == 0 ? [] : routes.Any(r => r.HasTls()) ? [HttpRoutes.Port, HttpRoutes.TlsPort] : [HttpRoutes.Port]);
        if (routes.Length == 0)
            RetireAllBut(null);
        else if (Current is not { } current || !IsOfThisVersion(current))
        {
            if (Current is null && _startedMs + (long)_pause.TotalMilliseconds - BootClock.NowMs is > 0 and var early)
                return TimeSpan.FromMilliseconds(early);
            await ReplaceAsync();
        }
        else if (hasChanged)
            current.Send(new IngressMessage { Ports = _ports.Message }, _ports.Sockets);
        return _ports.HasErrors ? s_retry : Timeout.InfiniteTimeSpan;
    }

    // The process outlives its agent, so a restart of the agent must also end its use of replaced libraries.
    private bool IsOfThisVersion(IngressClient process) =>
        process.Hello.Program == _launcher.Program && process.Hello.Settings.SequenceEqual(_launcher.Settings)
        && (_startedMs != 0 || ReplacedLibraries.Of(process.Hello.Pid).Count == 0);

    private async Task ReplaceAsync()
    {
        // Back off: double the pause if the last process ended soon after its start, because the next one may fail in
        // the same way.
        var hasLasted = BootClock.NowMs - _startedMs > 2 * Pauses.Longest.TotalMilliseconds;
        _pause = hasLasted ? Pauses.First : Pauses.Next(_pause);
        _startedMs = BootClock.NowMs;
        var next = await Task.Run(Start);
        next.Send(new IngressMessage { Ports = _ports.Message }, _ports.Sockets);
        Add(next);
        TellReadiness();
        await next.ApplyAsync(_setup!);
        foreach (var certificate in _certificates.Loaded)
            next.Send(new IngressMessage { Certificate = certificate });
        RetireAllBut(next);
        _logger.LogInformation("process {Pid} serves the HTTP routes now", next.Hello.Pid);
    }

    private IngressClient Start()
    {
        var path = Path.Combine(_directory, string.Create(CultureInfo.InvariantCulture, $"{BootClock.NowMs:D15}.sock"));
        using var control = MessageSocket.Listen(path, 0x180);
        var child = _launcher.Start(control);
        // Close the agent's copy of the socket, so that only the started process has it. Connections to the socket then
        // fail when the process ends.
        control.Dispose();
        return new IngressClient(path, child, AnswerAsync);
    }

    private void Add(IngressClient process)
    {
        process.Wanted = service => Wanted(service);
        lock (_lock)
            _processes = [.. _processes, process];
        RemoveAsync(process).Detach();
    }

    private async Task RemoveAsync(IngressClient process)
    {
        await process.Ended;
        if (_stop.IsCancellationRequested)
            return;
        if (!process.IsRetired)
            _logger.LogWarning("process {Pid} of the HTTP routes has ended or stopped answering", process.Hello.Pid);
        lock (_lock)
        {
            _processes = [.. _processes.Where(p => p != process)];
            Add(_passedBefore, process.Status.Passed);
        }
        if (_processes.Count == 0 && _setup?.Endpoints.Count == 0)
            _launcher.Clean();
        Wake();
    }

    private void RetireAllBut(IngressClient? current)
    {
        IngressClient[] others;
        lock (_lock)
            others = [.. _processes.Where(p => p != current && !p.IsRetired)];
        foreach (var process in others)
            process.Retire();
    }

    private Task<string?> AnswerAsync(string token) => _challenge(token, _stop.Token);

    private static void Add(Dictionary<string, long> all, IEnumerable<KeyValuePair<string, long>> more)
    {
        foreach (var (service, requests) in more)
            all[service] = all.GetValueOrDefault(service) + requests;
    }
}

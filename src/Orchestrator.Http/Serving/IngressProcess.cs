using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Http.Proxy;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.History;
using Prometheus;

namespace Orchestrator.Http.Serving;

/// <summary>
/// The process that serves HTTP routes. The agent, which manages this machine's containers, starts and controls it. If
/// the agent ends, this process continues with the last setup that it got.
/// </summary>
public sealed class IngressProcess : IAsyncDisposable
{
    /// <summary>
    /// The numbers of descriptors that the agent passes to this process: the socket to which agents connect, and the
    /// directory of the access log.
    /// </summary>
    public const int Control = 3, LogDirectory = 4;

    private static readonly TimeSpan s_statusInterval = TimeSpan.FromSeconds(1);

    private readonly CollectorRegistry _registry = Metrics.NewCustomRegistry();
    private readonly ChallengeQuestions _challenges = new();
    private readonly CancellationTokenSource _retired = new();
    private readonly HandedCertificates _certificates = new();
    private readonly HandedPorts _ports = new();
    private readonly IngressHello _hello;
    private readonly AccessLog _log, _failures;
    private readonly RequestRecords _records;
    private readonly HttpIngress _ingress;
    private readonly ILogger _logger;
    private readonly SafeFileHandle _control;
    private readonly Timer _status;
    private readonly TimeSpan _endTimeout;
    private IngressSetup _setup = new();
    private IngressStatus _told = new();
    private volatile IngressLink? _agent;

    /// <summary>
    /// Begins to accept agents on the listening socket <paramref name="control"/>. <paramref name="program"/>
    /// identifies this program file, so that an agent with another version can replace this process.
    /// <see cref="IngressSettings"/> parses the settings.
    /// </summary>
    public IngressProcess(SafeFileHandle control, string logDirectory, string program, IReadOnlyList<string> settings, ILoggerFactory loggers)
    {
        (_control, _logger) = (control, loggers.CreateLogger("http"));
        _hello = new IngressHello
        {
            Program = program, Settings = { settings }, Pid = ProcessImage.Pid, AnswersLooks = true,
        };
        _log = new AccessLog(Path.Combine(logDirectory, AccessRecord.AllFile), _logger);
        _failures = new AccessLog(Path.Combine(logDirectory, AccessRecord.FailuresFile), _logger, 8 << 20);
        var http = IngressSettings.Parse(settings).Http;
        _endTimeout = http.EndTimeout;
        _records = new RequestRecords(_log, Metrics.WithCustomRegistry(_registry)) { Failures = _failures };
        _ingress = new HttpIngress(
            _records, new CertificateStore(_certificates.GetAsync, _certificates.KeepOnly, _logger), AskAsync, loggers,
            settings: http, listen: _ports.Listen)
        {
            Wanted = service => _agent?.Send(new IngressMessage { Wanted = service }),
        };
        _status = Tick.Every(s_statusInterval, SendStatus);
        new Thread(AcceptAgents) { IsBackground = true, Name = "agents" }.Start();
    }

    /// <summary>Runs until the agent does not need this process any more, and the last requests have ended.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop, _retired.Token);
        await Task.Delay(Timeout.InfiniteTimeSpan, end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (stop.IsCancellationRequested)
            return;
        // Close this process' copies of the listening sockets. Otherwise the ports could stay open although no process
        // accepts connections, and clients would wait.
        _ports.Dispose();
        await _ingress.EndAsync(() => HasRoutes ? _endTimeout : HttpPort.Moment)
            .WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async ValueTask DisposeAsync()
    {
        await _status.DisposeAsync();
        // Close this process' copies of the listening sockets. Otherwise the ports could stay open although no process
        // accepts connections, and clients would wait.
        _ports.Dispose();
        await _ingress.DisposeAsync();
        await _log.DisposeAsync();
        await _failures.DisposeAsync();
        _agent?.End();
        _retired.Dispose();
    }

    // Accepts connections from agents. Only the newest agent controls this process, because an earlier one is ending or
    // hangs.
    private void AcceptAgents()
    {
        while (true)
        {
            FileDescriptors.Poll(_control.Number(), PollEvents.Readable, -1);
            if (MessageSocket.Accept(_control.Number()) is not { } socket)
                continue;
            _agent?.End();
            var link = new IngressLink(socket);
            new Thread(() => Converse(link)) { IsBackground = true, Name = "agent" }.Start();
        }
    }

    private void Converse(IngressLink link)
    {
        try
        {
            Greet(link);
            _agent = link;
            _ingress.Readiness.MeetAgent();
            while (link.Receive() is var (message, descriptors))
                Handle(link, message, descriptors);
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or InvalidDataException or LinuxException or IOException)
        {
            _logger.LogError("the agent's message about HTTP routes cannot be read: {Message}", e.Message);
        }
        if (Interlocked.CompareExchange(ref _agent, null, link) == link)
            _ingress.Readiness.LoseAgent();
        link.Dispose();
    }

    private void Greet(IngressLink link) => _ports.With((ports, sockets) =>
    {
        var hello = _hello.Clone();
        hello.Retired = _retired.IsCancellationRequested;
        hello.Ports.AddRange(ports);
        link.Send(new IngressMessage { Hello = hello }, sockets);
    });

    private void Handle(IngressLink link, IngressMessage message, SafeFileHandle[] descriptors)
    {
        switch (message.KindCase)
        {
            case IngressMessage.KindOneofCase.Setup:
                // Ignore a setup that is older than the current one, because setups may arrive in the wrong order.
                if (message.Setup.Number >= _setup.Number)
                    Apply(_setup = message.Setup);
                link.Send(new IngressMessage { Status = Status() });
                break;
            case IngressMessage.KindOneofCase.Ports:
                _ports.Set(message.Ports, descriptors);
                Apply(_setup);
                break;
            case IngressMessage.KindOneofCase.Certificate:
                _certificates.Put(message.Certificate);
                break;
            case IngressMessage.KindOneofCase.Answer:
                _challenges.Answer(message.Answer.Token, message.Answer.Answer);
                break;
            case IngressMessage.KindOneofCase.Ask:
                link.Send(new IngressMessage { Status = Status(message.Ask.Metrics) });
                break;
            case IngressMessage.KindOneofCase.Look:
                var use = _ingress.Look();
                use.Number = message.Look;
                link.Send(new IngressMessage { Use = use });
                break;
            case IngressMessage.KindOneofCase.InnerClient when descriptors is [var connection]:
                _ingress.Adopt(connection, message.InnerClient);
                break;
            case IngressMessage.KindOneofCase.Drained:
                _ingress.Readiness.SetDrained(message.Drained);
                break;
            case IngressMessage.KindOneofCase.ShuttingDown:
                _ingress.Readiness.BeginShutdown();
                break;
            case IngressMessage.KindOneofCase.Retire:
                _retired.Cancel();
                break;
        }
    }

    private bool HasRoutes => _setup.Endpoints.Any(e => e.Http.Count > 0);

    private void Apply(IngressSetup setup) => _ingress.Update(setup.Endpoints, setup.Networks, setup.PublishedPorts, setup.UdpPublished);

    private IngressStatus Status(bool withMetrics = false)
    {
        var status = new IngressStatus { Applied = _setup.Number, Troubles = { _ingress.Troubles }, Http3Port = _ingress.Ports.Http3 };
        status.IsWatched = _ingress.Readiness.IsWatched;
        foreach (var (service, requests) in _records.Passed)
            status.Passed[service] = requests;
        status.Routes.AddRange(_records.Routes);
        status.Versions.AddRange(_ingress.Versions);
        if (!withMetrics)
            return status;
        using var text = new MemoryStream();
        _registry.CollectAndExportAsTextAsync(text).GetAwaiter().GetResult();
        status.Metrics = ByteString.CopyFrom(text.GetBuffer(), 0, (int)text.Length);
        return status;
    }

    private void SendStatus()
    {
        if (_agent is not { } agent || Status() is var status && status.Equals(_told))
            return;
        _told = status;
        agent.Send(new IngressMessage { Status = status });
    }

    private async Task<string?> AskAsync(string token, CancellationToken cancellation) => _agent is not { } agent ? null
        : await _challenges.AskAsync(token, () => agent.Send(new IngressMessage { Challenge = token }), cancellation);
}

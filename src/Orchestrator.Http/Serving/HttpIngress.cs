using System.Collections.Concurrent;
using System.Net;
using System.Net.Quic;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Authentication;
using System.Text;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using Orchestrator.Http.Contexts;
using Orchestrator.Http.Options;
using Orchestrator.Http.Proxy;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;

namespace Orchestrator.Http.Serving;

/// <summary>Serves the HTTP routes on this node. The ports 80 and 443 are open while there are routes.</summary>
public sealed class HttpIngress : IAsyncDisposable
{
    // The limit on open files also limits the number of clients, because each client may need a connection to a replica
    // too. .NET would end the process if it had no descriptor for a new thread. So OwnFiles descriptors remain free for
    // other uses.
    private const int OwnFiles = 200, FilesForEach = 4;

    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(2), s_idle = TimeSpan.FromSeconds(1);
    private static readonly RouteTable<HttpBackend> s_none = new([], [], address => new HttpBackend(address));

    // The next request of a connection that was just opened or used may be on its way, and closing would lose it.
    private static readonly TimeSpan IdleGrace = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<IPEndPoint, HttpBackend> _backends = [];
    private readonly Lock _updating = new();
    private readonly VersionRecords _versions = new VersionRecords();
    private readonly SemaphoreSlim _changed = new(0, 1);
    private readonly CancellationTokenSource _stop = new();
    private readonly CertificateStore _certificates;
    private readonly RouteSteps _steps;
    private readonly Sleepers _sleepers;
    private readonly Gaps _gaps;
    private readonly ILogger _logger;
    private readonly HttpPort _plain, _tls;
    private readonly Http3Port _http3;
    private readonly Timer _idle;
    private readonly Task _opening;
    private volatile byte[] _invitation = [];
    private volatile bool _isUdpPublished;
    private volatile IReadOnlyList<string> _shadowed = [];
    private volatile RouteTable<HttpBackend> _routes = s_none;

    /// <summary>
    /// Prepares to serve routes. Port numbers of 0 mean any free port. While a certificate is ordered,
    /// <paramref name="challenge"/> returns the answer to the ACME authority for a token. <paramref name="listen"/>
    /// makes the listening socket for a port; null opens it in the usual way. The certificates are disposed with this
    /// object.
    /// </summary>
    public HttpIngress(
        RequestRecords records, CertificateStore certificates, Func<string, CancellationToken, Task<string?>> challenge, ILoggerFactory loggers,
        int port = HttpRoutes.Port, int tlsPort = HttpRoutes.TlsPort, HttpSettings? settings = null,
            Func<int, Socket>? listen = null)
    {
        (_certificates, _logger) = (certificates, loggers.CreateLogger("http"));
        _steps = new RouteSteps(certificates.GetContentAsync);
        settings ??= new HttpSettings();
        listen ??= ListeningSocket.Open;
        var gateway = new Gateway(() => _routes, challenge, records, settings)
        {
            TlsPort = () => _tls!.Bound > 0 ? _tls.Bound : tlsPort, Invitation = () => _invitation,
            Readiness = Readiness,
        };
        var contexts = new ContextServer(gateway);
        var clientsMax = (int)Math.Clamp((FileDescriptors.ReadLimit() - OwnFiles) / FilesForEach, 1,
            settings.ConnectionsMax);
        _sleepers = new Sleepers(() => _routes, Math.Max(1, clientsMax / 2), service => Wanted(service));
        _gaps = new Gaps(_sleepers);
        var handshake = new TlsHandshake(ChooseAsync, records);
        _tls = new HttpPort(
            () => tlsPort, listen, clientsMax,
            (socket, clients) => new ClientServer(socket, gateway, clients, handshake));
        _http3 = new Http3Port(
            () => _tls.Bound, new TlsHandshakeCallbackOptions { OnConnection = ChooseAsync }, context =>
                contexts.AnswerAsync(context, isTls: true), settings, loggers);
        // This port never uses TLS. Requests to routes with TLS are redirected to the other port, even while that one
        // is closed.
        _plain = new HttpPort(
            () => port, listen, clientsMax,
            (socket, clients) => new ClientServer(socket, gateway, clients, null));
        _idle = Tick.Every(s_idle, CloseIdle);
        _opening = OpenAsync(_stop.Token);
    }

    public Readiness Readiness { get; } = new Readiness(TimeProvider.System);

    /// <summary>The problems with this node's routes, as sentences for users.</summary>
    public IReadOnlyList<string> Troubles => [.. new[] { _plain.Trouble, _tls.Trouble }.OfType<string>(), .. _routes.IsEmpty ? [] : _shadowed];

    /// <summary>The requests that replicas have got, by their service and version.</summary>
    public IEnumerable<RouteCounters> Versions => _versions.Counters;

    /// <summary>The numbers of the open ports; 0 for closed ones.</summary>
    public (int Plain, int Tls, int Http3) Ports => (_plain.Bound, _tls.Bound, _http3.Bound);

    /// <summary>Gets the id of a service with <c>x-orc-sleep</c> when a request begins to wait for it.</summary>
    public Action<string> Wanted { get; set; } = _ => { };

    /// <summary>Returns the services with <c>x-orc-sleep</c> that have had requests since the last call.</summary>
    public IngressUse Look() => _sleepers.Look();

    /// <summary>The number of requests that wait for the successor of a replica.</summary>
    internal int WaitingForSuccessors => _gaps.Waiting;

    /// <summary>Serves and closes a connection that the agent has accepted in a container of a preview.</summary>
    public void Adopt(SafeHandle connection, InnerClient client) =>
        (client.Tls ? _tls : _plain).Adopt(connection, client);

    /// <summary>True if this node serves HTTP routes on this port.</summary>
    public bool IsOpen(bool udp, int port) => udp ? port == _http3.Bound : port == _plain.Bound || port == _tls.Bound;

    /// <summary>
    /// Replaces all endpoints. An endpoint is a service with its routes and ready replicas. After this call, no new
    /// request is sent to a replica that is not among them.
    /// </summary>
    /// <param name="endpoints">All endpoints of the cluster.</param>
    /// <param name="networks">The ids of this machine's networks. Networks with access to the outside come
    /// first.</param>
    /// <param name="published">The TCP ports of this machine that the kernel forwards to one of its containers.</param>
    /// <param name="isUdpPublished">True if UDP port 443 is forwarded to a container of the cluster. HTTP/3 is not
    /// possible then.</param>
    public void Update(IReadOnlyCollection<ServiceEndpoint> endpoints, IReadOnlyList<string> networks, IEnumerable<int> published, bool isUdpPublished = false)
    {
        _isUdpPublished = isUdpPublished;
        _shadowed = [.. published.Where(p => p is HttpRoutes.Port or HttpRoutes.TlsPort).Distinct().Select(
            p =>
                $"HTTP routes do not work on port {p} of this machine, because a container publishes this port; "
                + "publish another one")];
        lock (_updating)
        {
            var next = new RouteTable<HttpBackend>(endpoints, networks, address => _backends.GetOrAdd(address, a => new HttpBackend(a)));
            _steps.Attach(next);
            _versions.Attach(endpoints, next);
            var sleepers = _sleepers.Attach(endpoints, next);
            var ended = _gaps.Attach(endpoints, next);
            var secrets = next.Destinations.SelectMany(d => d.Route.SecretVersions()).ToHashSet();
            // Requests run meanwhile, so the secrets of both tables must be there when the table is replaced.
            _certificates.Load(secrets);
            _routes = next;
            _certificates.RemoveOthers(secrets);
            var kept = next.Backends.ToHashSet();
            foreach (var (address, backend) in _backends)
                if (!kept.Contains(backend) && _backends.TryRemove(address, out _))
                    backend.Dispose();
            foreach (var sleeper in sleepers)
                sleeper.Announce();
            foreach (var gap in ended)
                gap.End();
            if (_changed.CurrentCount == 0)
                _changed.Release();
        }
    }

    /// <summary>
    /// Stops accepting connections, because a new process now serves the routes. Open requests can still end, and
    /// updates of the endpoints still apply to them.
    /// </summary>
    /// <param name="patience">Returns the longest time to wait for them. It may change while this method waits.</param>
    public async Task EndAsync(Func<TimeSpan> patience)
    {
        await _stop.CancelAsync();
        await _opening;
        await Task.WhenAll(
            _http3.SetAsync(false), _plain.CloseAsync(patience, IdleGrace), _tls.CloseAsync(patience, IdleGrace));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _opening;
        await Task.WhenAll(_plain.DisposeAsync().AsTask(), _tls.DisposeAsync().AsTask(),
            _http3.DisposeAsync().AsTask());
        await _idle.DisposeAsync();
        _routes = s_none;
        foreach (var backend in _backends.Values)
            backend.Dispose();
        _certificates.Dispose();
        _changed.Dispose();
        _stop.Dispose();
    }

    // Opens and closes ports in a separate task, because updates of the endpoints must not wait for a port.
    private async Task OpenAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                await _changed.WaitAsync(Troubles.Count > 0 || _http3.Trouble is not null ? s_pause : Timeout.InfiniteTimeSpan, stop);
                var before = (Troubles, Ports, _http3.Trouble);
                // Open the port with TLS first, because the port without TLS redirects clients to it.
                await _tls.SetAsync(_routes.HasTls);
                await _plain.SetAsync(!_routes.IsEmpty);
                // Check the support for QUIC last, because the check loads the QUIC library, which is needed only if
                // HTTP/3 is possible at all.
                await _http3.SetAsync(_tls.Bound > 0 && !_isUdpPublished && QuicListener.IsSupported);
                // Offer HTTP/3 to clients in the header Alt-Svc. Clients begin with TCP, and continue to use it if
                // HTTP/3 does not work.
                _invitation = _http3.Bound is > 0 and var bound ? Encoding.ASCII.GetBytes($"h3=\":{bound}\"") : [];
                LogChanges(before.Troubles, before.Ports, before.Trouble);
            }
        }
        catch (OperationCanceledException)
        {
            // The task was cancelled, because the ports will be closed.
        }
    }

    private void LogChanges(IReadOnlyList<string> troubles, (int Plain, int Tls, int Http3) ports, string? lack)
    {
        foreach (var trouble in Troubles.Except(troubles))
            _logger.LogError("{Trouble}; trying again until the port is free", trouble);
        // Do not log this as an error, because another program, such as a VPN, may use the UDP port permanently.
        if (_http3.Trouble is not null && _http3.Trouble != lack)
            _logger.LogInformation("{Trouble}", _http3.Trouble);
        if ((Ports.Plain, Ports.Tls) != (ports.Plain, ports.Tls))
            _logger.LogInformation(
                "HTTP routes are served on port {Port} (HTTP) and port {TlsPort} (HTTPS); 0 means that the port is "
                + "closed",
                Ports.Plain, Ports.Tls);
        if (Ports.Http3 != ports.Http3)
            _logger.LogInformation("HTTP/3 is served on UDP port {Port}; 0 means that the port is closed", Ports.Http3);
    }

    private void CloseIdle()
    {
        foreach (var backend in _backends.Values)
            backend.CloseIdle();
        // A load balancer for TCP moves no open connection, so its client must connect again.
        if (!Readiness.IsShuttingDown)
            return;
        _plain.EndConnections(IdleGrace);
        _tls.EndConnections(IdleGrace);
    }

    private async ValueTask<SslStreamCertificateContext?> ChooseAsync(string name, CancellationToken cancellation) =>
        _routes.CertificateFor(name) is { } version ? await _certificates.GetAsync(version, cancellation) : null;

    private async ValueTask<SslServerAuthenticationOptions> ChooseAsync(TlsHandshakeCallbackContext context)
    {
        var name = TlsHandshake.ToAscii(context.ClientHelloInfo.ServerName);
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = await ChooseAsync(name, context.CancellationToken)
                ?? throw new AuthenticationException($"no route for \"{name}\" has a certificate"),
        };
    }
}

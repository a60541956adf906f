using System.Net.Security;
using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.Execution;

namespace Orchestrator.Transport;

/// <summary>
/// A gRPC channel over mutual TLS to any server of the cluster. All calls go to the same server while it works. If the
/// connection fails or the server answers UNAVAILABLE, unary calls are repeated at the next server until
/// <see cref="Patience"/> is over. Streams are not repeated. Their caller must open them again, and call
/// <see cref="MoveOn"/> first if the server caused the failure.
/// </summary>
public sealed class ServerChannel : CallInvoker, IDisposable
{
    // gRPC compares deadlines with the time of day, so it could wait for hours if the clock is set back. So each call
    // is also cancelled by a timer, this long after its deadline.
    private static readonly TimeSpan s_afterDeadline = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_headStart = TimeSpan.FromSeconds(2), s_pause = TimeSpan.FromMilliseconds(100);

    private readonly Identity? _identity;
    private readonly TrustedAuthorities? _trusted;
    private readonly string? _token;
    private readonly ReleaseProbe? _probe;
    private readonly Lock _lock = new();
    private IReadOnlyList<string> _addresses;
    private int _next;
    private LaneChannels _channel;
    private long _sessionReads;
    private string? _issuer;
    private bool _mayConnectEarly;
    private Task<Stream>? _early;

    public ServerChannel(IReadOnlyList<string> addresses, Credentials credentials) : this(addresses, new Identity(credentials))
    {
    }

    public ServerChannel(IReadOnlyList<string> addresses, Identity identity)
    {
        ArgumentOutOfRangeException.ThrowIfZero(addresses.Count);
        // Servers learn each other's release from the format levels that they report.
        _probe = identity.Current.Role switch
        {
            Role.Admin => ReleaseProbe.ForUser(),
            Role.Agent => ReleaseProbe.ForAgent(),
            _ => null,
        };
        (_addresses, _identity, _issuer, _channel) = (addresses, identity, identity.Issuer, Open());
    }

    /// <summary>Makes a channel without a client certificate. Each call has the token, if there is one.</summary>
    public ServerChannel(IReadOnlyList<string> addresses, TrustedAuthorities trusted, string? token = null)
    {
        ArgumentOutOfRangeException.ThrowIfZero(addresses.Count);
        (_addresses, _trusted, _token) = (addresses, trusted, token);
        _probe = token is null ? null : ReleaseProbe.ForUser();
        _channel = Open();
    }

    /// <summary>
    /// The time for which a failed unary call is repeated. With zero, the caller gets the first failure.
    /// </summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Opens the connection to an address in another way than by TCP. It returns null for all other addresses.
    /// </summary>
    public Func<string, SslClientAuthenticationOptions, CancellationToken, Task<Stream>?>? Detour { get; set; }

    /// <summary>
    /// The addresses of the servers, beginning with the one in use. Setting them does not close the open connection.
    /// </summary>
    public IReadOnlyList<string> Addresses
    {
        get
        {
            lock (_lock)
                return [.. _addresses.Skip(_next), .. _addresses.Take(_next)];
        }
        set
        {
            lock (_lock)
            {
                var used = _addresses[_next];
                _addresses = value.Count > 0 ? value : _addresses;
                Use(used);
            }
        }
    }

    /// <summary>True if a server has said that its cluster is a drill.</summary>
    public bool IsDrill { get; private set; }

    /// <summary>The client's certificate, or null if the calls have none.</summary>
    public string? CertificatePem => _identity?.Current.CertificatePem;

    /// <summary>Set if a server has said that the token or the certificate ends soon.</summary>
    public ExpiryNotice? Expiry { get; private set; }

    /// <summary>A number that rises whenever bytes arrive on the connection of an agent's session.</summary>
    public long SessionReads => Volatile.Read(ref _sessionReads);

    /// <summary>
    /// Stops using the present server, so that the next call starts with the next address. Running streams are not
    /// affected.
    /// </summary>
    public void MoveOn() => MoveOnFrom(Current);

    /// <summary>Lets the first unary call begin its handshake while gRPC still prepares the call. In a new process,
    /// both take much of the time of a short command.</summary>
    public void ConnectEarly() => _mayConnectEarly = true;

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        BeginEarlyConnection();
        var call = new RetriedCall(this, UntypedMethods.Of(method), options, request);
        return new AsyncUnaryCall<TResponse>(
            CastAsync<TResponse>(call.RunAsync()), call.HeadersAsync(), () => call.Last!.GetStatus(), () =>
                call.Last!.GetTrailers(), call.Dispose);
    }

    public override TResponse BlockingUnaryCall<TRequest, TResponse>(Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request)
    {
        using var call = AsyncUnaryCall(method, host, options, request);
        return call.ResponseAsync.GetAwaiter().GetResult();
    }

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
        InvokerOf(Current, method, request).AsyncServerStreamingCall(method, host, options, request);

    public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options)
    {
        var call = InvokerOf(Current, method, null).AsyncClientStreamingCall(method, host, options);
        return new(
            new CallRequests<TRequest>(call.RequestStream), call.ResponseAsync, _ => call.ResponseHeadersAsync,
            _ => call.GetStatus(), _ => call.GetTrailers(), _ => call.Dispose(), call);
    }

    public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
        Method<TRequest, TResponse> method, string? host, CallOptions options)
    {
        var call = InvokerOf(Current, method, null).AsyncDuplexStreamingCall(method, host, options);
        return new(
            new CallRequests<TRequest>(call.RequestStream), call.ResponseStream, _ => call.ResponseHeadersAsync,
            _ => call.GetStatus(), _ => call.GetTrailers(), _ => call.Dispose(), call);
    }

    public void Dispose() => Current.Dispose();

    /// <summary>
    /// True if the server or the connection to it caused the failure, and not the request. Then the caller should try
    /// another server.
    /// </summary>
    public static bool IsServersFault(RpcException e) =>
        e.StatusCode == StatusCode.Unavailable || e.Status.DebugException is HttpRequestException or IOException;

    private static async Task<TResponse> CastAsync<TResponse>(Task<object> response) => (TResponse)await response;

    private CallInvoker InvokerOf(LaneChannels channels, IMethod method, object? request) =>
        channels.For(Lanes.Of(method, request, hasOtherServer: _addresses.Count > 1)).CreateCallInvoker();

    private LaneChannels Current
    {
        get
        {
            lock (_lock)
            {
                if (_identity?.Issuer is var issuer && issuer != _issuer)
                    (_issuer, _channel) = (issuer, Open());
                return _channel;
            }
        }
    }

    private void MoveOnFrom(LaneChannels from)
    {
        lock (_lock)
        {
            if (_channel != from)
                return;
            _next = (_next + 1) % _addresses.Count;
            _channel = Open();
        }
    }

    private LaneChannels Open() => new(lane => Open(lane, lane == Lane.Quick ? Pings.Quick : Pings.Patient));

    // The URL has the scheme http and no real host. The connect callback chooses a server and does the TLS handshake
    // itself, so that it can skip servers that fail.
    private GrpcChannel Open(Lane lane, Pings pings) => GrpcChannel.ForAddress("http://orchestrator", new()
    {
        DisposeHttpClient = true,
        MaxReceiveMessageSize = null,
        MaxSendMessageSize = null,
        HttpHandler = new ProtocolHandler(new SocketsHttpHandler
        {
            ConnectCallback = async (_, cancellation) => await ConnectAsync(lane, cancellation),
            UseProxy = false,
            EnableMultipleHttp2Connections = true,
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(30),
            // A connection keeps the certificate of its TLS handshake, and servers refuse calls once that certificate
            // has expired. So connections are replaced regularly.
            PooledConnectionLifetime = CertificateLife.OfConnection,
            KeepAlivePingDelay = pings.After,
            KeepAlivePingTimeout = pings.Limit,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
        }, _token)
        {
            OnDrill = () => IsDrill = true, OnExpiry = notice => Expiry = notice, Probe = _probe,
        },
    });

    private void BeginEarlyConnection()
    {
        lock (_lock)
            if (_mayConnectEarly)
                _early ??= Task.Run(() => ConnectAsync(CancellationToken.None));
    }

    private Task<Stream>? TakeEarlyConnection()
    {
        lock (_lock)
        {
            _mayConnectEarly = false;
            return Interlocked.Exchange(ref _early, null);
        }
    }

    private async Task<Stream> ConnectAsync(Lane lane, CancellationToken cancellation)
    {
        var stream = await (TakeEarlyConnection() ?? ConnectAsync(cancellation));
        return lane == Lane.Session
            ? new WatchedStream(stream, () => Interlocked.Increment(ref _sessionReads)) : stream;
    }

    private async Task<Stream> ConnectAsync(CancellationToken cancellation)
    {
        var detoured = new HashSet<string>(StringComparer.Ordinal);
        async Task<Stream> TryAsync(string address, CancellationToken over)
        {
            var options = _identity is null ? Tls.ToServer(_trusted!) : Tls.ToServer(_identity.Current);
            if (Detour?.Invoke(address, options, over) is not { } detour)
                return await Tls.ConnectAsync(address, options, over);
            detoured.Add(address);
            return await detour;
        }

        // A detour through ssh may ask for a password, so no other attempt begins beside it.
        var (used, stream) = await ServerRace.ConnectAsync(
            Addresses, TryAsync, address => detoured.Contains(address) ? Timeout.InfiniteTimeSpan : s_headStart,
            cancellation);
        Prefer(used);
        return stream;
    }

    private void Prefer(string address)
    {
        lock (_lock)
            Use(address);
    }

    private void Use(string address) => _next = Math.Max(0, _addresses.ToList().IndexOf(address));

    private sealed class RetriedCall(
        ServerChannel channel, Method<object, object> method, CallOptions options, object request) : IDisposable
    {
        private readonly TaskCompletionSource _answered = new();
        private readonly CancellationTokenSource _disposed = CancellationTokenSource.CreateLinkedTokenSource(options.CancellationToken);

        public AsyncUnaryCall<object>? Last { get; private set; }

        public async Task<object> RunAsync()
        {
            if (options.Deadline is not { } deadline || deadline == DateTime.MaxValue)
                return await RepeatAsync(_disposed.Token);
            var left = deadline.ToUniversalTime() - DateTime.UtcNow + s_afterDeadline;
            using var late = new TimeLimit(left > TimeSpan.Zero ? left : TimeSpan.Zero, _disposed.Token);
            try
            {
                return await RepeatAsync(late.Token);
            }
            catch (Exception e) when (late.IsExpired && IsCancelled(e))
            {
                throw new RpcException(new Status(StatusCode.DeadlineExceeded, "no answer in time", e));
            }
        }

        private static bool IsCancelled(Exception e) => e is RpcException { StatusCode: StatusCode.Cancelled } or OperationCanceledException;

        private async Task<object> RepeatAsync(CancellationToken cancellation)
        {
            var giveUp = Environment.TickCount64 + (long)channel.Patience.TotalMilliseconds;
            try
            {
                while (true)
                {
                    var used = channel.Current;
                    Last = channel.InvokerOf(used, method, request)
                        .AsyncUnaryCall(method, null, options.WithCancellationToken(cancellation), request);
                    try
                    {
                        return await Last.ResponseAsync;
                    }
                    catch (RpcException e) when (IsServersFault(e) && Environment.TickCount64 < giveUp)
                    {
                        channel.MoveOnFrom(used);
                    }
                    await Task.Delay(s_pause, cancellation);
                }
            }
            finally
            {
                _answered.TrySetResult();
            }
        }

        public async Task<Metadata> HeadersAsync()
        {
            await _answered.Task;
            return await Last!.ResponseHeadersAsync;
        }

        public void Dispose()
        {
            _disposed.Cancel();
            Last?.Dispose();
        }
    }
}

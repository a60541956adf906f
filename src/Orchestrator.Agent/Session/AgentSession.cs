using System.Collections.Concurrent;
using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Agent.Replicas;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Agent.Session;

/// <summary>A session with a server, which is a gRPC stream. It registers the node, sends heartbeats and reports, and
/// passes on the server's assignments. It ends when the connection breaks or one side fails.</summary>
internal sealed class AgentSession(
    Dispatcher.DispatcherClient client, Register register, ISessionNode node,
    Func<IReadOnlyList<FoundReplica>> replicas, ObservedReports reports,
    ChannelWriter<Assignments> assignments, NodeLease lease, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan s_registering = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_batching = TimeSpan.FromMilliseconds(5);

    // The agent ends the session if no byte has come for this number of heartbeat periods. That harms no replica and no
    // stream, and a new connection works sooner after a dropout than the old one.
    private const int SilentPeriodsMax = 3;

    private const int MeasuringMs = 10_000;

    private readonly ConcurrentQueue<PeerTrial> _tried = new();
    private long _heardMs = time.NowMs();
    private long _measuredMs = time.NowMs() - MeasuringMs;
    private volatile bool _isMeasuring;
    private GuestReport _guests = new();
    private Ping? _ping;
    private MachineReport _machine = new();
    private StandbyReport _standbys = new();
    private SleepReport _sleep = new SleepReport();
    private bool _hasToldImages;

    /// <summary>True once a server has accepted the node.</summary>
    public bool IsRegistered { get; private set; }

    /// <returns>A task that runs until the session ends, and then always throws.</returns>
    /// <exception cref="RpcException">The stream broke.</exception>
    /// <exception cref="IOException">The server stopped answering or ended the stream.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var call = client.Session(cancellationToken: ending.Token);
        try
        {
            var period = await RegisterAsync(call, ending.Token);
            Task[] loops = [ReadAsync(call, ending.Token), WriteAsync(call, period, ending.Token), ListenAsync(period, ending.Token)];
            await await Task.WhenAny(loops);
        }
        finally
        {
            ending.Cancel();
        }
    }

    private async Task<TimeSpan> RegisterAsync(AsyncDuplexStreamingCall<AgentMessage, ServerMessage> call, CancellationToken cancellationToken)
    {
        await call.RequestStream.WriteAsync(new AgentMessage { Register = register }, cancellationToken)
            .WaitAsync(s_registering, time, cancellationToken);
        await AwaitAnswerAsync(call, cancellationToken);
        if (call.ResponseStream.Current.TellHoldings is not null)
        {
            foreach (var part in HoldingsAnswer.InParts(node.Holdings(), replicas()))
                await call.RequestStream.WriteAsync(new AgentMessage { Holdings = part }, cancellationToken);
            await AwaitAnswerAsync(call, cancellationToken);
        }
        if (call.ResponseStream.Current.Registered is not { } registered)
            throw new IOException("the server's first message was not a registration");
        lease.Pauses.Hear(registered.ClusterMs);
        lease.NoteRegistration();
        IsRegistered = true;
        node.Accept(registered);
        logger.LogInformation(
            "connected to the cluster, which has {Count} servers; this is node number {Number}",
            registered.ServerAddresses.Count,
            registered.NodeNumber);
        return TimeSpan.FromMilliseconds(registered.HeartbeatPeriodMs > 0 ? registered.HeartbeatPeriodMs : 1000);
    }

    private async Task AwaitAnswerAsync(
        AsyncDuplexStreamingCall<AgentMessage, ServerMessage> call, CancellationToken cancellationToken)
    {
        if (!await call.ResponseStream.MoveNext(cancellationToken).WaitAsync(s_registering, time, cancellationToken))
            throw new IOException("the server closed the connection before it accepted this node");
    }

    private async Task ReadAsync(AsyncDuplexStreamingCall<AgentMessage, ServerMessage> call, CancellationToken cancellationToken)
    {
        while (await call.ResponseStream.MoveNext(cancellationToken))
        {
            Volatile.Write(ref _heardMs, time.NowMs());
            var message = call.ResponseStream.Current;
            if (message.Assignments is not null)
            {
                await assignments.WriteAsync(message.Assignments, cancellationToken);
                lease.Receive();
            }
            else if (message.HeartbeatAck is { } acknowledged)
                Hear(acknowledged);
            else if (message.OpenStream is not null)
                node.Serve(message.OpenStream);
            else if (message.Servers is { } servers)
                node.Remember(servers.Addresses);
            else if (message.Standbys is { } orders)
                node.Apply(orders);
            else if (message.Data is { } data)
                node.Apply(data);
            else if (message.Ping is { } ping)
                Answer(ping);
            else if (message.TryPeer is { } trial)
                TryAsync(trial, cancellationToken).Detach();
            else if (message.Ignored is { } ignored)
                logger.LogWarning(
                    "the servers do not accept parts of what this node reports: {Reasons}",
                    string.Join("; ", ignored.Reasons));
        }
        throw new IOException("the server ended the session");
    }

    private void Hear(HeartbeatAck acknowledged)
    {
        lease.Pauses.Hear(acknowledged.ClusterMs);
        lease.Confirm(acknowledged.ConfirmedSentMs, canCommit: !acknowledged.CannotCommit);
        _isMeasuring = acknowledged.Measure;
        node.FollowDrain(acknowledged.Drained);
        if (node.FollowAuthority(acknowledged.AuthorityStep) != (register.Description?.AuthorityStep ?? 0))
            throw new IOException("this node has followed the rotation of the CA, and connects again");
        if (node.TunnelKey != (register.Description?.WireguardKey ?? ""))
            throw new IOException("this node has a new WireGuard key, and connects again");
        if (node.Isolations?.SequenceEqual(register.Description?.Isolations ?? []) == false)
            throw new IOException("this node has finished a trial of isolation, and connects again");
    }

    private void Answer(Ping ping)
    {
        _ping = ping;
        reports.Nudge();
    }

    // The trial can only fail by the end of the session, and then nobody needs its result.
    private async Task TryAsync(PeerTrial trial, CancellationToken cancellationToken)
    {
        _tried.Enqueue(new PeerTrial(trial) { Reached = await node.ReachesAsync(trial.Address, cancellationToken) });
        reports.Nudge();
    }

    private static bool HasNews(ObservedReport report) =>
        report.Replicas.Count + report.Pulled.Count + report.Kept.Count > 0 || report.EndpointsRevision > 0;

    private async Task WriteAsync(AsyncDuplexStreamingCall<AgentMessage, ServerMessage> call, TimeSpan period, CancellationToken cancellationToken)
    {
        var nextBeat = time.NowMs();
        while (true)
        {
            var wait = TimeSpan.FromMilliseconds(Math.Max(0, nextBeat - time.NowMs()));
            var hasReport = await reports.WaitAsync(wait, time, cancellationToken);
            if (hasReport)
            {
                if (Interlocked.Exchange(ref _ping, null) is { } pong)
                    await call.RequestStream.WriteAsync(new AgentMessage { Pong = pong }, cancellationToken);
                while (_tried.TryDequeue(out var tried))
                    await call.RequestStream.WriteAsync(new AgentMessage { Tried = tried }, cancellationToken);
                await TellSleepAsync(call, cancellationToken);
                await Task.Delay(s_batching, time, cancellationToken);
                if (reports.Take() is var report && HasNews(report))
                    await call.RequestStream.WriteAsync(new AgentMessage { Observed = report }, cancellationToken);
                // Report a new container of `orc run` at once. Until then, the servers would let a user remove the
                // network that the container has joined.
                await TellGuestsAsync(call, cancellationToken);
                await TellImagesAsync(call, cancellationToken);
            }
            await TellSleepAsync(call, cancellationToken);
            if (node.Standbys() is var standbys && !standbys.Equals(_standbys))
                await call.RequestStream.WriteAsync(new() { Standbys = _standbys = standbys }, cancellationToken);
            // A timer can end just before its time, which is not worth another wait.
            if (hasReport && time.NowMs() < nextBeat)
                continue;
            var beat = new Heartbeat { SentMs = time.NowMs(), Troubles = { node.Troubles } };
            await call.RequestStream.WriteAsync(new AgentMessage { Heartbeat = beat }, cancellationToken);
            nextBeat = time.NowMs() + (long)Tick.Until(period, time).TotalMilliseconds;
            await TellGuestsAsync(call, cancellationToken);
            await TellImagesAsync(call, cancellationToken);
            if (node.Machine() is var now && !now.Equals(_machine))
                await call.RequestStream.WriteAsync(new AgentMessage { Machine = _machine = now }, cancellationToken);
            if (!_isMeasuring || time.NowMs() - _measuredMs < MeasuringMs)
                continue;
            _measuredMs = time.NowMs();
            if (node.Measure() is { } usage && usage.Replicas.Count + usage.Routes.Count > 0)
                await call.RequestStream.WriteAsync(new AgentMessage { Usage = usage }, cancellationToken);
        }
    }

    private async Task TellGuestsAsync(AsyncDuplexStreamingCall<AgentMessage, ServerMessage> call, CancellationToken cancellationToken)
    {
        if (node.Guests() is var now && (now.FullNetworks.Count > 0 || !now.Equals(_guests)))
            await call.RequestStream.WriteAsync(new AgentMessage { Guests = _guests = now }, cancellationToken);
    }

    private async Task TellSleepAsync(
        AsyncDuplexStreamingCall<AgentMessage, ServerMessage> call, CancellationToken cancellationToken)
    {
        if (node.Sleep() is var now && !now.Equals(_sleep))
            await call.RequestStream.WriteAsync(new AgentMessage { Sleep = _sleep = now }, cancellationToken);
    }

    // Reports new images at once, because the user who made an image may use it in `orc apply` next.
    private async Task TellImagesAsync(
        AsyncDuplexStreamingCall<AgentMessage, ServerMessage> call, CancellationToken cancellationToken)
    {
        if (node.Images(isFirst: !_hasToldImages) is not { } images)
            return;
        await call.RequestStream.WriteAsync(new AgentMessage { Images = images }, cancellationToken);
        _hasToldImages = true;
    }

    private async Task ListenAsync(TimeSpan period, CancellationToken cancellationToken)
    {
        var readMs = time.NowMs();
        while (true)
        {
            var (reads, beforeMs) = (node.SessionReads, time.NowMs());
            await Tick.NextAsync(period, time, cancellationToken);
            // A long message on a slow link delays the answers to heartbeats, but its bytes show that the server lives.
            if (node.SessionReads != reads)
                readMs = beforeMs;
            var silent = TimeSpan.FromMilliseconds(time.NowMs() - Math.Max(readMs, Volatile.Read(ref _heardMs)));
            if (silent > period * SilentPeriodsMax)
                throw new IOException($"the server was silent for {silent.TotalSeconds:F1} s");
        }
    }
}

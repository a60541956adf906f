using Grpc.Core;
using Orchestrator.Control.Backups;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Nodes;
using Orchestrator.Control.Routes;
using Orchestrator.Control.Sources;
using Orchestrator.Control.Stacks;
using Orchestrator.Control.Store;
using Orchestrator.Control.Updates;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.Reporting;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;
using Orchestrator.Transport;

namespace Orchestrator.Control.Doctor;

/// <summary>
/// Implements <c>orc doctor</c> on the leader. It asks all machines at the same time about themselves and each other,
/// and looks for problems in the answers.
/// </summary>
internal sealed class Examination(ReplicatedStore store, Leader leader, ServerLook own, Identity identity)
{
    private const int EthernetMtu = 1500;

    public required Func<IEnumerable<Finding>> FindMonitored { private get; init; }

    /// <summary>Returns what a round of the alerts would find now.</summary>
    public required Func<LeaderWork, IEnumerable<Finding>> FindPresent { private get; init; }

    /// <summary>Returns the findings for which no machine must be asked.</summary>
    public static IEnumerable<Finding> FindKnown(ClusterState state, LeaderWork work) =>
    [
        .. work.Sessions.Claims.Refused.Select(c => c.ToFinding()),
        .. StateChecks.Of(state, NowMs, secret => work.Key()?.Open(secret)),
        .. work.Get<SourceWork>().AddFindings(state, WorkloadChecks.Of(state, NowMs), NowMs),
        .. Troubles(state, work), .. work.Get<UpdateLoop>().Findings(state),
        .. work.Get<ReleaseRollbacks>().Findings,
        .. StandbyHealth.Findings(state, work.Sessions.Standbys()),
        .. work.Get<CertificateOrders>().List(state).SelectMany(c => c.Findings(DateTimeOffset.UtcNow)),
    ];

    public void Bind(MethodBinder api) =>
        api.Unary<ExamineRequest, ExamineResponse>(
            "Api/Examine", (request, _, stop) => request.Quick ? RecallAsync(stop) : AnswerAsync(request, stop));

    private async Task<ExamineResponse> AnswerAsync(ExamineRequest request, CancellationToken cancellation)
    {
        var response = await RunAsync(cancellation);
        if (!request.Strict)
            Reminders.MoveToQuestions(response, store.State, NowMs);
        return response;
    }

    private async Task<ExamineResponse> RecallAsync(CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        await store.ReadBarrierAsync(cancellation);
        var state = store.State;
        return new ExamineResponse
        {
            Findings = { FindPresent(work) },
            Questions = { DataReminders.Of(state) },
            Backups = { DataBackups.Of(state) },
            Proofs = { Proofs.Of(state) },
            Survival = work.Get<ForecastLoop>().Newest,
        };
    }

    public async Task<ExamineResponse> RunAsync(CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        await store.ReadBarrierAsync(cancellation);
        var (state, run) = (store.State, Guid.NewGuid().ToString("N"));
        using var limit = new TimeLimit(NodeTimeouts.Examination.Wait, cancellation, work.Lost);
        var places = PlaceTrials.Of(state, work.Key()).ToList();
        var servers = Task.WhenAll(state.Cluster!.Servers.OrderBy(s => s.Hostname, StringComparer.Ordinal)
            .Select(s => ExamineAsync(state.Cluster, s, places, limit.Token)));
        var backups = BackupLook.FindingsAsync(state, work.Key(), limit.Token);
        var nodes = await Task.WhenAll(
            from node in state.Nodes.Values.OrderBy(n => n.Hostname, StringComparer.Ordinal)
            select ExamineAsync(work, node, Questions(run, state, node, work.Sessions.Images), limit.Token));
        cancellation.ThrowIfCancellationRequested();
        var examined = nodes.Where(n => n.Facts is not null).Select(n => n.Hostname).Concat((await servers).Where(s => s.Facts is not null).Select(s => s.Member.Hostname));
        return new ExamineResponse
        {
            Findings =
            {
                ClusterChecks.Of(nodes, await servers), FindKnown(state, work), await backups, FindMonitored(),
                BackupChecks.OfServers(state.Cluster, await servers),
                (await servers).SelectMany(each => LoopFindings.Of(each.Member.Hostname, each.Facts?.Troubles ?? [])),
            },
            Questions = { DataReminders.Of(state), RebootChecks.Of(nodes, await servers) },
            Backups = { DataBackups.Of(state) },
            Proofs = { Proofs.Of(state) },
            Examined = { examined.Distinct().Order(StringComparer.Ordinal) },
        };
    }

    // Agents report these with each heartbeat. A machine that has other findings may repeat one of them here.
    private static IEnumerable<Finding> Troubles(ClusterState state, LeaderWork work) =>
        from trouble in work.Sessions.Troubles
        select new Finding
        {
            Machine = state.Nodes.GetValueOrDefault(trouble.NodeId)?.Hostname ?? trouble.NodeId, Subject = "node",
            Problem = trouble.Message, Remedy = "the log of the agent on this machine tells more",
            // The first words name the port, the volume or the loop, and later ones may change.
            Part = trouble.Message.StartsWith("loop ", StringComparison.Ordinal) ? LoopFindings.PartOf(trouble.Message)
                : string.Join(' ', trouble.Message.Split(' ').Take(2)),
        };

    private static long NowMs => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    private static NodeExamination Questions(string run, ClusterState state, Node node, SharedImages images) => new()
    {
        Run = run,
        Peers =
        {
            from other in state.Nodes.Values
            where other.Id != node.Id && other.Status == NodeStatus.NodeReady
            let peer = ClusterView.PeerOf(state, other)
            let address = state.AllInTunnel() ? WorkerPaths.TunnelAddress(other) : peer.Address
            select new ExaminedPeer { NodeId = other.Id, Address = address, Port = peer.DataPort },
        },
        ServerAddresses = { state.Cluster!.Servers.Select(s => s.ApiAddress).Concat(images.AddressesAfter(node.Id)) },
        WholeBytes = state.Nodes.Values.Select(n => n.Description.DataMtu).Where(m => m > 0)
            .DefaultIfEmpty(EthernetMtu).Min() - (state.AllInTunnel() ? WorkerPaths.TunnelOverhead : 0),
    };

    private async Task<ExaminedNode> ExamineAsync(
        LeaderWork work, Node node, NodeExamination questions, CancellationToken cancellation)
    {
        NodeFacts? facts = null;
        ClockReading? clock = null;
        try
        {
            var asked = NowMs;
            var question = new OpenStream { Examination = questions };
            using var stream = await work.Streams.OpenAsync(node.Id, question, cancellation);
            await foreach (var answer in stream.ReadAsync(cancellation))
            {
                if (answer.Facts is not { } said)
                    continue;
                clock ??= ClockReading.Of(asked, NowMs, said.ClockMs);
                facts = said.Machine is null ? null : FactsCheck.Check(said);
            }
        }
        catch (Exception e) when (e is AgentUnreachableException or RpcException or IOException or InvalidOperationException or OperationCanceledException)
        {
            // A machine that does not answer is reported as a problem, so the examination continues without its facts.
        }
        var (state, peer) = (store.State, ClusterView.PeerOf(store.State, node));
        return new ExaminedNode(node.Id, node.Hostname, peer.Address, facts, clock)
        {
            DataPort = peer.DataPort, ImageAddress = work.Sessions.Images.AddressOf(node.Id) ?? "",
            OwnAddresses = [.. node.Description.OwnAddresses], Description = node.Description,
            IsInTunnel = state.AllInTunnel(),
            IsRelay = state.AllInTunnel() && WorkerPaths.UsualRelay(state)?.Id == node.Id,
            IsLockedOut = RotationRules.IsLockedOut(state.Cluster!, node),
        };
    }

    private async Task<ExaminedServer> ExamineAsync(
        Cluster cluster, ServerMember server, List<PlaceTrial> places, CancellationToken cancellation)
    {
        var request = new ExamineServerRequest { Addresses = { cluster.Servers.Where(s => s.Id != server.Id).SelectMany(s => new[] { s.ApiAddress, s.RaftAddress }) } };
        if (server.Id == identity.Current.Id)
            return new ExaminedServer(server, await own.LookAsync(request, cancellation), null);
        request.Places.Add(places);
        try
        {
            using var channel = new ServerChannel([server.ApiAddress], identity) { Patience = TimeSpan.Zero };
            var asked = NowMs;
            var facts = await new Model.Membership.MembershipClient(channel).ExamineServerAsync(request, cancellationToken: cancellation);
            return new ExaminedServer(server, facts, ClockReading.Of(asked, NowMs - facts.TookMs, facts.ClockMs));
        }
        catch (RpcException)
        {
            return new ExaminedServer(server, null, null);
        }
    }
}

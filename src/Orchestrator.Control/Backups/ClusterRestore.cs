using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Relaying;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Restoring;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Backups;

/// <summary>Implements <c>orc cluster restore</c>, which brings back all data that the cluster has lost.</summary>
internal sealed class ClusterRestore(ServerParts parts, StoredVolumeBackups stored)
{
    private const long ClockSkewMs = 60_000;

    private ClusterState State => parts.Store.State;

    public async Task RunAsync(
        RestoreClusterRequest request, IServerStreamWriter<RestoreStep> responses, Caller caller,
        CancellationToken cancellation)
    {
        var work = await parts.Leader.CurrentAsync(cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        await parts.Store.ReadBarrierAsync(stop.Token);
        Check(request);
        var secrets = ReadSecrets();
        using var search = stored.Search(stop.Token);
        var backups = new PlannedBackups(RestorePlan.Of(State, request, parts.Proposals.NowMs), search);
        var plan = await backups.CompleteAsync(stop.Token);
        var described = Describe(plan, search);
        if (caller.DryRun is { } dryRun)
        {
            dryRun.MergeFrom(described);
            return;
        }
        if (request.ShowsPlan)
            await responses.WriteAsync(new RestoreStep { Plan = PreviewOf(described) }, stop.Token);
        if (!request.Confirmed && ListConsequences(request) is [_, ..] consequences)
        {
            await responses.WriteAsync(new RestoreStep { Consequences = { consequences } }, stop.Token);
            return;
        }
        var changes = new VolumeProposals(parts.Proposals, work, caller.Actor);
        await GiveUpAsync(changes, request.Stack);
        var run = new RestoreRun(work, changes, plan, responses);
        run.Result.Problems.Add(described.Problems);
        run.Result.Warnings.Add(described.Warnings);
        var blobs = new NodeBlobs(new NodeRelay(parts.Store, parts.Leader));
        using (var content = new ContentRestore(State.Cluster!, secrets, blobs))
            await run.RestoreContentAsync(content, stop.Token);
        await run.RestoreVolumesAsync(backups, stop.Token);
        if (request.Stack.Length == 0)
            await run.NameUnusedAsync(secrets, stop.Token);
        await run.StartStacksAsync();
        if (State.Cluster is { IsDrill: false, Backups.Plan: { } schedule })
            run.Result.Warnings.Add(PlaceCheck.FindReadOnly(schedule.Place));
        await responses.WriteAsync(new RestoreStep { Result = run.Result }, stop.Token);
    }

    private void Check(RestoreClusterRequest request)
    {
        if (request is { Replaces: true, Stack: "" })
            throw Refusals.Invalid("--replace needs the name of a stack");
        if (request is { AtMs: not 0, Stack: "" })
            throw Refusals.Invalid("--at needs the name of a stack");
        if (request.AtMs < 0 || request.AtMs > parts.Proposals.NowMs + ClockSkewMs)
            throw Refusals.Invalid("--at must be in the past; a time without a zone is in UTC, and 0s is now");
        if (request.Stack.Length > 0 && !State.Stacks.ContainsKey(request.Stack))
            throw Refusals.NotFound($"there is no stack '{request.Stack}'; {AdviseRemoved(request.Stack)}");
        if (State.Nodes.Values.Except(LostMachines.Of(State)).All(node => node.Status != NodeStatus.NodeReady))
            throw Refusals.Precondition("no node is ready for the data; add the machines with `orc node add` first");
    }

    private BackupSecrets ReadSecrets()
    {
        try
        {
            return BackupSecrets.Of(State, parts.Key());
        }
        catch (InvalidDataException e)
        {
            throw Refusals.Precondition(e.Message);
        }
    }

    private List<string> ListConsequences(RestoreClusterRequest request) =>
    [
        .. LostMachines.Of(State).Select(
            node => $"the former machine {node.Hostname} is removed, and backups take the place of its data"),
        .. request.Replaces ? [] : new LostData(State, request.Stack).DescribeFound(),
        .. new LostData(State, request.Stack).LeftOut.Select(
            data => $"volume {data.Name} begins empty, because x-orc-backup has left it out"),
    ];

    private string AdviseRemoved(string stack) => new BackupHistories(State).LastMsOf(stack) is > 0 and var atMs
        ? "to get it back from its backups, run `orc apply` with its compose file, and then "
            + $"`{BackupHistories.Advise(stack, atMs)}`"
        : "`orc stack ls` lists them";

    private static DryRunResult Describe(RestorePlan plan, BackupSearch search)
    {
        if (plan is { Request: { AtMs: > 0, Replaces: true } request, Volumes: [] })
            throw Refusals.NotFound(
                $"stack {request.Stack} has no volume with a backup from {RestorePlanText.TimeOf(request.AtMs)} or "
                + "before; `orc volume backup ls` lists the schedules");
        var described = new RestorePlanText(plan).Describe();
        described.Warnings.Add(search.Warnings.Distinct());
        return described;
    }

    // The consequences name the removals.
    private static RestorePreview PreviewOf(DryRunResult described) => new RestorePreview
    {
        Steps =
        {
            described.Steps.Where(step => step.Action is not ("remove" or "discard"))
                .Select(step => $"{step.Action} {step.Kind} {step.Name} {step.Detail}".TrimEnd()),
        },
        Warnings = { described.Warnings },
    };

    private async Task GiveUpAsync(VolumeProposals changes, string stack)
    {
        foreach (var node in LostMachines.Of(State))
            await changes.ProposeAsync(LostMachines.Remove(State, node));
        if (new LostData(State, stack).GiveUp() is [_, ..] operations)
            await changes.ProposeAsync(operations);
    }
}

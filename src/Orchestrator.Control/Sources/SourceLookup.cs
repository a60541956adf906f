using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Sources;

/// <summary>Finds a source for a caller, and checks the caller's right. A source spans stacks, so the table of methods
/// cannot do that.</summary>
internal sealed class SourceLookup(ServerParts parts)
{
    public ClusterState State => parts.Store.State;

    public long NowMs => parts.Proposals.NowMs;

    public SourceAccess AccessTo(GitSource source, Caller caller) =>
        new SourceAccess(source, SourceOwner.Of(State, source, NowMs), caller.Rights, caller.Login);

    /// <summary>A source that the caller cannot see is reported as missing, so that nobody can probe for names.
    /// </summary>
    public async Task<GitSource> FindAsync(string name, Caller caller, CancellationToken stop)
    {
        await parts.Store.ReadBarrierAsync(stop);
        if (State.Sources.GetValueOrDefault(name) is not { } source || !AccessTo(source, caller).Sees)
            throw Refusals.NotFound($"there is no source '{GitRuns.Clean(name, 100)}'; `orc git ls` lists them");
        if (!SourceLayout.IsPattern(source.Settings))
            caller.Actor.Call?.Stack = source.Settings.Stack;
        return source;
    }

    public async Task<GitSource> FindAsync(string name, Caller caller, Right right, CancellationToken stop)
    {
        var source = await FindAsync(name, caller, stop);
        return AccessTo(source, caller).Has(right) ? source : throw caller.Lacks(right, $" on all stacks of {name}");
    }

    public async Task<GitSource> FindManagedAsync(string name, Caller caller, CancellationToken stop)
    {
        var source = await FindAsync(name, caller, stop);
        if (AccessTo(source, caller).Manages)
            return source;
        throw Refusals.Denied(
            $"permission denied: only {AccountRecords.NameOf(source.Owner)} and the cluster's owner may change the "
            + $"settings and keys of source {name}, and they need the role deployer on all its stacks"
            + (MayTakeOver(source, caller) ? $"; first run `orc git set {name} --take-over`" : ""));
    }

    public async Task<GitSource> FindForTakeOverAsync(string name, Caller caller, CancellationToken stop) =>
        await FindAsync(name, caller, stop) is var source && MayTakeOver(source, caller) ? source
            : await FindManagedAsync(name, caller, stop);

    public async Task<SourceWork> FindMemoryAsync(CancellationToken stop) =>
        (await parts.Leader.CurrentAsync(stop)).Get<SourceWork>();

    public SourceStatus Describe(GitSource source, Caller caller, SourceWork memory)
    {
        var state = State;
        source = state.Sources.GetValueOrDefault(source.Name) is { } now && now.Id == source.Id ? now : source;
        var status = AccessTo(source, caller).Show(memory.DriftsOf(state, source),
            memory.FindingsOf(state, source, null));
        var variables = SourceVariables.FollowRenames(state, source, status.Source.Variables);
        status.Source.Variables.Clear();
        status.Source.Variables.Add(variables);
        status.Needs.Add(RunNeeds.FindOpen(state, source).Where(need => caller.Rights.SeesValues(need.Stack)));
        status.HasDueRuns = RunRepeats.FindDue(state, source, NowMs).Any();
        status.PolledMs = memory.SignalOf(source.Id).PolledMs;
        return status;
    }

    private bool MayTakeOver(GitSource source, Caller caller) =>
        AccessTo(source, caller).MayTakeOver(Orphans.Of(State, source, NowMs).IsOrphan);

    public Task CommitAsync(string source, ChangeSource change, Caller caller, CancellationToken stop)
    {
        change.Source = source;
        return parts.Proposals.CommitAsync(caller.Actor, stop, new Operation { ChangeSource = change });
    }
}

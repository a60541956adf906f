using Google.Protobuf.Collections;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Ends the name of a removed stack. The leader removes its volumes afterwards.</summary>
public static class NameEnd
{
    /// <summary>Returns why the name cannot end now, or null.</summary>
    public static string? FindObstacle(ClusterState state, string name) =>
        new StackBelongings(state, name).All.Select(each => Explain(state, name, each)).OfType<string>()
            .Select(reason => $"the name {name} cannot end yet: {reason}").FirstOrDefault();

    internal static Refusal? Apply(Draft draft, ClusterState before, string name)
    {
        if (draft.Level < FormatLevel.Sixth || draft.Cluster?.Clone() is not { } cluster)
            return Refuse.Conflict(LevelErrors.TooEarly("orc stack end"));
        if (draft.Stack(name) is not null)
            return Refuse.Conflict($"stack {name} was applied meanwhile");
        var own = new StackBelongings(before, name);
        WithdrawRoles(draft, own);
        WithdrawPermits(draft, own, name);
        foreach (var secret in own.Secrets)
            LastingSecrets.Release(draft, secret);
        draft.Alerts = new AlertBook
        {
            Alerts = { draft.Alerts.Alerts.Where(alert => !own.IsOwn(alert.Finding.Stack)) },
            Channels = { draft.Alerts.Channels.Where(channel => !own.IsOwn(channel.Stack)) },
            Silences = { draft.Alerts.Silences.Where(silence => !own.IsOwn(silence.Stack)) },
        };
        foreach (var schedule in own.Schedules)
            cluster.VolumeSchedules.Remove(schedule);
        var ended = cluster.EndedNames.Where(each => each.Stack != name)
            .Append(new EndedName { Stack = name, EndedMs = draft.NowMs }).TakeLast(EndedNames.MaxKept).ToList();
        cluster.EndedNames.Clear();
        cluster.EndedNames.Add(ended);
        draft.Put(cluster);
        return null;
    }

    private static string? Explain(ClusterState state, string name, Belonging belonging) => belonging.Kind switch
    {
        BelongingKind.Stack => $"a stack has it; run `orc stack rm --wait {name}`",
        BelongingKind.Preview => $"preview {belonging.Name} is still being removed",
        BelongingKind.Network => $"other stacks use its network {belonging.Name}",
        BelongingKind.Source =>
            $"the Git source {belonging.Name} deploys it or has variables for it; see `orc git show {belonging.Name}`",
        // A stack gets the permit for such a path by its name alone.
        BelongingKind.Volume when DataPaths.IsPath(belonging.Name) && DataPaths.IsChosenByCluster(belonging.Name) =>
            $"the next stack would get the files in {belonging.Name}; move them away on "
            + $"{DescribeNodes(state, belonging.Name)}, and run `orc volume rm {belonging.Name}`",
        _ => null,
    };

    private static string DescribeNodes(ClusterState state, string path) => string.Join(
        ", ",
        from copy in state.Volumes[path].Copies
        select state.Nodes.GetValueOrDefault(copy.NodeId)?.Hostname ?? copy.RemovedNode);

    private static void WithdrawRoles(Draft draft, StackBelongings own)
    {
        var (users, groups, logins) = (draft.Accounts.Users, draft.Accounts.Groups, draft.Accounts.Logins);
        foreach (var user in users.Values.Where(user => user.Grants.Any(own.IsOwn)).Select(user => user.Clone()))
        {
            Withdraw(user.Grants, own);
            users = users.SetItem(user.Name, user);
        }
        foreach (var group in groups.Values.Where(group => group.Grants.Any(own.IsOwn)).Select(group => group.Clone()))
            groups = Withdraw(group.Grants, own) ? groups.SetItem(group.Name, group) : groups.Remove(group.Name);
        // A token goes on for its other stacks, because their pipelines would fail without it.
        foreach (var token in own.Tokens.Select(token => token.Clone()))
            logins = Withdraw(token.Grants, own) ? logins.SetItem(token.Id, token) : logins.Remove(token.Id);
        draft.Accounts = draft.Accounts with { Users = users, Groups = groups, Logins = logins };
    }

    /// <returns>True if other roles remain.</returns>
    private static bool Withdraw(RepeatedField<Grant> grants, StackBelongings own)
    {
        foreach (var grant in grants.Where(own.IsOwn).ToList())
            grants.Remove(grant);
        return grants.Count > 0;
    }

    private static void WithdrawPermits(Draft draft, StackBelongings own, string name)
    {
        draft.Accounts = draft.Accounts with { Policies = draft.Accounts.Policies.Remove(name) };
        foreach (var guest in own.Guests)
            PolicyChanges.Update(
                draft, new UpdatePolicyRequest { Stack = guest.Stack, Deny = { guest.Permits.Where(own.LeadsHere) } });
    }
}

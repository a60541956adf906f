using Orchestrator.Model.Secrets;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Stacks;

/// <summary>Lists all that hangs on the name of a stack. Each command that removes, renames, ends or gives away a name
/// uses this list.</summary>
public sealed class StackBelongings(ClusterState state, string name)
{
    public IReadOnlyList<Belonging> All => field ??=
    [
        .. Of(BelongingKind.Stack, IsInUse ? [name] : []),
        .. Of(BelongingKind.Preview, StacksInUse.Where(stack => PreviewNames.ParentOf(stack) == name)),
        .. Of(BelongingKind.Network, state.Networks.Values.Where(each => each.Stack == name).Select(each => each.Id)),
        .. Of(BelongingKind.Source, state.Sources.Values.Where(Deploys).Select(source => source.Name)),
        .. Of(BelongingKind.Volume, Volumes.Select(volume => volume.PresentName())),
        .. Of(BelongingKind.Secret, Secrets.Select(secret => secret.Name).Order(StringComparer.Ordinal)),
        .. Of(BelongingKind.Schedule, Schedules.Select(schedule => schedule.Volume)),
        .. Of(BelongingKind.User, Accounts.Users.Values.Where(user => user.Grants.Any(IsOwn)).Select(u => u.Name)),
        .. Of(BelongingKind.Group, Accounts.Groups.Values.Where(group => group.Grants.Any(IsOwn)).Select(g => g.Name)),
        .. Of(BelongingKind.Token, Tokens.Select(token => token.Name)),
        .. Of(BelongingKind.Policy, Accounts.Policies.ContainsKey(name) ? [name] : []),
        .. Of(BelongingKind.Guest, Guests.Select(policy => policy.Stack)),
        .. Of(BelongingKind.Channel, state.Alerts.Channels.Where(each => IsOwn(each.Stack)).Select(each => each.Name)),
        .. Of(BelongingKind.Silence, state.Alerts.Silences.Select(silence => silence.Stack).Where(IsOwn)),
    ];

    public IEnumerable<Volume> Volumes => state.Volumes.Values.Where(volume => volume.Stack == name);

    /// <summary>True if a stack of this name has been removed, and nobody has ended the name since.</summary>
    public bool IsLeftOver => !state.Stacks.ContainsKey(name) && !IsAwaited
        && (Volumes.Any() || Secrets.Any() || state.Audit.Records.Any(IsRemoval));

    /// <summary>The schedule of the cluster is not among these, because it saves whatever stack has the name.</summary>
    internal IEnumerable<VolumeSchedule> Schedules => (state.Cluster?.VolumeSchedules ?? []).Where(schedule =>
        !schedule.OfCluster && (state.Volumes.TryGetValue(schedule.Volume, out var volume) ? volume.Stack == name
            : HasOwnPrefix(schedule.Volume)));

    internal IEnumerable<Secret> Secrets => LastingSecrets.Of(state.Secrets.Values, name);

    internal IEnumerable<Login> Tokens =>
        Accounts.Logins.Values.Where(login => login.Kind == LoginKind.Token && login.Grants.Any(IsOwn));

    internal IEnumerable<StackPolicy> Guests =>
        Accounts.Policies.Values.Where(policy => policy.Stack != name && policy.Permits.Any(LeadsHere));

    private AccountRecords Accounts => state.Accounts;

    private bool IsAwaited => StackRenames.FindFormer(state.Stacks.Values, name) is not null;

    private bool IsInUse => IsAwaited || StacksInUse.Contains(name);

    private IEnumerable<string> StacksInUse => state.Stacks.Keys.Union(state.Services.Values.Select(s => s.Stack))
        .Union(state.Volumes.Values.Select(volume => volume.Stack).Where(PreviewNames.IsPreview))
        .Union(state.Nodes.Values.SelectMany(node => node.Unclaimed).Select(found => found.Stack));

    internal bool IsOwn(string stack) => PreviewNames.RootOf(stack) == name;

    internal bool IsOwn(Grant grant) => IsOwn(grant.Stack);

    internal bool LeadsHere(string permit) => permit.Split(':', 2) is ["volume" or "network", var target]
        && (state.Volumes.TryGetValue(target, out var volume) ? volume.Stack == name : HasOwnPrefix(target));

    private static IEnumerable<Belonging> Of(BelongingKind kind, IEnumerable<string> names) =>
        names.Distinct().Select(each => new Belonging { Kind = kind, Name = each });

    private bool IsRemoval(AuditRecord record) => record is { Method: "Api/RemoveStack", Outcome: AuditOutcome.Done }
        && record.Stack == name && record.AtMs > EndedNames.EndOf(state, name);

    private bool Deploys(GitSource source) => source.Stacks.Any(stack => stack.Name == name && !stack.Vanished)
        || source.Variables.Any(variable => variable.Stack == name);

    // The volume "shop_eu_data" belongs to the stack "shop_eu" if there is one.
    private bool HasOwnPrefix(string resource) => resource.StartsWith($"{name}_", StringComparison.Ordinal)
        && !state.Stacks.Keys.Any(
            other => other.Length > name.Length && resource.StartsWith($"{other}_", StringComparison.Ordinal));
}

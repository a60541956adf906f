using Orchestrator.Model.Isolating;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Sources;

/// <summary>The user who has added a source, with the rights of this moment. The source never has more.</summary>
/// <param name="login">A copy of that user's login. For OpenID Connect, its origin is the provider.</param>
public sealed class SourceOwner(Login login, AccountRecords accounts, AccessRecords access, long nowMs)
{
    public string Name => AccountRecords.NameOf(login);

    public Rights Rights => field ??= Maker.Rights;

    private Maker Maker => new Maker(login, accounts, access, nowMs);

    public static SourceOwner Of(ClusterState state, GitSource source, long nowMs) =>
        new SourceOwner(source.Owner, state.Accounts, state.Access, nowMs);

    /// <summary>Returns the reason why this user may not have such a source, or null.</summary>
    public string? FindObstacle(GitSettings settings)
    {
        if (Rights.OwnsCluster)
            return null;
        if (!Maker.Exists)
            return $"{Name} has added it, and {DescribeEnd()}";
        var isPattern = SourceLayout.IsPattern(settings);
        if (!(isPattern ? Rights.HasAnywhere(Right.Deploy) : Rights.Has(Right.Deploy, settings.Stack)))
            return isPattern ? $"{Name} may deploy no stack" : LacksRole(settings.Stack);
        List<string> stacks = isPattern
            ? [.. Rights.Grants.Select(grant => grant.Stack).Concat(accounts.Policies.Keys)
                .Where(stack => stack is not ("" or StackDemands.AllStacks) && Rights.Has(Right.Deploy, stack))]
            : [settings.Stack];
        return SourceRules.HostsOf(settings).Select(host => new Need($"the host {host}", "url", host))
            .FirstOrDefault(need => !stacks.Exists(stack => Permits.Allow(accounts.PolicyOf(stack).Permits, need)))
            ?.Explain(stacks.FirstOrDefault("STACK"));
    }

    /// <summary>Returns the reason why the source may not deploy this stack, or null.</summary>
    public string? FindObstacle(GitSettings settings, string stack) =>
        Rights.Has(Right.Deploy, stack) || !Maker.Exists ? FindObstacle(settings) : LacksRole(stack);

    /// <summary>True if the login is one of the same user. Several tokens may have one name.</summary>
    public bool Is(Login? other) =>
        other is not null && Maker.Exists && (other.Kind, other.Name) == (login.Kind, login.Name)
        && (login.Kind != LoginKind.Token || other.Id == login.Id);

    private string LacksRole(string stack) => $"{Name} lacks the role deployer on stack {stack}";

    private string DescribeEnd() => login.Kind switch
    {
        LoginKind.Password => "that user was removed",
        LoginKind.Token when accounts.Logins.GetValueOrDefault(login.Id) is { IsOrphan: true } => "that token rests",
        LoginKind.Token => "that token was revoked or rotated, or has expired",
        LoginKind.Oidc when login.IsRevoked => "that person was revoked",
        LoginKind.Oidc => "the cluster no longer uses that provider of logins",
        _ when accounts.FindContext(login) is { IsOrphan: true } => "that context rests",
        _ => "that context file was revoked",
    };
}

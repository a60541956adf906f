using Orchestrator.Model.Sources;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Users;

/// <summary>Names the ways into the cluster that outlast a person's own login. None of them ends by itself, because
/// jobs and colleagues may depend on it.</summary>
/// <param name="person">The name in audit records.</param>
public sealed class RemainingAccess(ClusterState state, string person, Rights rights, long nowMs)
{
    private const string OfToken = "token:";

    private IEnumerable<Login> Tokens => state.Accounts.Logins.Values
        .Where(login => login.Kind == LoginKind.Token && login.ExpiresMs > nowMs);

    /// <summary>A former owner may have lost the role, but kept a token with it.</summary>
    public bool WasOwner =>
        rights.OwnsCluster || Tokens.Any(token => token.CreatedBy == person && new Rights(token.Grants).OwnsCluster);

    public IEnumerable<string> Warnings() =>
        [.. OfTokens(), .. WasOwner ? OfOwner() : [], .. OfPreviews(), .. OfSources()];

    public IEnumerable<string> OfJoinTokens(string name)
    {
        yield return $"{name} could read the join tokens; `orc cluster token rotate` replaces them";
        if (state.Access.Tokens.Values.Any(token => token.ExpiresMs == 0 || token.ExpiresMs > nowMs))
            yield return $"{name} may have made some of the other join tokens, which still work; "
                + "`orc cluster token ls` lists them, and `orc cluster token rm` removes them";
    }

    private static bool IsToken(string maker) => maker.StartsWith(OfToken, StringComparison.Ordinal);

    private IEnumerable<string> OfTokens() => Tokens.Where(token => token.CreatedBy == person).Select(token =>
        $"{person} has made the token {token.Name}, which still works; run `orc token rotate {token.Id}`");

    // No record tells who has used a token, or who has seen an invitation or a password.
    private IEnumerable<string> OfOwner() =>
    [
        .. from token in Tokens
           where IsToken(token.CreatedBy)
           select $"{person} may have made the token {token.Name} with {token.CreatedBy}; "
               + $"run `orc token rotate {token.Id}`",
        .. from made in state.Access.Administrators.Values
           where IsToken(made.CreatedBy)
               && !state.Access.IsRevokedSince(CredentialKind.CredentialAdmin, made.Name, made.CreatedMs)
           select $"{person} may have made a context with {made.CreatedBy}; run `orc cluster revoke admin {made.Name}`",
        .. from user in state.Accounts.Users.Values
           where user.InvitedUntilMs > nowMs
           select $"{person} may have the open invitation of {user.Name}; `orc user reset {user.Name}` replaces it",
        .. from user in state.Registry.Users.Values
           where user.ExpiresMs == 0 || user.ExpiresMs > nowMs
           select $"{person} may know the registry's password of {user.Name}; "
               + $"`orc registry user rm {user.Name}` ends it",
    ];

    private IEnumerable<string> OfPreviews() =>
        from stack in state.Stacks.Values
        where stack.Preview is not null && rights.Has(Right.Deploy, stack.Name)
            && stack.Spec.Services.Any(service => service.Http.Count > 0)
        select $"{person} could read the password of preview {stack.Name}; after `orc preview rm {stack.Name}`, "
            + "the next apply makes a new one";

    private IEnumerable<string> OfSources() =>
        from source in state.Sources
        where SourceOwner.Of(state, source.Value, nowMs).Name == person
        select $"{person} has added the source {source.Key}, which now rests; "
            + $"run `orc git set {source.Key} --take-over`";
}

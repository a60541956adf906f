using Orchestrator.Model.Previews;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Users;

/// <summary>Names the ways into the cluster that a person may know, and whose records do not tell that.</summary>
/// <param name="person">The name in audit records.</param>
public sealed class RemainingAccess(ClusterState state, string person, Rights rights, long nowMs)
{
    /// <summary>The rights that the person still has.</summary>
    public Rights Kept { private get; init; } = Rights.None;

    public IEnumerable<string> Warnings() => Kept.OwnsCluster ? []
        : [.. rights.OwnsCluster ? OfOwner() : [], .. OfPreviews()];

    /// <summary>A reset is no revocation, but somebody else may have had the former password.</summary>
    public IEnumerable<string> WarningsOfReset() =>
    [
        .. from made in state.Accounts.Made
           where made.CreatedBy == person && made.ExpiresMs > nowMs && !made.Rests()
           where !IssuedRecords.IsLeftOver(made, state.Access, state.Registry, nowMs)
           select $"{person} has made the {RestingRecords.WordOf(made)} {made.Name}, which still works",
        .. Warnings(),
    ];

    private IEnumerable<string> OfJoinTokens()
    {
        yield return $"{person} could read the join tokens; `orc cluster token rotate` replaces them";
        if (state.Access.Tokens.Values.Any(token => (token.ExpiresMs == 0 || token.ExpiresMs > nowMs)
            && state.Accounts.FindIssued(LoginKind.Join, token.Id) is null))
            yield return $"{person} may have made some of the other join tokens, which still work; "
                + "`orc cluster token ls` lists them, and `orc cluster token rm` removes them";
    }

    // No record tells who has seen an invitation or a password.
    private IEnumerable<string> OfOwner() =>
    [
        .. OfJoinTokens(),
        .. from user in state.Accounts.Users.Values
           where user.InvitedUntilMs > nowMs && user.Name != person
           select $"{person} may have the open invitation of {user.Name}; `orc user reset {user.Name}` replaces it",
        .. from user in state.Registry.Users.Values
           where user.ExpiresMs == 0 || user.ExpiresMs > nowMs
           where state.Accounts.FindIssued(LoginKind.Registry, user.Name)?.Maker is null
           select $"{person} may know the registry's password of {user.Name}; "
               + $"`orc registry user rm {user.Name}` ends it",
    ];

    private IEnumerable<string> OfPreviews() =>
        from stack in state.Stacks.Values
        let right = PreviewRules.RightForPassword(stack)
        where stack.Preview is not null && rights.Has(right, stack.Name) && !Kept.Has(right, stack.Name)
            && stack.Spec.Services.Any(service => service.Http.Count > 0)
        select $"{person} could read the password of preview {stack.Name}; after `orc preview rm {stack.Name}`, "
            + "the next apply makes a new one";
}

using Orchestrator.Model.State;

namespace Orchestrator.Model.Users;

/// <summary>A token outlasts the roles of its maker, so that no job stops when a person changes teams.</summary>
public static class OutgrownTokens
{
    /// <summary>Names each token by which a user still has rights that the new roles lack.</summary>
    public static IEnumerable<string> Warnings(Grantee user, IEnumerable<Login> logins) =>
        from token in logins
        where token is { Kind: LoginKind.Token, Run: null } && token.CreatedBy == user.Name
        where !new Rights(user.Grants).Includes(new Rights(token.Grants))
        select $"{user.Name} has made the token {token.Name}, which still has the roles "
            + $"{GrantText.Format(token.Grants)}; run `orc token rotate {token.Id}`";
}

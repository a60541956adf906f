using Orchestrator.Model.State;

namespace Orchestrator.Model.Users;

/// <summary>A token, a context or a Git source that outlasts the login of its maker.</summary>
/// <param name="MadeBy">The name in audit records.</param>
/// <param name="IsOrphan">True while its maker lacks its rights.</param>
/// <param name="Finding">The problem that it is as an orphan, with the way to adopt it.</param>
public sealed record MadeAccess(string MadeBy, bool IsOrphan, Finding Finding)
{
    public const string Subject = "orphan";

    public string Warning => $"{Finding.Problem}; {Finding.Remedy}";

    /// <summary>Lists the tokens and contexts that rest because of their makers.</summary>
    public static IEnumerable<MadeAccess> OrphansIn(ClusterState state, long nowMs) =>
        new RestingRecords(state, nowMs).Made.Where(made => made.IsOrphan).Select(OfOrphan);

    /// <summary>The former <c>admin.json</c> files get no finding, because the servers have written new ones.</summary>
    public static IEnumerable<Finding> FindUnconfirmed(ClusterState state, long nowMs)
    {
        var count = new RestingRecords(state, nowMs).All.Count(each => each.Reason == RestingRecords.AfterRestore
            && each.Name != $"context:{AccessRecords.ServersAdministrator}");
        if (count > 0)
            yield return new Finding
            {
                Subject = Subject, Part = "restore",
                Problem = $"users, groups, tokens or contexts rest ({count}), because {RestingRecords.AfterRestore}",
                Remedy = "list them with `orc token adopt`, remove those that were revoked, and add --all",
            };
    }

    private static MadeAccess OfOrphan(Login made)
    {
        var word = RestingRecords.WordOf(made);
        var end = made switch
        {
            { Kind: LoginKind.Token } => $"orc token rm {made.Id}",
            { Kind: LoginKind.Join } => $"orc cluster token rm {made.Name}",
            { Kind: LoginKind.Registry } => $"orc registry user rm {made.Name}",
            { Origin: "" } => $"orc cluster revoke admin {made.Name}",
            _ => $"orc cluster revoke certificate {made.Origin}",
        };
        return new MadeAccess(AccountRecords.NameOf(made.Maker), IsOrphan: true, new Finding
        {
            Subject = Subject, Part = $"{word} {made.Id}",
            Stack = made.Grants.Select(grant => grant.Stack).Distinct().ToList() is [var only] ? only : "",
            Problem = $"{word} {made.Name} rests, because {RestingRecords.ReasonOf(made)}",
            Remedy = $"run `orc token adopt {made.Id}`, or end it with `{end}`",
        });
    }
}

using Orchestrator.Model.State;

namespace Orchestrator.Model.Users;

/// <summary>Returns the changes for the ends of makers that no other record shows. There are none below format level 8.
/// </summary>
public static class MakerEnds
{
    /// <summary>The cluster has no record of a person of the provider, so a revocation by name must tell the end.
    /// </summary>
    /// <param name="name">The name in audit records. Other kinds of names get no change.</param>
    public static IEnumerable<ChangeAccounts> OfPerson(ClusterState state, string name) =>
        name.Split(':', 2) is ["oidc", var person] && NamesOfMakers(state).Contains(name)
            ? End(state, new Login { Kind = LoginKind.Oidc, Name = person }) : [];

    /// <summary>Any file of this holder may have made what an earlier release has recorded only by name.</summary>
    public static IEnumerable<ChangeAccounts> OfContext(ClusterState state, string holder) =>
        End(state, new Login { Kind = LoginKind.Context, Name = holder });

    /// <summary>A token that rotates itself is not revoked, so its successor takes over what it has made.</summary>
    public static IEnumerable<ChangeAccounts> HandOver(ClusterState state, Login old, Login successor)
    {
        var ids = state.Accounts.Made.Where(made => made.Maker?.Id == old.Id).Select(made => made.Id);
        var set = new SetMaker { Ids = { ids }, Maker = new Login { Id = successor.Id, Name = successor.Name } };
        return state.FormatLevel >= FormatLevel.Eighth ? [new ChangeAccounts { SetMaker = set }] : [];
    }

    private static IEnumerable<ChangeAccounts> End(ClusterState state, Login maker) =>
        state.FormatLevel >= FormatLevel.Eighth ? [new ChangeAccounts { EndMaker = maker }] : [];

    private static IEnumerable<string> NamesOfMakers(ClusterState state) => state.Accounts.Made
        .Select(made => made.Maker is null ? made.CreatedBy : AccountRecords.NameOf(made.Maker))
        .Concat(state.Sources.Values.Select(source => AccountRecords.NameOf(source.Owner)));
}

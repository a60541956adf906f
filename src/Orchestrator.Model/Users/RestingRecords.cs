using Orchestrator.Model.Policies;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Users;

/// <summary>Lists the access that rests, and decides what its adoption changes.</summary>
public sealed class RestingRecords(ClusterState state, long nowMs)
{
    public const string AfterRestore = "the cluster was restored, and its backup knows no later revocation";

    private const string OfUser = "user:", OfGroup = "group:";

    /// <summary>The resting tokens and contexts that have not ended otherwise.</summary>
    public IEnumerable<Login> Made => state.Accounts.Made.Where(made =>
        made.Rests() && made.ExpiresMs > nowMs && !made.HasOldAuthority && !IsRevokedContext(made)
        && !IssuedRecords.IsLeftOver(made, state.Access, state.Registry, nowMs));

    public IEnumerable<RestingAccess> All =>
    [
        .. Made.Select(made => new RestingAccess
        {
            Id = made.Id, Name = AccountRecords.NameOf(made), Grants = { made.Grants }, MadeBy = made.CreatedBy,
            Reason = ReasonOf(made),
        }),
        .. state.Accounts.Users.Values.Where(user => user.IsUnconfirmed).Select(u => Of(OfUser + u.Name, u.Grants)),
        .. state.Accounts.Groups.Values.Where(group => group.IsUnconfirmed).Select(g => Of(OfGroup + g.Name, g.Grants)),
    ];

    /// <summary>Tells why a token or a context is refused, and how it works again.</summary>
    public static string Explain(Login made) =>
        made.Id.Length == 0 ? $"context {made.Name} is newer than the backup from which the cluster was restored; an "
            + "owner can make a new one with `orc cluster context create`"
        : made.HasOldAuthority ? $"token {made.Name} has ended with the cluster's former CA; an owner can replace it "
            + $"with `orc token rotate {made.Id}`"
        : $"{WordOf(made)} {made.Name} rests, because {ReasonOf(made)}; {DescribeAdoption(made.Id)}";

    public static string ExplainUser(string name) =>
        $"user {name} rests, because {AfterRestore}; {DescribeAdoption(OfUser + name)}";

    public static string ExplainGroup(string name) =>
        $"group {name} rests, because {AfterRestore}; {DescribeAdoption(Need.Quote(OfGroup + name))}";

    /// <summary>Returns the changes that wake the chosen records. One whose own maker wakes stays with it.</summary>
    public IEnumerable<ChangeAccounts> Adopt(IReadOnlyList<RestingAccess> chosen, Login adopter)
    {
        var made = Made.IntersectBy(chosen.Select(each => each.Id), each => each.Id).ToList();
        var orphans = made.FindAll(each => each.IsOrphan);
        var taken = orphans.Where(each => !orphans.Exists(other => Wakes(other, each))).Select(each => each.Id);
        IEnumerable<string> Named(string prefix) => chosen.Select(each => each.Name)
            .Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Select(name => name[prefix.Length..]);
        var confirm = new ConfirmAccess
        {
            Ids = { made.Select(each => each.Id) }, Users = { Named(OfUser) }, Groups = { Named(OfGroup) },
        };
        yield return new ChangeAccounts { ConfirmAccess = confirm };
        yield return new ChangeAccounts { SetMaker = new SetMaker { Ids = { taken }, Maker = adopter } };
    }

    internal static string WordOf(Login made) => made.Kind switch
    {
        LoginKind.Token => "token",
        LoginKind.Join => "join token",
        LoginKind.Registry => "registry user",
        _ => "context",
    };

    internal static string ReasonOf(Login made) =>
        made.IsOrphan ? $"its maker {AccountRecords.NameOf(made.Maker)} lacks its rights now" : AfterRestore;

    private static string DescribeAdoption(string id) => $"an owner can let it work again with `orc token adopt {id}`";

    private static RestingAccess Of(string name, IEnumerable<Grant> grants) =>
        new RestingAccess { Id = name, Name = name, Grants = { grants }, Reason = AfterRestore };

    // The shared record of a name can be its own maker, or that of an older record, so only an earlier one counts.
    private bool Wakes(Login other, Login made) => other.CreatedMs < made.CreatedMs && !made.Maker.IsRevoked
        && other.Id == (made.Maker.Kind == LoginKind.Context ? state.Accounts.FindContext(made.Maker) : made.Maker)?.Id;

    private bool IsRevokedContext(Login made) => made.Kind == LoginKind.Context
        && new Maker(made, state.Accounts, state.Access, nowMs).IsContextRevoked;
}

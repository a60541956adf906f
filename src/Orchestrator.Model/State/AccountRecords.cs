using System.Collections.Immutable;

namespace Orchestrator.Model.State;

/// <summary>The users, groups, sessions and tokens of the cluster, and the policies of its stacks.</summary>
public sealed record AccountRecords
{
    internal static AccountRecords None { get; } = new();

    public ImmutableSortedDictionary<string, User> Users { get; init; } = ClusterState.ById<User>();

    public ImmutableSortedDictionary<string, Grantee> Groups { get; init; } = ClusterState.ById<Grantee>();

    public ImmutableSortedDictionary<string, Login> Logins { get; init; } = ClusterState.ById<Login>();

    /// <summary>See <see cref="IssuedRecords"/>.</summary>
    public ImmutableSortedDictionary<string, Login> Issued { get; init; } = ClusterState.ById<Login>();

    public ImmutableSortedDictionary<string, StackPolicy> Policies { get; init; } = ClusterState.ById<StackPolicy>();

    public OidcProvider? Oidc { get; init; }

    /// <summary>The tokens and the issued credentials, which outlast the login of their maker.</summary>
    public IEnumerable<Login> Made =>
        Logins.Values.Where(login => login.Kind == LoginKind.Token).Concat(Issued.Values);

    public StackPolicy PolicyOf(string stack) => Policies.GetValueOrDefault(stack) ?? new() { Stack = stack };

    public Rights RightsOf(Login login) => new(login.Kind switch
    {
        LoginKind.Password => Users.GetValueOrDefault(login.Name)?.Grants ?? [],
        LoginKind.Oidc => [.. login.Groups.SelectMany(group => Groups.GetValueOrDefault(group)?.Grants ?? [])],
        _ => login.Grants,
    });

    /// <summary>A session from a link ends with the certificate or the session that has made the link.</summary>
    public bool HasLostOrigin(Login login, AccessRecords access) => login.Kind == LoginKind.Context
        ? access.FindOfContext(login) is not null || this.FindContext(login)?.Rests() == true
        : login.Origin.Length > 0 && !Logins.ContainsKey(login.Origin);

    /// <summary>Returns the name in audit records. Its prefix keeps a token from passing for a person.</summary>
    public static string NameOf(Login login) =>
        login.Kind == LoginKind.Password ? login.Name : $"{login.Kind.ToString().ToLowerInvariant()}:{login.Name}";

    internal AccountRecords With(User user) => this with { Users = Users.SetItem(user.Name, user) };

    /// <summary>Replaces tokens, and replaces or adds issued credentials.</summary>
    internal AccountRecords WithMade(IEnumerable<Login> made) => made.Aggregate(this, (all, next) =>
        next.Kind == LoginKind.Token ? all with { Logins = all.Logins.SetItem(next.Id, next) }
            : all with { Issued = all.Issued.SetItem(next.Id, next) });

    internal AccountRecords WithoutLogins(Func<Login, bool> ends) =>
        this with { Logins = Logins.RemoveRange(Logins.Values.Where(ends).Select(login => login.Id)) };

    /// <summary>Returns null without records, because the digest must then equal that of earlier releases.</summary>
    internal AccountsSnapshot? ToSnapshot()
    {
        var snapshot = new AccountsSnapshot
        {
            Users = { Users.Values }, Groups = { Groups.Values }, Logins = { Logins.Values },
            Policies = { Policies.Values }, Oidc = Oidc, Issued = { Issued.Values },
        };
        return snapshot.CalculateSize() > 0 ? snapshot : null;
    }

    internal static AccountRecords From(AccountsSnapshot? snapshot) => snapshot is null ? None : new()
    {
        Users = ClusterState.ById(snapshot.Users, user => user.Name),
        Groups = ClusterState.ById(snapshot.Groups, group => group.Name),
        Logins = ClusterState.ById(snapshot.Logins, login => login.Id),
        Issued = ClusterState.ById(snapshot.Issued, context => context.Id),
        Policies = ClusterState.ById(snapshot.Policies, policy => policy.Stack),
        Oidc = snapshot.Oidc,
    };
}

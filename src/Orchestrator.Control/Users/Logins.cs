using Google.Protobuf;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using Orchestrator.Oci;
using Orchestrator.Transport;

namespace Orchestrator.Control.Users;

/// <summary>Issues, lists and revokes sessions and tokens. The state has only their hashes.</summary>
internal sealed class Logins(ReplicatedStore store, Proposals proposals, TimeProvider time)
{
    private readonly Withdrawals _withdrawals = new Withdrawals(store, proposals);

    public Task<IssuedLogin> BeginSessionAsync(
        Login session, Caller caller, CancellationToken cancellation, params ChangeAccounts[] before)
    {
        caller.Actor.Call?.User = AccountRecords.NameOf(session);
        if (HasEnded(session))
            throw Refusals.Unauthenticated("the login that has made this link has ended");
        var leftMs = session.ExpiresMs > 0 ? session.ExpiresMs - time.GetUtcNow().ToUnixTimeMilliseconds()
            : long.MaxValue;
        return IssueAsync(session, Math.Min(AccountRules.SessionMs, leftMs), caller, before, cancellation);
    }

    public async Task<IssuedLogin> CreateAsync(CreateTokenRequest request, Caller caller, CancellationToken stop)
    {
        if (request.Grants.Count == 0)
            throw Refusals.Invalid($"token {request.Name} needs a role: {GrantText.Accepted}");
        if (request.LivesMs is < 0 or > AccountRules.TokenMostMs)
            throw Refusals.Invalid($"the lifetime is {Amount.Time(request.LivesMs)}; it must be up to 366 days");
        var token = Prepare("create", new() { Name = request.Name, Grants = { request.Grants } }, caller);
        var inherited = InheritedNames.Find(store.State, request.Grants, caller.Rights);
        ChangeGate.Require(inherited, new Consent(request.Accept));
        var warnings = caller.Rights.OwnsCluster
            ? PipelinePermits.Warnings(store.State, request.Grants, ImageReference.Complete).ToList() : [];
        var livesMs = request.LivesMs > 0 ? request.LivesMs : AccountRules.TokenMs;
        return new IssuedLogin(await IssueAsync(token, livesMs, caller, [], stop)) { Warnings = { warnings } };
    }

    public async Task<IssuedLogin> RotateAsync(LoginName request, Caller caller, CancellationToken cancellation)
    {
        if (Find(request.Name, caller) is not { Kind: LoginKind.Token } old)
            throw Refusals.Invalid("this is the session of a person, and only tokens can be rotated");
        var token = Prepare("rotate", old.Clone(), caller);
        var issued = Issue(token, old.ExpiresMs - old.CreatedMs, caller);
        List<ChangeAccounts> changes = [new() { RemoveLogin = old.Id }, new() { AddLogin = token }];
        if (old.Id == caller.Login?.Id)
            changes.AddRange(MakerEnds.HandOver(store.State, old, token));
        issued.Warnings.Add(await _withdrawals.CommitAsync(caller, cancellation, changes));
        return issued;
    }

    public async Task<RevokeLoginResponse> RevokeAsync(LoginName request, Caller caller, CancellationToken cancellation)
    {
        List<ChangeAccounts> ends = caller.Rights.OwnsCluster ? [.. MakerEnds.OfPerson(store.State, request.Name)] : [];
        var all = FindSessions(request.Name, caller);
        if (all.Count + ends.Count == 0)
            all.Add(Find(request.Name, caller));
        var first = all.FirstOrDefault() ?? ends[0].EndMaker;
        var ids = string.Concat(all.Select((login, index) => $"{(index > 0 ? "," : "")} {login.Id}"));
        Describe(caller, $"revoke login{ids} of {AccountRecords.NameOf(first)}", first);
        var changes = ends.Concat(all.Select(login => new ChangeAccounts { RemoveLogin = login.Id }));
        return new RevokeLoginResponse { Warnings = { await _withdrawals.CommitAsync(caller, cancellation, changes) } };
    }

    public async Task<Nothing> LogOutAsync(Nothing _, Caller caller, CancellationToken cancellation)
    {
        var login = caller.Login
            ?? throw Refusals.Precondition("a context file is no login; `orc cluster revoke admin` ends it");
        await proposals.CommitAsync(caller, cancellation, new ChangeAccounts { RemoveLogin = login.Id });
        return new Nothing();
    }

    public async Task<ListLoginsResponse> ListAsync(Nothing _, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var shown = ManagedBy(caller).Where(login => !HasEnded(login)).OrderBy(login => login.CreatedMs);
        return new() { Logins = { shown.Select(login => new Login(Show(login)) { OrphanWarning = WarnOf(login) }) } };
    }

    public Task<Login> DescribeCallerAsync(Nothing _, Caller caller, CancellationToken __)
    {
        var described = caller.Login is { } login ? Show(login) : new Login
        {
            Kind = LoginKind.Context, Name = caller.Id, Grants = { caller.Rights.Grants },
            ExpiresMs = caller.Until.ToUnixTimeMilliseconds(),
        };
        return Task.FromResult(new Login(described) { IsInDrill = store.State.Cluster is { IsDrill: true } });
    }

    private Login Prepare(string verb, Login token, Caller caller)
    {
        Describe(caller, $"{verb} token {token.Name} as {GrantText.Format(token.Grants)}", token);
        foreach (var grant in token.Grants)
            caller.Need(Right.Own, grant.Stack);
        if (caller is { Login.Kind: LoginKind.Token, Rights.OwnsCluster: false })
            throw Refusals.Precondition("the token of a stack cannot make tokens, because they would outlive it");
        (token.CreatedBy, token.UsedMs) = (caller.Name, 0);
        (token.IsOrphan, token.IsUnconfirmed, token.HasOldAuthority) = (false, false, false);
        // A token that rotates itself stays with the person who has made it.
        if (token.Id != caller.Login?.Id)
            token.Maker = caller.AsMaker(store.State);
        return token;
    }

    private static void Describe(Caller caller, string action, Login login)
    {
        caller.Actor.Call?.Action = action;
        caller.Actor.Call?.Stack = login.Grants.Select(g => g.Stack).Distinct().ToList() is [var only] ? only : "";
    }

    private async Task<IssuedLogin> IssueAsync(
        Login login, long livesMs, Caller caller, ChangeAccounts[] before, CancellationToken cancellation)
    {
        var issued = Issue(login, livesMs, caller);
        await proposals.CommitAsync(caller, cancellation, [.. before, new() { AddLogin = login }]);
        return issued;
    }

    /// <summary>Completes the record of a login. Its token works when that record is committed.</summary>
    private IssuedLogin Issue(Login login, long livesMs, Caller caller)
    {
        var (cluster, nowMs) = (store.State.Cluster!, time.GetUtcNow().ToUnixTimeMilliseconds());
        var token = AccessToken.Create(AccessToken.Access, cluster.CaCertificatePem);
        (login.Id, login.Hash, login.Address) = (token.Id, ByteString.CopyFrom(token.Hash), caller.Address);
        (login.CreatedMs, login.ExpiresMs) = (nowMs, nowMs + livesMs);
        caller.Actor.Call?.Action += $" (id {login.Id})";
        return new()
        {
            Login = Show(login), Token = token.Text, Servers = { cluster.Servers.Select(server => server.ApiAddress) },
            CaCertificatePem = CertificateAuthority.Of(cluster, Role.Server).TrustedPem,
        };
    }

    private static bool IsToken(Login login, string name) =>
        login.Kind == LoginKind.Token && (login.Name == name || AccountRecords.NameOf(login) == name);

    // A token comes first if it has the name of a person, because scripts revoke tokens by their names.
    private List<Login> FindSessions(string name, Caller caller) =>
        ManagedBy(caller).Any(login => login.Id == name || IsToken(login, name)) ? []
            : [.. ManagedBy(caller).Where(login => AccountRecords.NameOf(login) == name)];

    // The name is not repeated, because people may give the token itself.
    private Login Find(string name, Caller caller) => ManagedBy(caller).FirstOrDefault(login => login.Id == name)
        ?? ManagedBy(caller).Where(login => IsToken(login, name)).ToList() switch
        {
            [var only] => only,
            [] => throw Refusals.NotFound("no token or session has this id or name; `orc token ls` lists them"),
            var all => throw Refusals.Precondition(
                $"several tokens have this name; write the id of one: {string.Join(", ", all.Select(t => t.Id))}"),
        };

    private IEnumerable<Login> ManagedBy(Caller caller) => store.State.Accounts.Logins.Values.Where(login =>
        caller.Rights.OwnsCluster || login.Id == caller.Login?.Id
        || (login.Kind == LoginKind.Password && AccountRecords.NameOf(login) == caller.Name)
        || (login.Kind == LoginKind.Token && login.Grants.All(grant => caller.Rights.Has(Right.Own, grant.Stack))));

    private string WarnOf(Login login) => login.ExpiresMs > proposals.NowMs && (login.Rests() || login.HasOldAuthority)
        ? RestingRecords.Explain(login) : "";

    private bool HasEnded(Login login) => store.State.Accounts.HasLostOrigin(login, store.State.Access);

    private Login Show(Login login) => new(login)
    {
        Hash = ByteString.Empty, Maker = null,
        Grants = { login.Grants.Count > 0 ? [] : store.State.Accounts.RightsOf(login).Grants },
    };
}

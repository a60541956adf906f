using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Membership;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Control.Users;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;
using Orchestrator.Model.Users;
using Orchestrator.Transport;

namespace Orchestrator.Control.Access;

/// <summary>Revokes the certificates of administrators, nodes and servers, or one with its copies.</summary>
internal sealed class Revoking(ReplicatedStore store, Proposals proposals, ServerList servers)
{
    public async Task<RevokeResponse> RevokeAsync(RevokeRequest request, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var name = NameOf(store.State, request);
        if (request.Kind == CredentialKind.CredentialCertificate)
            return await RevokeCertificateAsync(request, name, caller, cancellation);
        if (request.Kind == CredentialKind.CredentialAdmin && name == caller.Id)
            CheckOwn(request, caller);
        IReadOnlyList<string> resting = [];
        if (request.Kind == CredentialKind.CredentialServer)
            await RemoveServerAsync(name, caller, cancellation);
        else
            resting = await CommitAsync(new Revocation { Kind = request.Kind, Name = name }, [], caller, cancellation);
        var known = Warnings(store.State, request.Kind, name, proposals.NowMs);
        return new() { Name = name, Warnings = { resting, known } };
    }

    private async Task<RevokeResponse> RevokeCertificateAsync(
        RevokeRequest request, string serial, Caller caller, CancellationToken cancellation)
    {
        var before = store.State;
        var (held, isForeign) = ReadCertificate(request, serial, before.Cluster!);
        var revocation = new CertificateRevocation(before, serial, held, proposals.NowMs);
        if (caller.Login is null && revocation.Ends(RevocationCheck.Describe(caller)))
            CheckOwn(request, caller);
        var ends = held is { Kind: CredentialKind.CredentialAdmin }
            && !before.Accounts.Issued.ContainsKey(SerialNumbers.LineageOf(serial))
            ? MakerEnds.OfContext(before, held.Holder) : [];
        var resting = await CommitAsync(revocation.Record, ends, caller, cancellation);
        return isForeign
            ? new() { Name = serial, Warnings = { "this is no certificate of this cluster, so no access has ended" } }
            : new()
            {
                Name = serial, Note = revocation.Note, Warnings = { revocation.Warnings(), resting, WarnOfKnown(held) },
            };
    }

    private Task<IReadOnlyList<string>> CommitAsync(
        Revocation revocation, IEnumerable<ChangeAccounts> ends, Caller caller, CancellationToken cancellation)
    {
        List<Operation> operations =
        [
            new Operation { ChangeAccess = new ChangeAccess { Revoke = revocation } },
            .. ends.Select(end => new Operation { ChangeAccounts = end }),
        ];
        return new Withdrawals(store, proposals).CommitAsync(caller, operations, cancellation);
    }

    private static (HeldCertificate? Held, bool IsForeign) ReadCertificate(
        RevokeRequest request, string serial, Cluster cluster)
    {
        if (request.Certificate.IsEmpty)
            return (null, false);
        try
        {
            using var certificate = X509CertificateLoader.LoadCertificate(request.Certificate.Span);
            if (AccessRecords.Normal(certificate.SerialNumber) != serial)
                throw Refusals.Invalid($"the certificate has another serial number than {serial}");
            return CertificateSubject.Of(certificate) is { } subject && subject.ClusterId == cluster.Id
                ? (RevocationCheck.Describe(subject.Role, subject.Id, certificate), false) : (null, true);
        }
        catch (CryptographicException)
        {
            throw Refusals.Invalid("the certificate is malformed: expected X.509 in DER");
        }
    }

    private IEnumerable<string> WarnOfKnown(HeldCertificate? held) => held switch
    {
        null => ["join tokens that its holder knows still work; `orc cluster token ls` lists them"],
        { Kind: CredentialKind.CredentialAdmin } => Warnings(store.State, held.Kind, held.Holder, proposals.NowMs),
        _ => [],
    };

    private static string NameOf(ClusterState state, RevokeRequest request) => request.Kind switch
    {
        CredentialKind.CredentialAdmin => AdministratorOf(state, request.Name),
        CredentialKind.CredentialAgent => Lookup.Node(state, request.Name).Id,
        CredentialKind.CredentialServer => ServerOf(state, request.Name).Id,
        CredentialKind.CredentialCertificate => AccessRecords.Normal(request.Name),
        _ => throw Refusals.Invalid("expected an administrator, a node, a server or a serial number"),
    };

    private static string AdministratorOf(ClusterState state, string name) =>
        name == AccessRules.ServersAdministrator || state.Access.Administrators.ContainsKey(name) ? name
            : throw Refusals.NotFound(
                $"there is no administrator '{name}'; the administrators are: "
                + string.Join(", ", state.Access.Administrators.Keys.Prepend(AccessRules.ServersAdministrator)));

    private static ServerMember ServerOf(ClusterState state, string name)
    {
        var all = state.Cluster!.Servers;
        return all.Where(s => s.Id == name || s.Hostname == name).ToList() switch
        {
            [var only] => only,
            [] when state.Cluster.AbandonedServers.Any(s => s.Id == name || s.Hostname == name) =>
                throw Refusals.Precondition(
                    $"server '{name}' was given up as lost, so it cannot take part any more and need not be revoked; "
                    + "if somebody else has its disk, run `orc cluster ca rotate`, because the disk has the key of "
                    + "the cluster's CA"),
            [] => throw Refusals.NotFound(
                $"there is no server '{name}'; the servers are: {string.Join(", ", all.Select(s => s.Hostname))}"),
            var several => throw Refusals.Precondition(
                $"several servers have the hostname '{name}'; write the id of one: "
                + string.Join(" or ", several.Select(s => s.Id))),
        };
    }

    private static void CheckOwn(RevokeRequest request, Caller caller)
    {
        if (!request.Force)
            throw Refusals.Precondition(
                $"this would revoke your own certificate, because you are administrator {caller.Id}: your context file "
                + "stops working at once. Root on a server can always use the cluster, because the server writes a "
                + "new context file. Use --force if you want this");
    }

    private async Task RemoveServerAsync(string id, Caller caller, CancellationToken cancellation)
    {
        var server = store.State.Cluster!.Servers.Single(s => s.Id == id);
        if (store.State.Cluster.Servers.Count == 1)
            throw Refusals.Precondition($"server {server.Hostname} is the only server of the cluster");
        if (server.RaftAddress == store.LeaderRaftAddress)
            throw Refusals.Precondition(
                $"server {server.Hostname} is the leader, so it cannot be removed; "
                + (store.State.Cluster.Servers.Count == 2
                    ? "restart it until the other one leads, but do not leave it off, because two servers need both"
                    : "stop it, and try again when another server is the leader"));
        await servers.RemoveAsync(id, caller, cancellation, revoke: true);
    }

    private static IEnumerable<string> Warnings(ClusterState state, CredentialKind kind, string name, long nowMs)
    {
        if (kind == CredentialKind.CredentialAdmin)
            foreach (var warning in new RemainingAccess(state, $"context:{name}", Rights.All, nowMs).Warnings())
                yield return warning;
        if (kind == CredentialKind.CredentialAgent)
            yield return "if somebody else controls this machine, also run `orc cluster token rotate agent` and change "
                + "the passwords that its services use";
        if (kind == CredentialKind.CredentialServer)
            yield return "a server has the key of the cluster's CA and can read all secrets; if somebody else controls "
                + "this machine, run `orc cluster ca rotate` and change all secrets";
    }
}

using Microsoft.Extensions.Logging;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;
using Orchestrator.Transport;

namespace Orchestrator.Control.Membership;

/// <summary>
/// Renews this server's certificate and the administrator's context file. A server signs its own certificate, because
/// it has the CA's key.
/// </summary>
internal sealed class Upkeep(ServerDirectory directory, ServerSettings settings, Identity identity, ReplicatedStore store, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan s_look = TimeSpan.FromSeconds(10), s_glance = TimeSpan.FromMilliseconds(500);
    private readonly Lock _lock = new();
    private readonly double _renewAtShare = 0.5 + 0.3 * Random.Shared.NextDouble();

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var cluster = store.State.Cluster;
            if (cluster is not null)
                TryRenewIfDue(cluster);
            await WaitAsync(cluster, cancellation);
        }
    }

    // Returns after some seconds, or earlier if the list of servers has changed. The administrator's context file must
    // soon contain the new list, because this server reads the others' addresses from it when it starts.
    private async Task WaitAsync(Cluster? known, CancellationToken cancellation)
    {
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < s_look;)
        {
            await Task.Delay(s_glance, time, cancellation);
            var state = store.State;
            if (ReferenceEquals(state.Cluster, known))
                await store.WaitForChangeAsync(state.Revision, s_look / 2, cancellation);
            if (!ReferenceEquals(store.State.Cluster, known))
                return;
        }
    }

    /// <summary>Renews what is due. A disk error is only logged, because the old files are valid for weeks.</summary>
    public void TryRenewIfDue(Cluster cluster)
    {
        try
        {
            RenewIfDue(cluster);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            logger.LogWarning("this server's certificate or the administrator's context cannot be written: {Reason}; trying again", e.Message);
        }
    }

    public void RenewIfDue(Cluster cluster)
    {
        lock (_lock)
        {
            // A server that starts reads old states first. With the CA of such a state, the others would refuse it.
            if (cluster.AuthorityStep < identity.Current.Trusted.Step)
                return;
            RenewOwn(cluster);
            RenewContext(cluster);
        }
    }

    private void RenewOwn(Cluster cluster)
    {
        if (IsDue(identity.Current, cluster, _renewAtShare))
        {
            var own = identity.Current;
            identity.Replace(Issue(cluster, Role.Server, own.Id, renewed: own.Certificate.SerialNumber));
            logger.LogInformation("this server's certificate is renewed until {Until:u}", identity.Current.Certificate.NotAfter.ToUniversalTime());
        }
    }

    private void RenewContext(Cluster cluster)
    {
        IReadOnlyList<string> servers = [settings.ApiAddress, .. cluster.Servers.Select(s => s.ApiAddress).Where(a => a != settings.ApiAddress)];
        var known = directory.LoadAdminContext();
        var kept = known is { Admin: { } credentials } && IsOfThisCluster(credentials)
            && !IsDue(credentials, cluster, 0.5) && !IsRevoked(credentials) ? credentials : null;
        if (kept is not null && known!.Value.Servers.SequenceEqual(servers))
            return;
        var admin = kept ?? IssueContext(cluster);
        AdminContext.Of(admin, servers).Save(directory.AdminContext);
    }

    // Its end tells a file from those before a restore, so a clock that is behind must not lock root out.
    private Credentials IssueContext(Cluster cluster)
    {
        var (state, now) = (store.State, time.GetUtcNow());
        var least = DateTimeOffset.FromUnixTimeMilliseconds(state.Accounts.FindFormerAdminFiles()?.ExpiresMs ?? 0);
        var mark = state.Access.MarkOf(CredentialKind.CredentialAdmin, AccessRules.ServersAdministrator);
        return CertificateAuthority.Of(cluster, Role.Admin).Issue(
            Role.Admin, AccessRules.ServersAdministrator, now, least - now > CertificateLife.Whole ? least - now : null,
            mark);
    }

    private Credentials Issue(Cluster cluster, Role role, string id, string renewed) =>
        CertificateAuthority.Of(cluster, role).Issue(
            role, id, time.GetUtcNow(), null, store.State.Access.MarkOf(RevocationCheck.KindOf(role), id), renewed);

    private bool IsRevoked(Credentials credentials)
    {
        var (state, held) =
            (store.State, RevocationCheck.Describe(credentials.Role, credentials.Id, credentials.Certificate));
        return RevocationCheck.Find(state.Access, held) is not null
            || RevocationCheck.FindRest(state.Accounts, held) is not null;
    }

    // Returns whether the context file belongs to this cluster. It may come from an earlier cluster on this machine.
    private bool IsOfThisCluster(Credentials credentials) => identity.Current.Verify(credentials.Certificate)?.Role == Role.Admin;

    private bool IsDue(Credentials credentials, Cluster cluster, double share) =>
        credentials.Trusted.Step != cluster.AuthorityStep
        || CertificateLife.IsDue(credentials.Certificate, share, time.GetUtcNow());
}

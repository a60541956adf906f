using System.Security.Cryptography;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Membership;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.Trust;
using Orchestrator.Transport;

namespace Orchestrator.Control.Access;

/// <summary>Takes the steps that replace the cluster's CA, and tells which machines have followed them.</summary>
internal sealed class AuthoritySteps(ReplicatedStore store, AccessProposals proposals, Identity identity)
{
    public async Task<AuthorityStatus> StatusAsync(CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var state = store.State;
        var cluster = state.Cluster!;
        var trusted = TrustedAuthorities.Parse(CertificateAuthority.Of(cluster, Role.Server).TrustedPem);
        return new()
        {
            Step = cluster.AuthorityStep,
            Phase = cluster.Rotation?.Phase ?? RotationPhase.RotationNone,
            Fingerprints = { trusted.All.Select(a => Convert.ToHexStringLower(SHA256.HashData(a.RawData))) },
            Behind = { RotationRules.Behind(state, await AskServersAsync(cluster, cancellation), proposals.NowMs) },
        };
    }

    public async Task<AuthorityStatus> AdvanceAsync(
        AdvanceAuthorityRequest request, Caller caller, CancellationToken cancellation)
    {
        var status = await StatusAsync(cancellation);
        if (status.Step != request.FromStep)
            return status;
        if (RotationRules.Obstacle(status.Phase, status.Behind, request.Force) is { } obstacle)
            throw Refusals.Precondition(obstacle);
        var change = ChangeOf(store.State.Cluster!);
        change.FromStep = request.FromStep;
        await proposals.ProposeAsync(new() { AdvanceAuthority = change }, caller, cancellation);
        return await StatusAsync(cancellation);
    }

    private static AdvanceAuthority ChangeOf(Cluster cluster)
    {
        if (cluster.Rotation is not null)
            return cluster.Rotation.Phase == RotationPhase.RotationPrepared
                ? new() { Tokens = { NewToken(cluster, Role.Agent), NewToken(cluster, Role.Server) } } : new();
        var next = CertificateAuthority.CreateNext(cluster.Id);
        return new() { CertificatePem = next.CertificatePem, KeyPem = next.KeyPem };
    }

    private static PermanentToken NewToken(Cluster cluster, Role role)
    {
        var token = JoinToken.Create(role, TrustedAuthorities.Parse(cluster.Rotation.OtherCertificatePem).All[0]);
        return new() { Joins = RevocationCheck.KindOf(role), Token = token.ToString(), Hash = TokenCheck.Hash(token) };
    }

    private async Task<Dictionary<string, int>> AskServersAsync(Cluster cluster, CancellationToken cancellation)
    {
        var steps = await Task.WhenAll(cluster.Servers.Select(async server => (server.Id, Step:
            server.Id == identity.Current.Id ? identity.Current.Trusted.Step
                : (await ServerLevels.FactsOfAsync(server, identity, cancellation))?.AuthorityStep)));
        return steps.Where(s => s.Step is not null).ToDictionary(s => s.Id, s => s.Step!.Value);
    }
}

using Orchestrator.Model.State;

namespace Orchestrator.Model.Policies;

/// <summary>The permits by which the owner of a stack gives something to its previews.</summary>
public static class DataPermits
{
    public const string Data = "preview:data", Outside = Openings.OutsidePermit, SecretKind = "preview-secret";

    public const string Ports = Openings.PortsPermit;

    /// <summary>Returns whether the change gives away only what the stack has, so that its own owner may make it.
    /// </summary>
    public static bool AreAllOf(UpdatePolicyRequest update) =>
        update is { HasReplicas: false, HasNanoCpus: false, HasMemoryBytes: false, Demands: null }
        && update.Allow.Concat(update.Deny).ToList() is [_, ..] permits
        && permits.TrueForAll(permit => permit.Split(':')[0] is "preview" or SecretKind);

    /// <summary>Returns whether the preview's parent has a permit such as <see cref="Data"/>.</summary>
    public static bool Allow(AccountRecords accounts, string preview, string permit) =>
        accounts.PolicyOf(PreviewNames.RootOf(preview)).Permits.Contains(permit);

    public static bool Share(AccountRecords accounts, string preview, string secret) =>
        Permits.Allow(accounts.PolicyOf(PreviewNames.RootOf(preview)).Permits, new Need("", SecretKind, secret));
}

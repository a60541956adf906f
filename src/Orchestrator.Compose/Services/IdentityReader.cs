using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Compose.Services;

/// <summary>
/// Reads the x-orc- keys for services whose replicas have a stable identity. A successor then gets the same host name
/// and volumes as the replica that it replaces. These keys may be at the service or under deploy.
/// </summary>
internal static class IdentityReader
{
    public static readonly Dictionary<string, Action<Field, ServiceDraft>> OwnKeys = new()
    {
        ["x-orc-identity"] = ReadIdentity,
        ["x-orc-fence-after"] = ReadFenceAfter,
        ["x-orc-volume-overlap"] = ReadOverlap,
    };

    private static void ReadIdentity(Field field, ServiceDraft service)
    {
        service.Spec.StableIdentity = field.OneOf("stable") is not null;
        service.Stack.Afterwards(() =>
        {
            if (service.Spec.Mode != ServiceMode.Replicated)
                field.RefuseKey(
                    "needs `deploy.mode: replicated`, because only the replicas of such services have numbers that "
                    + "stay the same");
            if (service.Spec.Update?.Order == RolloutOrder.StartFirst || service.Spec.Rollback?.Order == RolloutOrder.StartFirst)
                field.RefuseKey(
                    "cannot be used with `order: start-first`, because two replicas with the same number would then "
                    + "run at the same time; leave `order` out");
            if (service.Spec.Update?.BlueGreen == true)
                field.RefuseKey(
                    "cannot be used with `x-orc-blue-green`, because two replicas with the same number would then run "
                    + "at the same time; leave one of them out");
            field.WarnIf(service.Spec.Update?.Parallelism > 1,
                "replaces the replicas one after the other, so `parallelism` has no effect");
        });
    }

    private static void ReadOverlap(Field field, ServiceDraft service)
    {
        service.Spec.VolumeOverlap = field.Flag() ?? false;
        service.Stack.Afterwards(() => field.RefuseIf(
            service.Spec is { StableIdentity: true, VolumeOverlap: true },
                "cannot be used with `x-orc-identity: stable`, which never runs two replicas with the same number at "
                + "the same time; leave one of them out"));
    }

    private static void ReadFenceAfter(Field field, ServiceDraft service)
    {
        if (ValueReaders.Duration(field) is not { } afterMs)
            return;
        service.Spec.FenceAfterMs = afterMs;
        if (afterMs is < StableIdentity.FenceAfterMsMin or > StableIdentity.FenceAfterMsMax)
            field.Expected("10s to 24h");
        service.Stack.AtLast(() => field.WarnIf(
            !service.Spec.IsFenced() && !(service.Spec.WritesData() && WriterLeases.IsOnlyWriter(service.Spec)),
            "has no effect without x-orc-identity: stable, x-orc-standby, or an only replica on a file server"));
    }
}

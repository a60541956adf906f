using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Backups;

/// <summary>Sums up the parts of the state that a recovery needs. It leaves out what changes by itself and is found out
/// again, such as replicas and sessions.</summary>
public static class RecoveryDigest
{
    private const int DigestBytes = 12;

    public static string Of(ClusterState state)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var line in OfStacks(state).Concat(OfData(state)).Concat(OfAccess(state)))
            hash.AppendData(Encoding.UTF8.GetBytes($"{line}\n"));
        return Convert.ToHexStringLower(hash.GetHashAndReset(), 0, DigestBytes);
    }

    private static IEnumerable<string> OfStacks(ClusterState state) =>
    [
        .. state.Stacks.Values.Where(stack => stack.Preview is null)
            .Select(stack => $"{stack.Name} {stack.Revision} {stack.RenamedTo}"),
        .. state.Services.Values.Where(service => service.Run is null && !PreviewNames.IsPreview(service.Stack))
            .Select(service => $"{service.Id} {service.SpecRevision} {service.Stopped} "
                + $"{(service.Spec.Autoscale is null ? service.Spec.Replicas : 0)}"),
        .. state.Secrets.Values.Where(secret => !PreviewNames.IsPreview(secret.Stack))
            .Select(secret => $"{secret.Version} {secret.KeyId}"),
        .. state.Sources.Values.Select(source => $"{source.Id} {source.SettingsRevision}"),
    ];

    private static IEnumerable<string> OfData(ClusterState state) =>
    [
        .. state.Nodes.Keys,
        .. from volume in state.Volumes.Values
           where !PreviewNames.IsPreview(volume.Stack)
           from copy in volume.Copies
           select $"{volume.Name} {volume.KnownAs} {copy.NodeId} {copy.Arrival} {copy.Filled} {copy.LeftBehind} "
               + $"{copy.Identity?.Generation}",
        .. (state.Cluster?.VolumeSchedules ?? []).Select(schedule =>
            $"{schedule.Volume} {schedule.Node} {schedule.Secrets?.Version} {TextOf(schedule.Record.Plan)}"),
    ];

    private static IEnumerable<string> OfAccess(ClusterState state) =>
    [
        .. state.Accounts.Users.Values.Select(TextOf), .. state.Accounts.Groups.Values.Select(TextOf),
        .. state.Accounts.Policies.Values.Select(TextOf),
        .. state.Accounts.Made.Where(made => made.Kind != LoginKind.Join)
            .Select(made => made.Rests() ? $"{made.Id} rests" : made.Id),
        .. state.Access.Administrators.Keys, .. state.Access.Revocations.Values.Select(TextOf),
        .. state.Registry.Users.Keys, state.Cluster?.LockedKey.ToBase64() ?? "",
    ];

    private static string TextOf(IMessage message) => Convert.ToBase64String(message.ToByteArray());
}

using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Reporting;

/// <summary>
/// Checks the replicas, networks and volumes that a machine reports after the cluster was restored from a backup.
/// </summary>
public static class HoldingsCheck
{
    private const int NameMost = 255, PathMost = 1024, AddressMost = 45, AddressesMost = 64, SlotMost = 1_000_000;

    // The limits of size let a replica and its networks fit into one change of the Raft log.
    private const int SpecBytesMost = 512 << 10, NetworkBytesMost = 8 << 10;

    private const uint VniMost = (1 << 24) - 1;

    // The last millisecond of the year 9999. DateTimeOffset supports no later times.
    private const long TimeMost = 253_402_300_799_999;

    /// <returns>The report without its invalid parts. For each of these, a sentence is added to the remarks.</returns>
    public static Holdings Check(Holdings told, Remarks remarks) => new()
    {
        NodeNumber = told.NodeNumber,
        Manifests = { told.Manifests },
        Replicas =
        {
            Good(told.Replicas, IsGood, r => $"replica {r.ReplicaId} of {r.ServiceId}", remarks)
                .DistinctBy(r => r.ReplicaId).Select(r => Check(r, remarks)),
        },
        Networks = { Good(told.Networks, IsGood, n => $"network {n.Id}", remarks) },
        Volumes = { Good(told.Volumes, IsGood, v => $"volume {v.Name}", remarks).DistinctBy(v => v.Name) },
    };

    private static IEnumerable<T> Good<T>(
        IEnumerable<T> all, Func<T, bool> isGood, Func<T, string> nameOf, Remarks remarks)
    {
        foreach (var one in all)
            if (isGood(one))
                yield return one;
            else
                remarks.Add($"{ShortText.Of(nameOf(one), NameMost)} has impossible values, so the cluster ignores it");
    }

    private static bool IsGood(FoundReplica replica) => replica is { Spec.Container: not null, Observed: not null }
        && IsName(replica.ReplicaId) && IsName(replica.Service) && PreviewNames.IsStack(replica.Stack)
        && replica.ServiceId == ServiceIds.Of(replica.Stack, replica.Service) && replica.Slot is > 0 and <= SlotMost
        && Enum.IsDefined(replica.Observed.State) && Enum.IsDefined(replica.Observed.Health)
        && replica.Spec.CalculateSize() <= SpecBytesMost && IsGood(replica.Spec);

    // Checks only the values with which the cluster computes. All others concern only the machine that has the replica.
    private static bool IsGood(ServiceSpec spec) => Enum.IsDefined(spec.Mode)
        && spec.FenceAfterMs is >= 0 and <= StableIdentity.FenceAfterMsMax
        && spec.Container.StopGracePeriodMs is >= 0 and <= TimeMost
        && (spec.Reservations is not { } room
            || (room.NanoCpus is >= 0 and <= MachineLimits.NanoCpus
                && room.MemoryBytes is >= 0 and <= MachineLimits.Bytes));

    private static FoundReplica Check(FoundReplica replica, Remarks remarks)
    {
        var next = replica.Clone();
        var observed = next.Observed;
        observed.Message =
            remarks.Within(ShortText.MessageMost, observed.Message, $"the message of replica {replica.ReplicaId}");
        observed.Message = ReportedWords.Protect(observed);
        observed.Restarts = Math.Max(0, observed.Restarts);
        PortReports.Limit(observed);
        observed.UnchangedPaths.Clear();
        observed.Addresses.Clear();
        foreach (var (network, address) in replica.Observed.Addresses.Take(AddressesMost))
            if (NetworkNames.IsGood(network) && address.Length <= AddressMost)
                observed.Addresses[network] = address;
        return next;
    }

    private static bool IsGood(Network network) => network.CalculateSize() <= NetworkBytesMost
        && NetworkNames.IsGood(network.Id) && network.Vni is > 0 and <= VniMost
        && (network.Ipv6Subnet.Length == 0 || Ipv6Subnet.TryParse(network.Ipv6Subnet, out _))
        && Subnet.TryParse(network.Subnet, out var subnet)
        && network.Shares.All(s => s.Number >= subnet.FirstShare && s.Number < subnet.FirstShare + subnet.ShareCount)
        && network.Shares.DistinctBy(s => s.Number).Count() == network.Shares.Count;

    public static bool IsGood(StoredVolume volume) =>
        (IsName(volume.Name) || IsPath(volume.Name)) && volume.Arrival.Length <= NameMost
        && volume.CreatedMs is >= 0 and <= TimeMost && DataIdentities.IsGood(volume.Identity);

    public static bool IsGood(ReplacedFiles files) => IsName(files.Id) && (IsName(files.Volume) || IsPath(files.Volume))
        && files.ReplacedMs is >= 0 and <= TimeMost && files.Reason.Length <= NameMost
        && !files.Reason.Any(char.IsControl) && DataIdentities.IsGood(files.Identity);

    private static bool IsPath(string text) => text.Length <= PathMost && !text.Any(char.IsControl)
        && text == DataPaths.Normalize(text) && DataPaths.MayHoldData(text);

    private static bool IsName(string text) =>
        text.Length is > 0 and <= NameMost && text.All(c => c > ' ' && c != '/' && !char.IsControl(c));
}

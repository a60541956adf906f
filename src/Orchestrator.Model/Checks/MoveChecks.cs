using Orchestrator.Model.Findings;
using Orchestrator.Model.Placement;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Checks;

/// <summary>Names the data that follows a change to another node, and stops the change if that data has no place.
/// </summary>
internal static class MoveChecks
{
    /// <param name="isReturn">A return to an earlier version is the way out of trouble, so it is not refused.</param>
    public static IEnumerable<ChangeFinding> Of(
        ClusterState before, ClusterState after, ChangeFacts facts, bool isReturn)
    {
        var all = VolumeDepartures.Of(after);
        var known = all.Count == 0 ? [] : VolumeDepartures.Of(before);
        return from departure in all
               where !known.Any(old => old.From.Id == departure.From.Id && old.Volumes.Any(departure.Has)
                   && old.From.MovesVolumes == departure.From.MovesVolumes)
               select Describe(departure, facts, isReturn);
    }

    private static ChangeFinding Describe(VolumeDeparture departure, ChangeFacts facts, bool isReturn)
    {
        var (to, bytes, obstacle) = departure.Choose(facts.Room);
        if (to is null)
            return new ChangeFinding(
                isReturn ? FindingKind.DataMoves : FindingKind.NoRoomForData, departure.Volumes[0],
                departure.DescribeStay(obstacle!),
                departure.From.MovesVolumes
                    ? "to stop its services until the node is active again, drain with --leave-volumes"
                    : "make room on another node, or keep the constraints and the reservations");
        var (size, ids) = (bytes > 0 ? $" ({Amount.Bytes(bytes)})" : "", departure.Services.Select(each => each.Id));
        return new ChangeFinding(
            FindingKind.DataMoves, departure.Volumes[0],
            $"the cluster moves {departure.Describe()}{size} from {departure.From.Hostname} to {to.Hostname}, and "
            + $"stops {string.Join(" and ", ids)} only for the last changes");
    }
}

using Orchestrator.Engine.Containers;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Reads the limits and the restart policy of a new or updated container. Zero leaves a limit as it
/// is.</summary>
internal static class LimitRequest
{
    private const long UsualCpuPeriod = 100_000;

    public static UpdateLocalRequest Read(RequestJson host)
    {
        var changes = new UpdateLocalRequest { Restart = ReadRestart(host["RestartPolicy"]) };
        var period = host["CpuPeriod"].Number is > 0 and var chosen ? chosen : UsualCpuPeriod;
        Take(host["CpuQuota"], quota => changes.NanoCpus = (long)(Math.Max(0, quota) * 1e9 / period));
        Take(host["NanoCpus"], value => changes.NanoCpus = Math.Max(0, value));
        Take(host["Memory"], value => changes.MemoryBytes = Math.Max(0, value));
        Take(host["MemorySwap"], value => changes.MemorySwapBytes = value);
        Take(host["MemoryReservation"], value => changes.MemoryReservationBytes = Math.Max(0, value));
        Take(host["PidsLimit"], value => changes.Pids = Math.Max(0, value));
        Take(host["CpuShares"], value => changes.CpuShares = Math.Max(0, value));
        // An unread weight gives a warning, whereas the kernel would fail the start.
        if (host.HasValue("BlkioWeight") && DiskWeights.AreSupported())
            Take(host["BlkioWeight"], _ => changes.BlkioWeight = host["BlkioWeight"].SmallNumber);
        if (host["CpusetCpus"].Text is { Length: > 0 } cpus)
            changes.CpusetCpus = cpus;
        if (host["CpusetMems"].Text is { Length: > 0 } memories)
            changes.CpusetMems = memories;
        return changes;
    }

    private static void Take(RequestJson field, Action<long> set)
    {
        if (field.Number != 0)
            set(field.Number >= -1 ? field.Number : throw field.Refuse("-1 or more"));
    }

    private static LocalRestart? ReadRestart(RequestJson restart) => restart["Name"].Text.Length == 0 ? null : new()
    {
        Attempts = restart["MaximumRetryCount"].SmallNumber,
        Policy = restart["Name"].Text switch
        {
            "always" => LocalRestartPolicy.Always,
            "unless-stopped" => LocalRestartPolicy.UnlessStopped,
            "on-failure" => LocalRestartPolicy.OnFailed,
            _ => LocalRestartPolicy.Never,
        },
    };
}

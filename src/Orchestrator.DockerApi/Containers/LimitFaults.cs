using System.Globalization;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Finds the limits and restart policies that Docker refuses, for a new or an updated container.</summary>
internal static class LimitFaults
{
    private const long MinMemoryBytes = 6 << 20, MinPeriodUs = 1000, MaxPeriodUs = 1_000_000;

    public static IEnumerable<string> Find(RequestJson host) =>
        OfMemory(host).Concat(OfCpus(host)).Concat(OfRestart(host["RestartPolicy"]))
            .Concat(OfSet(host["CpusetCpus"].Text, "cpus", "CPUs", "/sys/devices/system/cpu/online"))
            .Concat(OfSet(host["CpusetMems"].Text, "mems", "memory nodes", "/sys/devices/system/node/online"))
            .Concat(host["BlkioWeight"].NaturalNumber is 0 or (>= 10 and <= 1000) ? []
                : ["Range of blkio weight is from 10 to 1000"]);

    // The value -1 removes a limit.
    private static IEnumerable<string> OfMemory(RequestJson host)
    {
        var (memory, reservation) = (host["Memory"].Number, host["MemoryReservation"].Number);
        if (memory is < MinMemoryBytes and not (0 or -1))
            yield return "Minimum memory limit allowed is 6MB";
        if (host["MemorySwap"].Number is > 0 and var swap && swap < memory)
            yield return "Minimum memoryswap limit should be larger than memory limit, because it counts both";
        if (host["MemorySwappiness"].Number is (< -1 or > 100) and var swappiness)
            yield return $"Invalid value: {swappiness}, valid memory swappiness range is 0-100";
        if (reservation is > 0 and < MinMemoryBytes)
            yield return "Minimum memory reservation allowed is 6MB";
        if (memory > 0 && memory < reservation)
            yield return "Minimum memory limit can not be less than memory reservation limit";
    }

    private static IEnumerable<string> OfCpus(RequestJson host)
    {
        var (share, period, quota) = (host["NanoCpus"].Number, host["CpuPeriod"].Number, host["CpuQuota"].Number);
        var count = Environment.ProcessorCount;
        if (share > 0 && (period > 0 || quota > 0))
            yield return $"Conflicting options: Nano CPUs and CPU {(period > 0 ? "Period" : "Quota")}; set only one";
        if (share < -1 || share > count * 1_000_000_000L)
            yield return $"Range of CPUs is from 0.01 to {count}.00, the number of cores of this machine";
        if (period is not 0 and (< MinPeriodUs or > MaxPeriodUs))
            yield return $"CPU cfs period can not be less than 1ms; expected {MinPeriodUs} to {MaxPeriodUs}";
        if (quota is > 0 and < MinPeriodUs)
            yield return $"CPU cfs quota can not be less than 1ms; expected {MinPeriodUs} or more";
    }

    private static IEnumerable<string> OfRestart(RequestJson policy)
    {
        const string words = "invalid restart policy";
        var (name, attempts) = (policy["Name"].Text, policy["MaximumRetryCount"].Number);
        if (name is not ("" or "no" or "always" or "unless-stopped" or "on-failure"))
            yield return $"{words}: unknown policy '{name}'; expected no, always, unless-stopped or on-failure";
        if (name is not ("" or "on-failure") && attempts != 0)
            yield return $"{words}: maximum retry count can only be used with 'on-failure'";
        if (name == "on-failure" && attempts < 0)
            yield return $"{words}: maximum retry count cannot be negative";
    }

    private static IEnumerable<string> OfSet(string set, string field, string members, string listOfMachine)
    {
        if (set.Length == 0)
            yield break;
        var available = File.Exists(listOfMachine) ? File.ReadAllText(listOfMachine).Trim() : set;
        if (FindHighest(set) is not { } highest)
            yield return $"Invalid value {set} for cpuset {field}: expected numbers such as 0,2-3";
        else if (highest > FindHighest(available))
            yield return $"Requested {members} are not available - requested {set}, available: {available}";
    }

    /// <returns>Null if the set is malformed.</returns>
    private static int? FindHighest(string set)
    {
        var numbers = Array.ConvertAll(
            set.Split(',', '-'), text => int.TryParse(text, CultureInfo.InvariantCulture, out var one) ? one : -1);
        return numbers.Contains(-1) ? null : numbers.Max();
    }
}

using Orchestrator.Compose.Fields;
using Orchestrator.Model;

namespace Orchestrator.Compose.Services;

/// <summary>
/// Reads limits that are directly at the service, such as <c>mem_limit</c>. If <c>deploy.resources</c> has the same
/// limit, the two values must be equal.
/// </summary>
internal static class LimitReader
{
    private const long UsualPeriod = 100_000, UsableMemoryBytes = 1 << 20;
    private const string OneDisk = "write `weight`, which applies to all disks";

    private static readonly Keys<Resources> s_blockKeys = new("blkio_config", new Dictionary<string, string>
    {
        ["weight_device"] = OneDisk,
        ["device_read_bps"] = OneDisk,
        ["device_read_iops"] = OneDisk,
        ["device_write_bps"] = OneDisk,
        ["device_write_iops"] = OneDisk,
    })
    {
        { "weight", (f, r) => r.BlkioWeight = f.Integer(10, 1000) ?? 0 },
    };

    public static void Cpus(Field field, ServiceDraft service) =>
        Limit(field, service, ValueReaders.NanoCpus(field), "cpus", r => r.NanoCpus, (r, v) => r.NanoCpus = v);

    public static void CpuPeriod(Field field, ServiceDraft service)
    {
        service.CpuPeriod = field.Integer(1000, 1_000_000);
        service.Afterwards(() => field.WarnIf(!service.HasCpuQuota,
            "has no effect without `cpu_quota`; add that, or leave this out"));
    }

    /// <summary>
    /// Reads cpu_quota: the microseconds of CPU time in each <c>cpu_period</c>. Together they give a number of cores.
    /// </summary>
    public static void CpuQuota(Field field, ServiceDraft service)
    {
        service.HasCpuQuota = true;
        if (field.Integer(-1) is not ({ } quota and > 0))
            return;
        service.Afterwards(() =>
        {
            var cpus = quota * 1_000_000_000L / (service.CpuPeriod ?? UsualPeriod);
            Limit(field, service, cpus, "cpus", r => r.NanoCpus, (r, v) => r.NanoCpus = v);
        });
    }

    public static void Memory(Field field, ServiceDraft service) =>
        Limit(field, service, MemoryLimit(field), "memory", r => r.MemoryBytes, (r, v) => r.MemoryBytes = v);

    public static long? MemoryLimit(Field field)
    {
        var bytes = ValueReaders.Bytes(field);
        field.WarnIf(bytes is > 0 and < UsableMemoryBytes,
            $"is only {Amount.Bytes(bytes ?? 0)}, in which no program starts; add a unit, such as 64M");
        return bytes;
    }

    public static void Pids(Field field, ServiceDraft service) =>
        Limit(field, service, field.Integer(-1) is > 0 and { } pids ? pids : null, "pids", r => r.Pids, (r, v) => r.Pids = v);

    public static void MemoryReservation(Field field, ServiceDraft service)
    {
        if (ValueReaders.Bytes(field) is { } bytes and > 0)
            service.Afterwards(() =>
                Set(field, service.Spec.Reservations ??= new Resources(), bytes, "reservations.memory", r => r.MemoryBytes, (r, v) => r.MemoryBytes = v));
        service.LimitField = field;
    }

    public static void MemorySwap(Field field, ServiceDraft service)
    {
        var unlimited = field.Node is Yaml.YamlScalar { Value: "-1" };
        if ((unlimited ? -1 : ValueReaders.Bytes(field)) is { } bytes)
            // The swap limit counts memory and swap together, so it is checked against the memory limit. That limit may
            // come later in the file, so do this last.
            service.Afterwards(() => service.Afterwards(() => SetSwap(field, service.Limits, bytes)));
    }

    public static void BlockIo(Field field, ServiceDraft service) => s_blockKeys.Read(field, service.Limits);

    public static string Cores(Field field)
    {
        const string accepted = "cores such as \"0-2,4\"";
        var text = field.Written(accepted) ?? "0";
        if (!text.Split(',').All(range => range.Split('-') is { Length: 1 or 2 } ends && ends.All(e => e.Length is > 0 and < 6 && e.All(char.IsAsciiDigit))))
            field.Expected(accepted);
        return text;
    }

    private static void SetSwap(Field field, Resources limits, long bytes)
    {
        if (bytes > 0 && limits.MemoryBytes == 0)
            field.Refuse(
                "is the limit for memory and swap together, so it also needs `mem_limit`, the limit for memory; add "
                + "that");
        else if (bytes > 0 && bytes < limits.MemoryBytes)
            field.Refuse(
                "is the limit for memory and swap together, so it cannot be less than `mem_limit`, the limit for "
                + "memory alone");
        limits.MemorySwapBytes = bytes;
    }

    private static void Limit(Field field, ServiceDraft service, long? value, string key, Func<Resources, long> get, Action<Resources, long> set)
    {
        if (value is { } wanted and > 0)
            service.Afterwards(() => Set(field, service.Limits, wanted, $"limits.{key}", get, set));
        if (key != "pids")
            service.LimitField = field;
    }

    private static void Set(Field field, Resources resources, long wanted, string key, Func<Resources, long> get, Action<Resources, long> set)
    {
        if (get(resources) is var said and not 0 && said != wanted)
            field.Refuse($"differs from `deploy.resources.{key}`, which sets the same value; keep one of them");
        set(resources, wanted);
    }
}

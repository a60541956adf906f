using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Services;

/// <summary>
/// Reads gpus and deploy.resources.reservations.devices. A service can ask for all GPUs of a machine, for some by their
/// names, or for a number of them.
/// </summary>
internal static class GpuReader
{
    private const string All = GpuAsks.All;

    private static readonly Keys<Asked> s_keys = new("a reserved device", new Dictionary<string, string>
    {
        ["options"] = "leave it out",
    })
    {
        { "driver", (f, a) => a.Driver = f.Text("the name of a driver such as nvidia") ?? "" },
        { "capabilities", (f, a) => a.Capabilities = ReadCapabilities(f) },
        { "count", (f, a) => a.Count = f.Node is Yaml.YamlScalar { Value: All or "-1" } ? null : f.Integer(1) ?? 1 },
        { "device_ids", (f, a) => a.Ids = [.. f.Items("a list of numbers or UUIDs").Select(ReadId)] },
    };

    /// <summary>Reads gpus, which is "all" or a list of devices.</summary>
    public static void Read(Field field, ServiceDraft service)
    {
        if (!field.IsList)
            GpuAsks.Add(service.Container, "", [], field.OneOf(All) is null ? 0 : null, []);
        else
            foreach (var item in field.Items())
                Read(item, service, isGpu: true);
    }

    public static void ReadReserved(Field field, ServiceDraft service)
    {
        foreach (var item in field.Items("a list of devices"))
            Read(item, service, isGpu: false);
    }

    /// <summary>Reads <c>runtime: nvidia</c>. That runtime takes the GPUs from a variable of the container.</summary>
    public static void ReadRuntime(Field field, ServiceDraft service)
    {
        // The files of env_file are read after all keys, so the variable is known one round later.
        service.Afterwards(() => service.Afterwards(() =>
        {
            var named = service.Container.Environment.GetValueOrDefault("NVIDIA_VISIBLE_DEVICES", All);
            if (service.Container.Gpus.Length > 0 || named is "" or "none" or "void")
                return;
            if (named.Split(',').All(IsId))
                GpuAsks.Add(service.Container, "", [], null, named.Split(','));
            else
                field.RefuseKey($"NVIDIA_VISIBLE_DEVICES is \"{named}\"; expected all, none, or GPUs such as 0,1");
        }));
    }

    private static void Read(Field item, ServiceDraft service, bool isGpu)
    {
        var asked = new Asked();
        var before = item.Report.ErrorCount;
        s_keys.Read(item, asked);
        if (item.Report.ErrorCount > before)
            return;
        isGpu |= asked.Capabilities.Any(GpuAsks.IsCapability) || asked.Driver == "cdi";
        if (!isGpu && asked.Capabilities.Count == 0)
            item.Refuse("has no `capabilities`; add `capabilities: [gpu]`");
        else if (asked is { Ids.Count: > 0, HasCount: true })
            item.Refuse("has both count and device_ids; keep one of them");
        else if (!isGpu)
            Reserve(item, service, asked.Capabilities[0], asked.Count);
        else if (asked.Count + service.Container.CountedGpus() > GpuAsks.MaxCount)
            item.Refuse($"asks for more than {GpuAsks.MaxCount} GPUs; write a lower count, or `count: all`");
        else
            GpuAsks.Add(service.Container, asked.Driver, asked.Capabilities, asked.Count, asked.Ids);
    }

    private static void Reserve(Field item, ServiceDraft service, string kind, int? count)
    {
        if (count is null)
        {
            item.Refuse(
                $"asks for all devices with the capability {kind}, which is possible only for gpu; write a "
                + "number as `count`, and list the device files under `devices` of the service");
            return;
        }
        var generic = (service.Spec.Reservations ??= new Resources()).Generic;
        generic[kind] = (generic.TryGetValue(kind, out var before) ? before : 0) + count.Value;
        service.Stack.AtLast(() => item.RefuseIf(
            service.Container is { Devices.Count: 0, Gpus.Length: 0, Privileged: false },
            "only chooses nodes with enough devices, but gives containers no access to them; also list the device "
            + "files under `devices` of the service"));
    }

    private static List<string> ReadCapabilities(Field field) =>
        [.. field.Items("a list of capabilities such as [gpu]").Select(each => each.Text("a capability") ?? "")];

    private static string ReadId(Field item)
    {
        var id = item.Written("the number of a GPU") ?? "0";
        if (!IsId(id))
            item.Expected("the number or the UUID of a GPU, such as \"0\"");
        return id;
    }

    private static bool IsId(string text) => GpuAsks.IsName(text) || GpuAsks.IsCdiName(text);

    private sealed class Asked
    {
        private int? _count;

        public string Driver { get; set; } = "";

        public List<string> Capabilities { get; set; } = [];

        public bool HasCount { get; private set; }

        /// <summary>The number of devices, or null for all of them, which is the default.</summary>
        public int? Count
        {
            get => _count;
            set => (_count, HasCount) = (value, true);
        }

        public IReadOnlyList<string> Ids { get; set; } = [];
    }
}

using System.Buffers.Text;
using Google.Protobuf.Collections;
using Orchestrator.Model.Networks;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Reporting;

/// <summary>Limits what a machine may report about itself when its agent registers.</summary>
public static class RegisterCheck
{
    private const int HostnameMost = 253, TextMost = 200, LabelsMost = 100, LabelMost = 1000, AddressesMost = 100, ResourcesMost = 100;
    private const int KeyBytes = 32, MaxDevices = 256;

    /// <summary>
    /// Only administrators can set labels with this prefix, and a joining machine cannot. So a service with a
    /// constraint on such a label never runs on a machine that has chosen the label itself.
    /// </summary>
    private const string ProtectedPrefix = "protected.";

    /// <summary>Returns the reason why the node may not register, or null if it may.</summary>
    public static string? Refusal(ClusterState state, Register register)
    {
        if (register.Hostname.Length is 0 or > HostnameMost || register.Hostname.Any(c => char.IsControl(c) || char.IsWhiteSpace(c)))
            return $"the hostname '{ShortText.Of(register.Hostname, 50)}' cannot be used; it must have 1 to "
                + $"{HostnameMost} characters and no spaces (--hostname of `orcd agent` sets another one)";
        var description = register.Description ?? new();
        foreach (var address in MainAddresses(description))
        {
            if (!IsAddress(address))
                return $"'{ShortText.Of(address, 50)}' is no IP address: --address and --data-address take one, or the name of an interface";
            var holder = Rivals(state, register).FirstOrDefault(n => MainAddresses(n.Description).Contains(address));
            if (holder is not null)
                return $"{address} is the address of node {holder.Hostname} ({holder.Id}), which is up: each node "
                    + "needs its own, or --outbound-only if it is behind NAT";
        }
        return PublicTraffic.FindObstacle(state, register);
    }

    /// <returns>The message without the parts that break a rule. The reasons are added to the remarks.</returns>
    public static Register Check(ClusterState state, Register register, Remarks remarks) => new()
    {
        NodeId = register.NodeId,
        Hostname = register.Hostname,
        Description = Description(state, register, remarks),
        Labels = { Labels(register, remarks) },
        Replicas = { ObservedCheck.Check(state, register.NodeId, register.Replicas, remarks) },
        Process = remarks.Within(TextMost, register.Process, "process"),
        Stop = Enum.IsDefined(register.Stop) ? register.Stop : PlannedStop.StopNone,
    };

    private static NodeDescription Description(ClusterState state, Register register, Remarks remarks)
    {
        var next = register.Description?.Clone() ?? new();
        (next.NanoCpus, next.ReservedNanoCpus) = (Cpus(next.NanoCpus), Cpus(next.ReservedNanoCpus));
        (next.MemoryBytes, next.ReservedMemoryBytes) = (Bytes(next.MemoryBytes), Bytes(next.ReservedMemoryBytes));
        next.DataPort = (int)remarks.Within(0, ushort.MaxValue, next.DataPort, "data_port");
        next.ImagePort = (int)remarks.Within(0, ushort.MaxValue, next.ImagePort, "image_port");
        next.DataMtu = (int)remarks.Within(0, ushort.MaxValue + 1, next.DataMtu, "data_mtu");
        (next.Os, next.Architecture) = (remarks.Within(TextMost, next.Os, "os"), remarks.Within(TextMost, next.Architecture, "architecture"));
        (next.Version, next.Kernel) = (remarks.Within(TextMost, next.Version, "version"), remarks.Within(TextMost, next.Kernel, "kernel"));
        Put(next.GenericResources, remarks.First(ResourcesMost, next.GenericResources, "resources").Where(r => r.Key.Length is > 0 and <= TextMost)
            .ToDictionary(r => r.Key, r => remarks.Within(0, MachineLimits.Countable, r.Value, $"resource {r.Key}")));
        next.StandbyObstacle = remarks.Within(TextMost, next.StandbyObstacle, "standby_obstacle");
        next.GpuObstacle = remarks.Within(TextMost, next.GpuObstacle, "gpu_obstacle");
        CheckDevices(next.Gpus, remarks);
        CheckDevices(next.DeviceNames, remarks);
        CheckTrials(next, remarks);
        CheckOwnership(state, register, next, remarks);
        return next;

        long Cpus(long value) => remarks.Within(0, MachineLimits.NanoCpus, value, "nano_cpus");
        long Bytes(long value) => remarks.Within(0, MachineLimits.Bytes, value, "memory_bytes");
    }

    private static void CheckDevices(RepeatedField<string> names, Remarks remarks)
    {
        var kept = remarks.First(MaxDevices, names, "devices").Select(name => remarks.Within(TextMost, name, "device"))
            .ToList();
        names.Clear();
        names.Add(kept);
    }

    private static void CheckTrials(NodeDescription next, Remarks remarks)
    {
        var trials = next.Isolations.Where(trial => Enum.IsDefined(trial.Level)).DistinctBy(t => t.Level).ToList();
        next.Isolations.Clear();
        next.Isolations.Add(trials.Select(trial => new IsolationTrial
        {
            Level = trial.Level, Obstacle = remarks.Within(2 * TextMost, trial.Obstacle, "the obstacle to isolation"),
        }));
    }

    private static Dictionary<string, string> Labels(Register register, Remarks remarks)
    {
        if (register.Labels.Keys.Any(IsProtected))
            remarks.Add(
                $"only an administrator can give a node labels that begin with '{ProtectedPrefix}' (`orc node label`)");
        return remarks.First(LabelsMost, register.Labels, "labels")
            .Where(l => l.Key.Length is > 0 and <= LabelMost && !IsProtected(l.Key))
            .ToDictionary(l => l.Key, l => remarks.Within(LabelMost, l.Value, $"label {l.Key}"), StringComparer.Ordinal);
    }

    private static bool IsProtected(string label) =>
        label.StartsWith(ProtectedPrefix, StringComparison.OrdinalIgnoreCase);

    private static void CheckOwnership(ClusterState state, Register register, NodeDescription next, Remarks remarks)
    {
        var (key, others) = (next.WireguardKey, Others(state, register).ToList());
        if (key.Length > 0 && (!IsKey(key) || others.Any(n => n.Description.WireguardKey == key)))
        {
            remarks.Add(
                "its WireGuard key is damaged or belongs to another node, so its containers cannot use encrypted "
                + "networks");
            next.WireguardKey = "";
        }
        // Other nodes use these addresses to recognise requests from this node. So remove an address that is the main
        // address of another node. Other equal addresses stay, because several nodes may have the same address on a
        // bridge.
        var taken = Rivals(state, register).SelectMany(n => MainAddresses(n.Description)).ToHashSet();
        var own = remarks.First(AddressesMost, next.OwnAddresses, "addresses").Where(IsAddress).ToList();
        foreach (var address in own.Where(taken.Contains))
            remarks.Add($"{address} is another node's address");
        next.OwnAddresses.Clear();
        next.OwnAddresses.AddRange(own.Where(a => !taken.Contains(a)));
    }

    private static IEnumerable<Node> Others(ClusterState state, Register register) => state.Nodes.Values.Where(n => n.Id != register.NodeId);

    // No node sends packets to the address of an outbound-only one, so that address may repeat.
    private static IEnumerable<Node> Rivals(ClusterState state, Register register) =>
        register.Description is { OutboundOnly: true } ? []
        : Others(state, register).Where(n => n is { Status: NodeStatus.NodeReady, Description.OutboundOnly: false });

    private static IEnumerable<string> MainAddresses(NodeDescription? description) =>
        new[] { description?.Address ?? "", description?.DataAddress ?? "" }.Where(a => a.Length > 0 && !a.StartsWith("127.", StringComparison.Ordinal));

    private static bool IsAddress(string text) =>
        text.Length is > 0 and <= 45 && text.All(c => char.IsAsciiHexDigit(c) || c is '.' or ':')
        && (text.Contains(':') || text.Split('.').Length == 4);

    private static bool IsKey(string text) => text.Length == 44 && Base64.IsValid(text, out var bytes) && bytes == KeyBytes;

    private static void Put(Google.Protobuf.Collections.MapField<string, long> field, Dictionary<string, long> values)
    {
        field.Clear();
        field.Add(values);
    }
}

using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Stacks;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>A cluster that lists the risks of each change, and then makes it in any case.</summary>
internal sealed class RiskyCluster
{
    public RiskyCluster(params IEnumerable<string> nodes)
    {
        Cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Newest } });
        foreach (var node in nodes.DefaultIfEmpty("a"))
            Cluster.AddNode(node);
    }

    public FakeCluster Cluster { get; } = new FakeCluster();

    public ChangeFacts Facts { get; set; } = ChangeFacts.None;

    public static ServiceSpec Db(MountSpec mount, string name = "db", string image = "postgres:17") =>
        Specs.Service(name, image: image).With(spec => spec.Container.Mounts.Add(
            new MountSpec(mount) { Target = mount.Target.Length > 0 ? mount.Target : "/data" }));

    public static MountSpec Volume(string name) => new MountSpec { Source = name };

    public static MountSpec Path(string path) => new MountSpec { Type = MountType.Bind, Source = path };

    public static ServiceSpec Unnamed(string name = "db") =>
        Specs.Service(name, image: "postgres:17").With(spec => spec.Container.UnnamedVolumes.Add("/data"));

    public Operation Put(string stack, params IEnumerable<ServiceSpec> services)
    {
        var spec = Specs.Stack(stack, services).WithItsVolumes();
        KeptVolumes.Resolve(Cluster.State, spec);
        return Specs.Put(spec);
    }

    public IReadOnlyList<Risk> Apply(params IEnumerable<ServiceSpec> services) => Do(Put("shop", services));

    public IReadOnlyList<Risk> Examine(params IEnumerable<Operation> operations) =>
        [.. Find(operations).Where(finding => finding.Id.Length > 0).Select(finding => finding.ToRisk())];

    public IReadOnlyList<ChangeFinding> Find(params IEnumerable<Operation> operations) =>
        ChangeFindings.Of(Cluster.State, new Change { NowMs = Cluster.NowMs, Operations = { operations } }, Facts);

    public IReadOnlyList<Risk> Do(params Operation[] operations)
    {
        var risks = Examine(operations);
        Cluster.Do(operations);
        Cluster.Settle();
        return risks;
    }

    public List<Finding> Reminders => [.. DataReminders.Of(Cluster.State)];

    /// <summary>Makes a change, and returns its notes, too.</summary>
    public IReadOnlyList<ChangeFinding> DoAsScript(Operation operation)
    {
        var findings = Find(operation);
        Do(operation);
        return findings;
    }

    public void Schedule(string volume, string node = "") => Cluster.Do(new Operation
    {
        PutVolumeSchedule = new VolumeSchedule
        {
            Volume = volume, Node = node, TimeoutMs = 60_000,
            Record = new BackupRecord { Plan = new BackupPlan { Place = "/mnt", Schedule = "0 2 * * *", Keep = 3 } },
        },
    });
}

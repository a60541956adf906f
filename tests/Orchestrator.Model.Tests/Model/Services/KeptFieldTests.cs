using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Tests.Model.Updates;
using Xunit;

namespace Orchestrator.Tests.Model.Services;

/// <summary>Each field of a spec belongs to a version, or an undo keeps its later edits.</summary>
public sealed class KeptFieldTests
{
    private static readonly Dictionary<string, Action<ServiceSpec>> Edits = new()
    {
        ["replicas"] = spec => spec.Replicas = 3,
        ["ports"] = spec => spec.Ports.Add(new PortSpec { Published = 8002, Target = 80 }),
        ["depends_on"] = spec => spec.DependsOn.Add(new Dependency { Service = "db" }),
        ["constraints"] = spec => spec.Constraints.Add("node.hostname==n1"),
        ["restart"] = spec => spec.Restart = new RestartPolicy { DelayMs = 500 },
        ["labels"] = spec => spec.Labels["team"] = "shop",
        ["update"] = spec => spec.Update = new RolloutPolicy { DelayMs = 100 },
        ["rollback"] = spec => spec.Rollback = new RolloutPolicy { DelayMs = 100 },
        ["spread"] = spec => spec.Spread.Add("node.labels.zone"),
        ["max_replicas_per_node"] = spec => spec.MaxReplicasPerNode = 5,
        ["affinity"] = spec => spec.Affinity.Add("db"),
        ["anti_affinity"] = spec => spec.AntiAffinity.Add("web"),
        ["strategy"] = spec => spec.Strategy = PlacementStrategy.Binpack,
        ["priority"] = spec => spec.Priority = 10,
        ["preempts"] = spec => (spec.Priority, spec.Preempts) = (10, true),
        ["drain_ms"] = spec => spec.DrainMs = 1000,
        ["default_keys"] = spec => spec.SetDrain((30_000, IsDefault: true)),
        ["autoscale"] = spec => spec.Autoscale = new Autoscale { Min = 1, Max = 4, CpuPercent = 50 },
        ["http"] = spec => spec.Route("shop.test"),
        ["min_available"] = spec => spec.MinAvailable = 1,
        ["min_available_percent"] = spec => (spec.MinAvailable, spec.MinAvailablePercent) = (50, true),
        ["dns_round_robin"] = spec => spec.DnsRoundRobin = true,
        ["prefer_local"] = spec => spec.PreferLocal = true,
        ["sticky"] = spec => spec.Sticky = true,
        ["allow"] = spec => spec.Allow = new Callers(),
        ["auto_update"] = spec => spec.AutoUpdate = new AutoUpdate(),
        ["sleep"] = spec => spec.Sleep = new SleepSpec(),
        ["stays_awake"] = spec => spec.StaysAwake = true,
    };

    // An edit of the last ones makes no version, but they describe the image or the mounts of one.
    private static readonly string[] OfVersion =
    [
        "name", "container", "networks", "limits", "reservations", "platform", "mode", "network_mode",
        "stable_identity", "fence_after_ms", "egress", "volume_overlap", "image_platforms", "partner_platforms",
    ];

    private static readonly string[] OfDemands = ["demanded_egress", "raised"];

    public static TheoryData<string> Fields => [.. Edits.Keys];

    [Fact]
    public void Each_field_has_a_row() => Assert.Equal(
        ServiceSpec.Descriptor.Fields.InDeclarationOrder().Select(each => each.Name).Order(),
        Edits.Keys.Concat(OfVersion).Concat(OfDemands).Concat(["job", "has_lease"]).Order());

    [Theory, MemberData(nameof(Fields))]
    public void An_undo_keeps_an_edit(string name)
    {
        var story = new UpdateStory(Web("one"), Specs.Service("db"));
        story.Apply(Web("two"), Specs.Service("db"));
        story.Apply(Web("two").With(Edits[name]), Specs.Service("db"));

        Assert.Null(story.Undo());

        Assert.Equal(Specs.Stack("shop", Web("one").With(Edits[name])).Services[0], story.Web.Spec);
    }

    [Fact]
    public void An_undo_keeps_a_new_schedule()
    {
        static ServiceSpec Job(string image, string schedule) => new ServiceSpec(Web(image))
        {
            Job = new JobSpec { Cron = new CronSpec { Schedule = schedule } },
            Restart = new RestartPolicy { Condition = RestartCondition.None },
        };
        var story = new UpdateStory(Job("one", "@daily"));
        story.Apply(Job("two", "@daily"));
        story.Apply(Job("two", "@weekly"));

        story.Undo();

        Assert.Equal(("one", "@weekly"), (story.Web.Spec.Container.Image, story.Web.Spec.Job.Cron.Schedule));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void An_undo_keeps_the_guards_that_came_with_a_version_unless_it_must_open_routes(bool opens)
    {
        var story = new UpdateStory(Web("one").Route("shop.test").Route("api.test"));
        var guarded = Web("two").Route("shop.test", "/admin").Route("api.test");
        foreach (var route in guarded.Http)
            route.Options = new RouteOptions { Allow = { "10.0.0.0/8" } };
        story.Apply(guarded.Route("shop.test"));

        var undo = new SteerRollout { ServiceId = "shop/web", Verb = RolloutVerb.RolloutUndo, OpensRoutes = opens };
        story.Cluster.Do(new Operation { SteerRollout = undo });

        string[] expected = opens ? [] : ["api.test/", "shop.test/admin"];
        Assert.Equal(expected, story.Web.Spec.Http.Where(route => route.IsProtected()).Select(r => r.Host + r.Path));
    }

    private static ServiceSpec Web(string image) => Specs.Service("web", image: image).Reserve(0.1, 10);
}

using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Stacks;
using Xunit;
using static Orchestrator.Tests.Model.Risks.RiskyCluster;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>The keys that our messages advise cost no data without a finding.</summary>
public sealed class AdvisedKeyTests
{
    private const string Postgres = "/var/lib/postgresql/data", Uploads = "/uploads";

    private readonly RiskyCluster _shop = new RiskyCluster("a", "b");

    [Theory]
    [InlineData(Postgres, "missing", "other-data")]
    [InlineData(Postgres, "empty", "other-data")]
    [InlineData(Postgres, "files", "untied-data")]
    [InlineData(Postgres, "no answer", "untied-data")]
    [InlineData(Uploads, "missing", "untied-data")]
    public void A_shared_path_is_a_risk_only_for_a_database_that_another_node_is_missing(
        string target, string other, string kind)
    {
        _shop.Apply(Bound(target));
        LetOtherNodeHave(other);

        Assert.Equal(kind, Assert.Single(_shop.Find(_shop.Put("shop", Shared(target)))).Kind.Name);
    }

    [Fact]
    public void The_old_files_of_a_move_make_a_shared_database_a_risk()
    {
        _shop.Apply(Bound(Postgres));
        var snapshot = _shop.Cluster.State.ToSnapshot().Clone();
        snapshot.Volumes.Single().Copies.Add(new VolumeCopy { NodeId = Other, Filled = true, LeftBehind = true });
        var change = new Change { Operations = { _shop.Put("shop", Shared(Postgres)) } };

        var findings = ChangeFindings.Of(
            Orchestrator.Model.State.ClusterState.FromSnapshot(snapshot), change, ChangeFacts.None);

        Assert.Equal(FindingKind.OtherData, Assert.Single(findings).Kind);
    }

    [Fact]
    public void A_node_that_the_constraints_forbid_makes_no_risk()
    {
        _shop.Apply(Bound(Postgres));
        LetOtherNodeHave("missing");

        var findings = _shop.Find(_shop.Put("shop", Shared(Postgres).With(KeepOnHome)));

        Assert.Equal(FindingKind.UntiedData, Assert.Single(findings).Kind);
    }

    [Theory, InlineData("missing", 1), InlineData("files", 0), InlineData("no answer", 0)]
    public void A_drain_stops_before_a_shared_database_starts_empty(string other, int risks)
    {
        _shop.Apply(Shared(Postgres));
        LetOtherNodeHave(other);

        var findings = _shop.Find(DrainOfHome());

        Assert.Equal(Enumerable.Repeat(FindingKind.OtherData, risks), findings.Select(finding => finding.Kind));
    }

    [Theory, InlineData(Postgres, 1), InlineData(Uploads, 0)]
    public void A_new_service_with_such_a_key_is_a_question_only_for_a_database(string target, int questions)
    {
        Assert.Equal(questions, _shop.Examine(_shop.Put("shop", Shared(target))).Count);
        Assert.Equal(questions, _shop.Examine(_shop.Put("shop", Ephemeral(target))).Count);
    }

    [Fact]
    public void Files_that_nothing_has_changed_may_be_untied()
    {
        _shop.Apply(Bound(Uploads));
        _shop.Facts = new ChangeFacts { Survey = (_, _) => new DataSurvey { IsUnchanged = true } };

        Assert.Empty(_shop.Find(_shop.Put("shop", Shared(Uploads))));
    }

    [Theory, InlineData(Postgres), InlineData(Uploads)]
    public void A_volume_with_files_that_becomes_ephemeral_stops_a_script_once(string target)
    {
        _shop.Apply(Named(target));

        var findings = _shop.DoAsScript(_shop.Put("shop", Ephemeral(target)));

        Assert.Equal(FindingKind.UntiedData, Assert.Single(findings).Kind);
        Assert.Empty(_shop.DoAsScript(_shop.Put("shop", Ephemeral(target).With(db => db.Container.Image += ".1"))));
        Assert.Empty(_shop.DoAsScript(_shop.Put("shop", Named(target))));
    }

    [Fact]
    public void The_removal_of_a_key_asks_before_the_service_returns_to_older_files()
    {
        _shop.Apply(Named(Uploads));
        _shop.Apply(Ephemeral(Uploads));
        var home = Home;
        _shop.Do(DrainOfHome());
        _shop.Cluster.Settle(60_000);
        _shop.Cluster.Drain(home, Availability.Active);

        var finding = Assert.Single(_shop.DoAsScript(_shop.Put("shop", Named(Uploads))));

        Assert.EndsWith($"would return to its earlier files in volume shop_data on {home}", finding.Problem);
        Assert.Equal(home, Home);
    }

    [Theory, InlineData(Postgres, false), InlineData(Uploads, true)]
    public void No_message_advises_such_a_key_for_a_database(string target, bool isAdvised)
    {
        var startsFirst = Bound(target).With(db => db.Update = new RolloutPolicy { Order = RolloutOrder.StartFirst });
        _shop.Apply(Bound(target));
        var atUpdate = Assert.Single(OverlapWarnings.Resolve(Specs.Stack("shop", startsFirst)));
        _shop.Do(DrainOfHome());
        var atDrain = _shop.Cluster.Live("db").Single().Message;

        Assert.Equal(isAdvised, atUpdate.Contains("x-orc-volume-overlap", StringComparison.Ordinal));
        Assert.Equal(isAdvised, atDrain.Contains("x-orc-shared", StringComparison.Ordinal));
    }

    private string Home => _shop.Cluster.Live("db").Single().NodeId;

    private string Other => Home == "a" ? "b" : "a";

    private static ServiceSpec Bound(string target) => Db(new MountSpec(Path("/srv/files")) { Target = target });

    private static ServiceSpec Named(string target) => Db(new MountSpec(Volume("data")) { Target = target });

    private static ServiceSpec Shared(string target) => Bound(target).With(db => db.Container.Mounts[0].Shared = true);

    private static ServiceSpec Ephemeral(string target) =>
        Named(target).With(db => db.Container.Mounts[0].Ephemeral = true);

    private void KeepOnHome(ServiceSpec spec) => spec.Constraints.Add($"node.hostname=={Home}");

    private Operation DrainOfHome() =>
        new Operation { UpdateNode = new UpdateNode { NodeId = Home, Availability = Availability.Drain } };

    private void LetOtherNodeHave(string content)
    {
        var home = Home;
        var other = content == "no answer" ? null
            : new DataSurvey { IsMissing = content == "missing", IsEmpty = content == "empty" };
        _shop.Facts = new ChangeFacts { Survey = (_, node) => node == home ? new DataSurvey() : other };
    }
}

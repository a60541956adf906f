using Orchestrator.Model;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model.Standbys;
using Xunit;
using static Orchestrator.Tests.Model.Volumes.DataCluster;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>Existing data gets its identity with the upgrade, and not before all servers can compute it.</summary>
public sealed class IdentityLevelTests
{
    private static readonly Operation s_raise =
        new Operation { RaiseFormatLevel = new RaiseFormatLevel { Level = FormatLevel.Fourth } };

    [Fact]
    public void The_upgrade_names_all_data_and_changes_no_replica()
    {
        var cluster = Start(Specs.Service("db").Mount("data").Bind("/srv/files"), FormatLevel.Third);
        cluster.Move("b");
        var before = cluster.State.Replicas.Values.ToList();

        cluster.Do(s_raise);
        cluster.Settle();

        Assert.Equal(before, cluster.State.Replicas.Values);
        Assert.All([Data, "/srv/files"], name => Assert.Equal(
            DataOrder.Newer,
            DataIdentities.Compare(cluster.Copy("b", name).Identity, cluster.Copy("a", name).Identity)));
        Assert.Null(cluster.WhyNotStart("b"));
    }

    [Theory]
    [InlineData(FormatLevel.Third), InlineData(FormatLevel.Fourth)]
    public void Copies_that_were_made_at_one_moment_are_no_rivals(int level)
    {
        var cluster = Start(Specs.Service("db", 0), level);
        cluster.Apply(Specs.Service("many", 0).Mount("data").With(s => s.Mode = ServiceMode.Global));

        cluster.Do(s_raise);

        Assert.Equal(4, cluster.State.Volumes[Data].Copies.Select(copy => copy.Identity.Id).Distinct().Count());
    }

    [Fact]
    public void A_backup_from_before_the_upgrade_knows_the_files_that_were_moved_after_it()
    {
        var cluster = Start(level: FormatLevel.Third);
        var backup = cluster.State;
        cluster.Do(s_raise);
        cluster.Move("b");
        var last = cluster.State;
        cluster.RestoreAlone(backup);
        cluster.Do(s_raise);

        foreach (var node in (string[])["b", "a"])
            cluster.ReturnFrom(last, node);

        Assert.Equal(["b"], cluster.Holders());
    }

    [Fact]
    public void Below_the_level_the_new_operations_are_refused()
    {
        var story = new StandbyStory(level: FormatLevel.Third);
        Operation[] operations =
        [
            story.Cluster.Keep("a"), new Operation { AnnounceStop = new AnnounceStop { NodeId = "a" } },
            story.Group.Change(new ChangeStandby { TrimsExtenders = true }),
            story.Group.Change(new ChangeStandby { Compare = new StandbyComparisons() }),
        ];

        Assert.All(operations, operation => Assert.NotNull(story.Cluster.Propose(operation).Refusal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_machine_that_joins_anew_inherits_the_identity_but_not_with_older_files(bool isCurrent)
    {
        var cluster = Start();
        var old = cluster.State.FilesOn("a");
        cluster.Move("b");
        cluster.Move("a");
        var current = cluster.State.FilesOn("a");
        cluster.PowerOff("a");
        cluster.Do(NodeRemoval.Operations(cluster.State, cluster.State.Nodes["a"], force: true));
        cluster.Join("new");

        var report = new MachineReport { FormerIds = { "a" }, Volumes = { isCurrent ? current : old } };
        cluster.Do([.. Orchestrator.Model.Reporting.MachineNews.Of(cluster.State, "new", report)]);
        cluster.Settle();

        Assert.Equal(isCurrent ? "new" : "", cluster.Place());
        Assert.Equal(isCurrent ? current : [], cluster.State.FilesOn("new"));
    }
}

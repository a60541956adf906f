using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model.Backups;
using Orchestrator.Tests.Model.Risks;
using Xunit;

using static Orchestrator.Tests.Model.Backups.BackedUpCluster;

namespace Orchestrator.Tests.Model.Rehearsals;

public sealed class RehearsalSpecTests
{
    private const string Copy = "shop.r";

    private readonly BackedUpCluster _cluster = new BackedUpCluster();

    private static ServiceSpec Db => Service("db", Volume("data"));

    [Fact]
    public void A_proof_is_closed_despite_all_permits_and_judges_only_services_with_data()
    {
        var web = Specs.Service("web", replicas: 3).Route("shop.test")
            .With(spec => spec.Ports.Add(new PortSpec { Target = 80, Published = 8080 }));
        _cluster.Apply("shop", Db, web);
        var permits = new UpdatePolicyRequest { Stack = "shop", Allow = { "preview:outside", "preview:ports" } };
        _cluster.Cluster.Do(new Operation { ChangeAccounts = new ChangeAccounts { UpdatePolicy = permits } });

        var proof = Start(Plan(RehearsalKind.Proof));

        Assert.Equal(["db"], proof.Judged);
        Assert.Equal($"{Copy}_data shop_data", proof.Volumes.Select(each => $"{each.Name} {each.Source}").Single());
        Assert.True(_cluster.State.Networks[$"{Copy}_default"].Closed);
        Assert.Equal((1, 0, 0), proof.Spec.Services.Where(each => each.Name == "web")
            .Select(each => (each.Replicas, each.Ports.Count, each.Http.Count)).Single());
        Assert.True(PreviewGates.NeedsCopy(_cluster.State, _cluster.State.Stacks[Copy]));
    }

    [Fact]
    public void No_apply_can_put_other_code_into_a_restored_copy()
    {
        _cluster.Apply("shop", Db);
        var put = Start(Plan(RehearsalKind.Restore)).ToPut("ann");
        put.PreviewData = null;

        var result = _cluster.Cluster.Propose(new Operation { PutStack = put });

        Assert.Contains("cannot be applied again", result.Refusal?.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(RehearsalKind.Restore, Right.View, Right.View)]
    [InlineData(RehearsalKind.Restore, Right.Logs, Right.Own)]
    [InlineData(RehearsalKind.Release, Right.Logs, Right.Logs)]
    [InlineData(RehearsalKind.Release, Right.Shell, Right.Own)]
    public void Only_roles_on_the_parent_count(RehearsalKind kind, Right used, Right needed)
    {
        _cluster.Apply("shop", Db);
        Start(Plan(kind));

        Assert.Equal((needed, "shop"), RehearsalRights.Needed(_cluster.State, used, Copy));
        Assert.Equal((used, "shop.pr"), RehearsalRights.Needed(_cluster.State, used, "shop.pr"));
    }

    [Fact]
    public void A_service_that_reaches_its_node_is_left_out_with_those_that_need_it()
    {
        var proxy = Specs.Service("proxy").With(spec => spec.Container.Privileged = true);
        var app = Service("app", Volume("files"))
            .With(spec => spec.DependsOn.Add(new Dependency { Service = "proxy" }));
        _cluster.Apply("shop", Db, proxy, app);

        var proof = Start(Plan(RehearsalKind.Proof));

        Assert.Equal(["db"], proof.Spec.Services.Select(service => service.Name));
        Assert.Equal("the copy lacks service app: it needs service proxy", proof.Notes[0]);
        Assert.Null(Plan(RehearsalKind.Release).Obstacle);
        Assert.StartsWith(
            "service proxy cannot run in a copy", Plan(RehearsalKind.Release, "proxy").Obstacle,
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_release_also_judges_the_services_that_it_changes()
    {
        _cluster.Apply("shop", Db, Specs.Service("web"), Specs.Service("mailer"));

        Assert.Equal(["db", "web"], Plan(RehearsalKind.Release, "web").Judged.Order());
    }

    [Fact]
    public void A_release_awaits_the_end_of_a_migration_on_which_no_service_depends()
    {
        static ServiceSpec Unrestarted(string name) =>
            Specs.Service(name).With(spec => spec.Restart = new RestartPolicy { Condition = RestartCondition.None });
        _cluster.Apply("shop", Db, Unrestarted("migrate"), Unrestarted("worker"));
        _cluster.Cluster.End(_cluster.Cluster.Live("migrate").Single(), exitCode: 0);
        _cluster.Cluster.Settle();

        Assert.Equal(["migrate"], Plan(RehearsalKind.Release, "migrate").ChangeAt(1).Completing);
    }

    [Theory]
    [InlineData(false, "service db has no backup of shop_log"), InlineData(true, null)]
    public void A_volume_without_a_backup_fails_the_proof_unless_the_file_leaves_it_out(bool isLeftOut, string? gap)
    {
        _cluster.Apply("shop", Service("db", Volume("data"), new MountSpec { Source = "log", NoBackup = isLeftOut }));

        var proof = Plan(RehearsalKind.Proof, hasBackup: data => data.Name == "shop_data");

        Assert.Equal((gap, "the copy begins without the files of shop_log"), (proof.Gap, proof.Notes.Single()));
    }

    [Fact]
    public void The_volumes_of_a_service_go_to_one_node_that_has_no_data_of_production()
    {
        _cluster.Apply("shop", Service("db", Volume("data"), Volume("log")), Service("app", Volume("files")));
        _cluster.Cluster.AddNode("b");

        var places = RehearsalPlace.Of(_cluster.State, Plan(RehearsalKind.Proof)).ToList();

        Assert.Equal([1, 2], places.Select(place => place.Volumes.Count).Order());
        Assert.All(places, place => Assert.Equal(["b", "a"], place.Nodes.Select(node => node.Hostname)));
    }

    private Rehearsal Plan(RehearsalKind kind, string changed = "", Func<DataCopy, bool>? hasBackup = null)
    {
        var spec = PresentStacks.WithVersions(_cluster.State, "shop");
        spec.Services.FirstOrDefault(service => service.Name == changed)?.Container.Image = "app:2";
        var source = new RehearsalSource(
            _cluster.State, "shop", kind == RehearsalKind.Release ? null : hasBackup ?? (_ => true));
        return new RehearsalSpec(_cluster.State, spec, source, kind, "r").Plan();
    }

    private Rehearsal Start(Rehearsal rehearsal)
    {
        _cluster.Cluster.Do(new Operation { PutStack = rehearsal.ToPut("ann") });
        return rehearsal;
    }
}

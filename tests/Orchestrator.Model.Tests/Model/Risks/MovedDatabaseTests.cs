using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Xunit;
using static Orchestrator.Tests.Model.Risks.RiskyCluster;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>A database leaves the stack "shop" for the stack "infra" of the same repository.</summary>
public sealed class MovedDatabaseTests
{
    private readonly RiskyCluster _cluster = new RiskyCluster();

    private static ServiceSpec Web => Specs.Service("web");

    private static ServiceSpec Database => Db(new MountSpec { Source = "data", Target = "/var/lib/postgresql" });

    [Theory, InlineData(false), InlineData(true)]
    public void Its_arrival_stops_until_the_volume_has_followed(bool isStackRemoved)
    {
        _cluster.Do(Put("shop", Web, Database));
        var removal = new Operation { RemoveStack = new RemoveStack { Name = "shop" } };
        Assert.Empty(_cluster.Do(isStackRemoved ? removal : Put("shop", Web)));

        var risk = Assert.Single(_cluster.Examine(Put("infra", Database)));
        Assert.Contains("`orc volume rename shop_data infra_data`", risk.Remedy);
        _cluster.Do(new Operation { RenameVolume = new RenameVolume { Name = "shop_data", To = "infra_data" } });

        Assert.Empty(_cluster.Do(Put("infra", Database)));
        Assert.Equal(["shop_data"], _cluster.Cluster.State.Volumes.Keys);
    }

    [Fact]
    public void Its_departure_stops_if_it_has_just_begun_empty_in_the_other_stack()
    {
        _cluster.Do(Put("shop", Web, Database));
        _cluster.Cluster.Skip(1000);
        Assert.Empty(_cluster.Do(Put("infra", Database)));

        Assert.Contains("infra/db", Assert.Single(_cluster.Examine(Put("shop", Web))).Problem);
        _cluster.Do(Specs.Scale("infra/db", 0));
        _cluster.Do(new Operation { PutVolume = new PutVolume { Name = "infra_data", NodeId = "a", Arrival = "x" } });

        Assert.Empty(_cluster.Examine(Put("shop", Web)));
    }

    [Fact]
    public void Two_databases_that_have_run_side_by_side_are_different_ones()
    {
        _cluster.Do(Put("infra", Database));
        _cluster.Cluster.Skip(1000);
        _cluster.Do(Put("shop", Web, Database));

        Assert.Empty(_cluster.Examine(Put("shop", Web)));
    }

    [Theory, InlineData("other repository"), InlineData("second copy"), InlineData("no database")]
    public void Other_new_services_go_on(string difference)
    {
        var service = difference == "no database" ? Db(Volume("data")) : Database;
        _cluster.Do(Put("shop", Web, service));
        _cluster.Do(Put("shop", Web));
        var put = Put("infra", service);
        if (difference == "other repository")
            put.PutStack.Project.Identity.Remote = "forge/wiki";
        if (difference == "second copy")
        {
            _cluster.Do(put);
            put = From("infra", "", _cluster.Put("staging", service));
        }

        Assert.Empty(_cluster.Examine(put));
    }

    [Theory, InlineData("mono", 1), InlineData("other", 0)]
    public void The_stacks_of_a_Git_source_have_one_repository(string source, int risks)
    {
        Operation Commit(string from, string stack, params ServiceSpec[] services)
        {
            var put = _cluster.Put(stack, services);
            put.PutStack.Origin = new GitOrigin { Source = from };
            return put;
        }
        _cluster.Do(Commit("mono", "shop", Web, Database));
        _cluster.Do(Commit("mono", "shop", Web));

        Assert.Equal(risks, _cluster.Examine(Commit(source, "infra", Database)).Count);
    }

    private Operation Put(string stack, params ServiceSpec[] services) =>
        From(stack, "compose.yaml", _cluster.Put(stack, services));

    private Operation From(string directory, string namedBy, Operation put)
    {
        var identity = new ProjectIdentity { Directory = directory, Remote = "forge/mono", InRepository = directory };
        put.PutStack.Project = new ProjectRecord { Identity = identity, NamedBy = namedBy };
        _cluster.Facts = new ChangeFacts { NamedBy = namedBy };
        return put;
    }
}

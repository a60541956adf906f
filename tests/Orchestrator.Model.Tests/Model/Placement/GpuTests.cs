using Orchestrator.Model;
using Orchestrator.Model.Placement;
using Xunit;

namespace Orchestrator.Tests.Model.Placement;

public sealed class GpuTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public GpuTests() =>
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Newest } });

    [Fact]
    public void Replicas_get_different_GPUs_while_any_node_has_a_free_one_and_then_share_within_their_stack()
    {
        AddNode("a", "nvidia.com/gpu=0", "nvidia.com/gpu=1", "nvidia.com/gpu=2");
        AddNode("b", "nvidia.com/gpu=0");

        Assert.Equal("a0 a1 a2 b0", Apply("shop", Asking("any", replicas: 4)));
        Assert.Equal("a0 a1 a2 b0 b0", Apply("shop", Asking("any", replicas: 5)));
        Assert.Equal("no node fits: 2 nodes lack 1 gpu", Apply("blog", Asking("any")));
    }

    [Fact]
    public void A_reservation_is_shared_with_nobody_and_is_free_after_its_end()
    {
        AddNode("a", "nvidia.com/gpu=0", "nvidia.com/gpu=1");
        var reserving = Specs.Service("keep").With(spec => spec.Reservations = new() { Generic = { ["gpu"] = 1 } });
        Apply("shop", reserving);

        Assert.Equal("a0 a1 a1", Apply("shop", reserving, Asking("any", replicas: 2)));
        Assert.Equal("a0,1", Apply("shop", Asking("any,any")));
    }

    [Theory]
    [InlineData("any", "nvidia", "b0"), InlineData("GPU-7", "", "b"), InlineData("any", "intel", "lack 1 intel gpu")]
    [InlineData("5", "", "have no GPU 5")]
    public void A_driver_or_a_name_chooses_the_node(string gpus, string driver, string result)
    {
        AddNode("a", "amd.com/gpu=0");
        AddNode("b", "nvidia.com/gpu=GPU-7");

        var placed = Apply("shop", Asking(gpus).With(spec => spec.Container.GpuDriver = driver));

        Assert.Equal(result, placed.Replace("no node fits: 2 nodes ", "", StringComparison.Ordinal));
    }

    [Fact]
    public void A_node_that_cannot_give_its_GPU_away_says_what_to_install()
    {
        AddNode("a");
        Apply("shop", Asking("any"));

        var verdict = PlacementReview.Of(_cluster.State, _cluster.Live("train").Single()).Single();

        Assert.Equal(("has no GPU", "install the toolkit"), (verdict.Refusal, verdict.Remedy));
    }

    private static ServiceSpec Asking(string gpus, int replicas = 1) =>
        Specs.Service("train", replicas).With(spec => spec.Container.Gpus = gpus);

    private void AddNode(string name, params string[] gpus)
    {
        _cluster.AddNode(name);
        var description = new NodeDescription(_cluster.State.Nodes[name].Description)
        {
            Gpus = { gpus }, DeviceNames = { gpus }, GenericResources = { ["gpu"] = gpus.Length },
            GpuObstacle = gpus.Length == 0 ? "install the toolkit" : "",
        };
        _cluster.Do(new Operation { PutNode = new PutNode { Id = name, Hostname = name, Description = description } });
    }

    private string Apply(string stack, params ServiceSpec[] services)
    {
        _cluster.Do(Specs.Put(Specs.Stack(stack, services)));
        _cluster.Settle(30_000);
        var live = _cluster.State.Replicas.Values.Where(replica => replica.Stack == stack && replica.IsLive());
        var places = live.Select(each => each.IsPlaced() ? each.NodeId + string.Join(',', each.Gpus) : each.Message);
        return string.Join(' ', places.Order());
    }
}

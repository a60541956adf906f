using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Xunit;
using static Orchestrator.Tests.Model.Images.Pushes;

namespace Orchestrator.Tests.Model.Images;

/// <summary>Tests which nodes have the images of the cluster's registry.</summary>
public sealed class CopyPlanTests
{
    private readonly FakeCluster _cluster = new();

    private RegistryManifest Pushed => _cluster.State.Registry.Find("shop/web", Digest(1))!;

    [Fact]
    public void Copies_spread_over_the_nodes()
    {
        AddNodes("a", "b", "c", "d");
        for (var i = 0; i < 30; i++)
            _cluster.Do(Push(Image(i), "a", $"{i}"));
        Plan();
        Assert.Equal([30, 10, 10, 10], _cluster.State.Nodes.Keys.Select(Held));
    }

    [Fact]
    public void A_drained_node_is_released_when_another_one_has_the_image()
    {
        AddNodes("a", "b", "c");
        PushAndCopy();
        _cluster.Drain("a");
        Plan();
        Assert.Equal("a b|c", Holders());
        Plan();
        Assert.Equal("a b|c", Holders());
        _cluster.Do(Report("c", Digest(1)));
        Plan();
        Assert.Equal("b c|", Holders());
    }

    [Fact]
    public void A_report_from_before_the_request_does_not_count()
    {
        AddNodes("a", "b", "c");
        PushAndCopy();
        var late = new Operation { ReportCopy = new() { NodeId = "b", Digest = Digest(1), Revision = Revision("b") } };
        _cluster.Do(Copies(ask: "c"));
        _cluster.Do(Report("c", Digest(1)));
        _cluster.Do(Copies(release: "b"));
        Assert.Equal("a c|", Holders());
        _cluster.Do(Copies(ask: "b"));

        _cluster.Do(late);
        Assert.Equal("a c|b", Holders());
        late.ReportCopy.Revision = Revision("b");
        _cluster.Do(late);
        Assert.Equal("a b c|", Holders());
    }

    [Fact]
    public void A_silent_node_gets_a_successor_after_ten_minutes()
    {
        AddNodes("a", "b", "c");
        PushAndCopy();
        _cluster.PowerOff("b");
        _cluster.Sleep(CopyPlan.LostAfterMs - 1);
        Assert.Empty(CopyPlan.Next(_cluster.State, _cluster.NowMs));
        _cluster.Sleep(1);
        Plan();
        Assert.Equal("a b|c", Holders());
        // The node returns first, so the new copy is not needed any more.
        _cluster.Return("b");
        Plan();
        Assert.Equal("a b|", Holders());
    }

    [Fact]
    public void Copies_on_nodes_that_have_not_returned_since_a_restore_do_not_count()
    {
        AddNodes("a", "b", "c");
        PushAndCopy();
        _cluster.Cut("a", "b");
        _cluster.Do(Push(Image(1), "c", "latest"));
        // A restored cluster begins with all nodes as ready, even if they were down at the time of the backup.
        _cluster.Do(new[] { "a", "b" }.Select(node =>
            new Operation { SetNodeStatus = new() { NodeId = node, Status = NodeStatus.NodeReady } }));
        _cluster.Restore(_cluster.State);
        Plan();
        Assert.Equal("a b c|", Holders());
    }

    [Fact]
    public void Copies_that_have_moved_since_the_backup_are_kept_after_a_restore()
    {
        AddNodes("a", "b", "c", "d");
        PushAndCopy();
        var backup = _cluster.State;
        foreach (var node in new[] { "c", "d" })
            _cluster.Do(Copies(ask: node), Report(node, Digest(1)));
        _cluster.Do(Copies(release: "a"), Copies(release: "b"));
        Assert.Equal("c d|", Holders());
        _cluster.Restore(backup);
        Plan();
        Assert.Equal("c d|", Holders());
    }

    [Fact]
    public void A_node_that_cannot_fetch_the_image_is_replaced()
    {
        AddNodes("a", "b", "c");
        _cluster.Do(Push(Image(1), "a", "latest"));
        Plan();
        Assert.Equal("a|b", Holders());
        _cluster.Do(Report("b", Digest(1), failed: true));
        Plan();
        Assert.Equal("a|c", Holders());
        // With no other node left, this one goes on trying.
        _cluster.Do(Report("c", Digest(1), failed: true));
        Plan();
        Assert.Equal("a|c", Holders());
        _cluster.Do(Report("c", Digest(1)));
        Assert.Empty(Pushed.Failed);
    }

    [Fact]
    public void A_node_that_lost_the_image_fetches_it_again()
    {
        AddNodes("a", "b");
        PushAndCopy();
        _cluster.Do(Report("b", Digest(1), failed: true));
        Plan();
        Assert.Equal("a|b", Holders());
    }

    [Fact]
    public void The_setting_decides_how_many_nodes_have_an_image()
    {
        AddNodes("a", "b", "c");
        _cluster.Do(new Operation { PutCluster = new() { Id = "test", FormatLevel = FormatLevel.Newest } });
        PushAndCopy();
        _cluster.Do(new Operation { UpdateCluster = new() { RegistryCopies = 3 } });
        Plan();
        Assert.Equal("a b|c", Holders());
        _cluster.Do(Report("c", Digest(1)), new Operation { UpdateCluster = new() { RegistryCopies = 1 } });
        Plan();
        Assert.Single(Pushed.NodeIds);
    }

    [Fact]
    public void A_release_that_came_too_late_is_ignored()
    {
        AddNodes("a", "b", "c");
        PushAndCopy();
        var set = new SetCopies { Repository = "shop/web", Digest = Digest(1), Release = { "a" } };
        _cluster.Do(new Operation { SetCopies = set });
        Assert.Equal("a b|", Holders());
    }

    /// <summary>Whatever happens to the nodes, no decision reduces the live copies below two. When all is calm, each
    /// image comes to two nodes, and stays there.</summary>
    [Fact]
    public void No_decision_gives_up_a_copy_that_is_needed() =>
        Gen.Select(Gen.Int[0, 6], Gen.Int[0, 4], Gen.Int[0, 5]).Array[1, 60].Seeded().Sample(steps =>
        {
            var cluster = new FakeCluster();
            var nodes = new[] { "a", "b", "c", "d", "e" };
            foreach (var node in nodes)
                cluster.AddNode(node);
            foreach (var (kind, node, image) in steps)
            {
                Happen(cluster, kind, nodes[node], image);
                Decide(cluster);
            }
            cluster.Return(nodes);
            foreach (var node in nodes)
                cluster.Drain(node, Availability.Active);
            cluster.Sleep(CopyPlan.RetryAfterMs);
            for (var rounds = 0; Decide(cluster) | Confirm(cluster, _ => true); rounds++)
                Assert.True(rounds < 10, "copies move for ever");
            Assert.All(All(cluster), m => Assert.Equal((2, 0), (m.NodeIds.Count, m.AskedNodeIds.Count)));
        }, iter: 500);

    private static void Happen(FakeCluster cluster, int kind, string node, int image)
    {
        switch (kind)
        {
            case 0 when CopyRules.IsLive(cluster.State.Nodes[node]):
                cluster.Do(Push(Image(image), node, $"{image}"));
                break;
            case 1:
                cluster.PowerOff(node);
                break;
            case 2:
                cluster.Return(node);
                break;
            case 3:
                cluster.Drain(node, image % 2 == 0 ? Availability.Drain : Availability.Active);
                break;
            case 4:
                cluster.Sleep(CopyPlan.LostAfterMs / 2 * image);
                break;
            case 5:
                cluster.Do(Report(node, Digest(image), failed: true));
                break;
            default:
                Confirm(cluster, id => id == node);
                break;
        }
    }

    [Fact]
    public void A_worker_behind_a_router_is_the_last_choice_for_a_copy()
    {
        AddNodes("a", "b", "c");
        var atHome = new NodeDescription(_cluster.State.Nodes["b"].Description) { OutboundOnly = true };
        _cluster.Do(new Operation { PutNode = new PutNode { Id = "b", Hostname = "b", Description = atHome } });
        _cluster.Do(Push(Image(1), "a", "latest"));

        Plan();

        Assert.Equal("a|c", Holders());
    }

    private static bool Decide(FakeCluster cluster)
    {
        var operations = CopyPlan.Next(cluster.State, cluster.NowMs);
        var before = All(cluster).ToDictionary(m => m.Digest, m => Live(cluster, m));
        cluster.Do(operations);
        Assert.All(All(cluster), m => Assert.InRange(Live(cluster, m), Math.Min(2, before[m.Digest]), 5));
        Assert.Empty(CopyPlan.Next(cluster.State, cluster.NowMs));
        return operations.Count > 0;
    }

    private static bool Confirm(FakeCluster cluster, Func<string, bool> isMeant)
    {
        var reports = All(cluster).SelectMany(m => m.AskedNodeIds.Select(id => (Node: id, m.Digest)))
            .Where(c => isMeant(c.Node) && cluster.State.Nodes[c.Node].Status == NodeStatus.NodeReady)
            .Select(c => Report(c.Node, c.Digest)).ToList();
        cluster.Do(reports);
        return reports.Count > 0;
    }

    private static IEnumerable<RegistryManifest> All(FakeCluster cluster) =>
        cluster.State.Registry.Repositories.Values.SelectMany(r => r.Manifests.Values);

    private static int Live(FakeCluster cluster, RegistryManifest manifest) =>
        manifest.NodeIds.Count(id => CopyRules.IsLive(cluster.State.Nodes[id]));

    private void AddNodes(params IEnumerable<string> names)
    {
        foreach (var name in names)
            _cluster.AddNode(name);
    }

    private void PushAndCopy()
    {
        _cluster.Do(Push(Image(1), "a", "latest"));
        Plan();
        _cluster.Do(Report("b", Digest(1)));
        Assert.Equal("a b|", Holders());
    }

    private ulong Revision(string node) =>
        KeptManifests.Of(_cluster.State.Registry, node).Single(m => m.Digest == Digest(1)).Revision;

    private static Operation Copies(string? ask = null, string? release = null)
    {
        var set = new SetCopies { Repository = "shop/web", Digest = Digest(1) };
        if (ask is not null)
            set.Ask.Add(ask);
        if (release is not null)
            set.Release.Add(release);
        return new Operation { SetCopies = set };
    }

    private void Plan() => _cluster.Do(CopyPlan.Next(_cluster.State, _cluster.NowMs));

    private int Held(string node) => _cluster.State.Registry.On(node).Repositories.Count;

    /// <summary>The nodes that have the image, and those that shall fetch it.</summary>
    private string Holders() => $"{Sorted(Pushed.NodeIds)}|{Sorted(Pushed.AskedNodeIds)}";

    private static string Sorted(IEnumerable<string> nodes) => string.Join(' ', nodes.Order(StringComparer.Ordinal));
}

using Orchestrator.Model;
using Orchestrator.Model.Reporting;
using Xunit;

namespace Orchestrator.Tests.Model.Reporting;

/// <summary>Tests which parts of an agent's messages the servers accept.</summary>
public sealed class AgentMessageTests
{
    private readonly FakeCluster _cluster = new();
    private readonly Remarks _remarks = new();

    public AgentMessageTests()
    {
        _cluster.AddNode("a");
        _cluster.AddNode("b");
        _cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", 2))));
        _cluster.Settle();
    }

    private string On(string node) => _cluster.State.Replicas.Values.First(r => r.NodeId == node).Id;

    private Observed? Checked(string node, string replica, Observed observed) =>
        ObservedCheck.Check(_cluster.State, node, [new() { ReplicaId = replica, Observed = observed }], _remarks).SingleOrDefault()?.Observed;

    [Fact]
    public void A_long_error_is_shortened_and_its_report_gets_through()
    {
        var checkedReport = Checked("a", On("a"), new() { State = ReplicaState.Failed, ExitCode = 3, Message = $"why{new string('x', 5_000_000)}end" });
        Assert.Equal((ReplicaState.Failed, 3, ShortText.MessageMost), (checkedReport!.State, checkedReport.ExitCode, checkedReport.Message.Length));
        Assert.StartsWith("why", PrivateText.Show(checkedReport.Message), StringComparison.Ordinal);
        Assert.EndsWith("end", PrivateText.Show(checkedReport.Message), StringComparison.Ordinal);
        Assert.Single(_remarks.Texts);
    }

    [Fact]
    public void A_text_is_never_cut_within_a_character()
    {
        foreach (var most in Enumerable.Range(20, 8))
        {
            var cut = ShortText.Of(string.Concat(Enumerable.Repeat("\U0001F600", 50)), most);
            Assert.True(cut.Length <= most);
            Assert.Equal(cut, System.Text.Encoding.UTF8.GetString(System.Text.Encoding.UTF8.GetBytes(cut)));
        }
    }

    [Fact]
    public void A_node_reports_on_its_own_replicas_alone()
    {
        Assert.Null(Checked("a", On("b"), new() { State = ReplicaState.Failed }));
        Assert.Single(_remarks.Texts);
        Assert.Null(Checked("a", "reaped", new() { State = ReplicaState.Failed }));
        Assert.Single(_remarks.Texts);
    }

    [Fact]
    public void A_machine_cannot_give_itself_a_protected_label()
    {
        var register = new Register
        {
            NodeId = "c", Hostname = "c", Labels = { ["protected.pci"] = "true", ["zone"] = "a" },
        };
        Assert.Equal(["zone"], RegisterCheck.Check(_cluster.State, register, _remarks).Labels.Keys);
        Assert.Contains("only an administrator", Assert.Single(_remarks.Texts), StringComparison.Ordinal);
    }

    [Fact]
    public void A_replicas_address_is_one_of_its_node()
    {
        var (network, a, b) = (_cluster.State.Networks.Values.Single(), _cluster.State.Nodes["a"].Number,
            _cluster.State.Nodes["b"].Number);
        string AddressOn(int block) => $"{string.Join('.', network.Subnet.Split('.')[..2])}.{block}.9";
        Assert.Equal(AddressOn(a), Checked("a", On("a"), new() { State = ReplicaState.Running, Addresses = { [network.Id] = AddressOn(a) } })!.Addresses[network.Id]);
        Assert.Empty(_remarks.Texts);
        Assert.Empty(Checked("a", On("a"), new() { State = ReplicaState.Running, Addresses = { [network.Id] = AddressOn(b) } })!.Addresses);
        Assert.Empty(Checked("a", On("a"), new() { State = ReplicaState.Running, Addresses = { [network.Id] = "8.8.8.8", ["none"] = "10.0.0.1" } })!.Addresses);
        Assert.Equal(2, _remarks.Texts.Count);
    }

    [Fact]
    public void Load_counts_for_own_replicas_and_known_services_with_possible_numbers()
    {
        var report = new UsageReport
        {
            Replicas = { new ReplicaUsage { ReplicaId = On("a"), NanoCpus = -5, MemoryBytes = 7 }, new ReplicaUsage { ReplicaId = On("b"), NanoCpus = 1 }, new ReplicaUsage { ReplicaId = On("a") } },
            Routes =
            {
                new RouteUsage { ServiceId = "shop_web", RequestsPerSecond = double.NaN }, new RouteUsage { ServiceId = "none", RequestsPerSecond = 1 },
                new RouteUsage { ServiceId = _cluster.State.Services.Keys.Single(), RequestsPerSecond = 2 }, new RouteUsage { ServiceId = _cluster.State.Services.Keys.Single(), RequestsPerSecond = 3 },
            },
        };
        var counted = UsageCheck.Check(_cluster.State, "a", report, _remarks);
        Assert.Equal([new ReplicaUsage { ReplicaId = On("a"), MemoryBytes = 7 }], counted.Replicas);
        Assert.Equal([2.0], counted.Routes.Select(r => r.RequestsPerSecond));
    }

    [Fact]
    public void A_node_is_reached_at_an_address_and_by_a_key_of_its_own()
    {
        var key = Convert.ToBase64String(new byte[32]);
        Register Says(string node, string address, string wireguard = "", params string[] own) =>
            new() { NodeId = node, Hostname = node, Description = new() { Address = address, WireguardKey = wireguard, OwnAddresses = { own } } };
        _cluster.Do(new Operation { PutNode = new() { Id = "a", Hostname = "a", Description = Says("a", "10.0.0.1", key).Description } });

        Assert.Null(RegisterCheck.Refusal(_cluster.State, Says("a", "10.0.0.1")));
        Assert.Null(RegisterCheck.Refusal(_cluster.State, Says("b", "10.0.0.2")));
        Assert.Contains("is the address of node a (a), which is up", RegisterCheck.Refusal(_cluster.State, Says("b", "10.0.0.1")), StringComparison.Ordinal);
        var counted = RegisterCheck.Check(_cluster.State, Says("b", "10.0.0.2", key, "10.0.0.1", "10.0.0.2", "172.17.0.1", "x"), _remarks).Description;
        Assert.Equal(("", ["10.0.0.2", "172.17.0.1"]), (counted.WireguardKey, counted.OwnAddresses));
        Assert.Equal(2, _remarks.Texts.Count);
        Assert.Equal(key, RegisterCheck.Check(_cluster.State, Says("a", "10.0.0.1", key), _remarks).Description.WireguardKey);

        // Another machine may take the address of one that is down.
        _cluster.Do(new Operation { SetNodeStatus = new() { NodeId = "a", Status = NodeStatus.NodeDown } });
        Assert.Null(RegisterCheck.Refusal(_cluster.State, Says("b", "10.0.0.1")));
    }

    [Fact]
    public void Impossible_hostnames_and_addresses_are_refused_and_impossible_sizes_bounded()
    {
        Assert.NotNull(RegisterCheck.Refusal(_cluster.State, new() { NodeId = "c", Hostname = new string('h', 300) }));
        Assert.NotNull(RegisterCheck.Refusal(_cluster.State, new() { NodeId = "c", Hostname = "a\nb" }));
        Assert.NotNull(RegisterCheck.Refusal(_cluster.State, new() { NodeId = "c", Hostname = "c", Description = new() { Address = "nowhere" } }));
        var counted = RegisterCheck.Check(_cluster.State, new() { Description = new() { NanoCpus = long.MaxValue, MemoryBytes = -1, Kernel = new string('k', 9999) } }, _remarks).Description;
        Assert.True(counted is { NanoCpus: < long.MaxValue / 1000, MemoryBytes: 0, Kernel.Length: <= 200 });
    }

    [Fact]
    public void An_examined_node_says_each_thing_once_and_shortly()
    {
        var facts = FactsCheck.Check(new()
        {
            Heard = { new HeardPeer { NodeId = "b", Whole = true }, new HeardPeer { NodeId = "b" } },
            Machine = new() { Parts = { Enumerable.Repeat(new KernelPart { Name = "vxlan", Error = new string('e', 100_000) }, 5000) } },
        });
        Assert.Equal([new HeardPeer { NodeId = "b", Whole = true }], facts.Heard);
        Assert.True(facts.CalculateSize() < 1 << 20);
    }
}

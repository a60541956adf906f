using Orchestrator.Agent.Networking;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Networking;

public sealed class KeptNetworksTests
{
    [Fact]
    public void A_damaged_file_is_named()
    {
        var path = Path.GetTempFileName();
        var error = Record.Exception(() => new KeptNetworks(path).Load());
        File.Delete(path);

        Assert.StartsWith($"{path} is damaged", error?.Message, StringComparison.Ordinal);
    }

    /// <summary>A later change builds on changes that could not be applied. If the file lacked them, a removed network
    /// would return after a restart.</summary>
    [Fact]
    public void A_change_that_could_not_be_applied_is_written_with_the_next_one()
    {
        var directory = Directory.CreateTempSubdirectory();
        try
        {
            var (kept, assigned) = (new KeptNetworks(Path.Combine(directory.FullName, "networks")),
                new AssignedNetworks());
            Assignments whole = new() { Whole = true, Networks = { Network("a", 1), Network("b", 2) } };
            assigned.Merge(whole);
            kept.Save(16, [whole], assigned);

            assigned.Merge(new Assignments { RemoveNetworks = { "a" } });
            kept.NoteMissed();
            Assignments next = new() { PutNetworks = { Network("c", 1) } };
            assigned.Merge(next);
            kept.Save(16, [next], assigned);

            var read = new AssignedNetworks();
            foreach (var assignments in kept.Load().All)
                read.Merge(assignments);
            Assert.Equal(["b", "c"], read.Networks.Select(n => n.Id));
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static Orchestrator.Model.Network Network(string id, uint vni) =>
        new() { Id = id, Vni = vni, Subnet = $"10.{160 + vni}.0.0/16" };
}

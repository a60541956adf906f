using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Xunit;

namespace Orchestrator.Tests.Model.Stacks;

public sealed class StoredPartsTests
{
    [Fact]
    public void A_renamed_service_keeps_its_files_although_another_one_has_older_ones()
    {
        var cluster = new FakeCluster();
        cluster.Do(Specs.Put(Specs.Stack("shop", Reader("api"), Reader("web"))));
        foreach (var (name, version) in new[] { ("api", "old"), ("web", "new") })
            cluster.State.Services[$"shop/{name}"].Spec.Container.Mounts[0].Files = new SentFiles { Version = version };
        var edited = Specs.Stack("shop", Reader("api"), Reader("front"));

        new StoredParts(cluster.State, "shop", keepsAll: true).KeepFiles(edited, null);

        Assert.Equal(["old", "new"], edited.Services.Select(service => service.Container.Mounts[0].Files.Version));
    }

    private static ServiceSpec Reader(string name) => Specs.Service(name).Bind("/srv/shop/conf", readOnly: true);
}

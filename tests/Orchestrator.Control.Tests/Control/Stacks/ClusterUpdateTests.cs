using Orchestrator.Model;
using Orchestrator.Tests.Control.Users;
using Xunit;

namespace Orchestrator.Tests.Control.Stacks;

public sealed class ClusterUpdateTests
{
    private const string Objects = "'networks':[{'name':'n'}],'secrets':[{'name':'key','content':'MQ=='}]";

    [Fact]
    public async Task A_watch_shows_only_the_secrets_and_networks_that_its_caller_may_list()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.Owner.AskAsync("Api/CreateSecret", "'name':'shared','content':'MQ=='");
        foreach (var stack in new[] { "bank", "shop" })
            await cluster.Owner.AskAsync("Api/ApplyStackPart", $"'spec':{{'name':'{stack}',{Objects}}}");

        Assert.Equal(["bank/key", "shop/key", "/shared", "bank_n", "shop_n"], await ListAsync(cluster.Owner));
        Assert.Equal(["bank/key", "shop/key", "bank_n", "shop_n"], await ListAsync(await cluster.AsAsync("viewer")));
        var ofShop = cluster.With(await cluster.CreateTokenAsync("shop=deployer", "shop"));
        Assert.Equal(["shop/key", "shop_n"], await ListAsync(ofShop));
    }

    private static async Task<IEnumerable<string>> ListAsync(JsonCaller user)
    {
        var update = ClusterUpdate.Parser.ParseJson($"{await user.AskAsync("Api/WatchCluster")}");
        Assert.All(update.Secrets, secret => Assert.Empty(secret.Sealed));
        return [.. update.Secrets.Select(s => $"{s.Stack}/{s.Name}"), .. update.Networks.Select(network => network.Id)];
    }
}

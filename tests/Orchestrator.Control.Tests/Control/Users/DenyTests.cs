using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

[AfterGate]
public sealed class DenyTests
{
    private const string Capable = "cap_add: [NET_ADMIN]";

    [Theory]
    [InlineData(Capable, "cap:NET_ADMIN"), InlineData(Capable, "cap:*"), InlineData("privileged: true", "privileged")]
    [InlineData("ports: ['80:80']", "port:80"), InlineData("", "image:*")]
    public async Task A_denied_permission_stops_its_replicas(string keys, string permit)
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.AddNodeAsync();
        if (keys.Length == 0)
            await cluster.Owner.AskAsync("Api/CreateSecret", LoginFor(cluster));
        await ChangeAsync(cluster, "allow", permit);
        await (await cluster.AsAsync("shop=deployer")).AskAsync("Api/ApplyCompose", cluster.Shop(keys));
        await Wait.UntilAsync(() => Wanted(cluster).Exists(replica => replica.IsPlaced()), "a replica");

        Assert.Contains("service shop/web stops", await ChangeAsync(cluster, "deny", permit));

        Assert.DoesNotContain(Wanted(cluster), replica => replica.IsPlaced());
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_replica_goes_on_if_the_owner_has_applied_it_or_another_permission_covers_it(bool isOfOwner)
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.AddNodeAsync();
        await ChangeAsync(cluster, "allow", "cap:NET_ADMIN");
        if (!isOfOwner)
            await ChangeAsync(cluster, "allow", "cap:*");
        var author = isOfOwner ? cluster.Owner : await cluster.AsAsync("shop=deployer");
        await author.AskAsync("Api/ApplyCompose", cluster.Shop(Capable));
        await Wait.UntilAsync(() => Wanted(cluster).Exists(replica => replica.IsPlaced()), "a replica");

        Assert.Equal("[]", await ChangeAsync(cluster, "deny", "cap:NET_ADMIN"));

        Assert.Contains(Wanted(cluster), replica => replica.IsPlaced());
    }

    private static CreateSecretRequest LoginFor(TeamCluster cluster) => new CreateSecretRequest
    {
        Kind = SecretKind.Login, Name = cluster.Registry.Address, Labels = { ["username"] = "ops" },
        Content = Google.Protobuf.ByteString.CopyFromUtf8("any"),
    };

    private static List<Replica> Wanted(TeamCluster cluster) =>
        [.. cluster.State.Replicas.Values.Where(replica => replica.Desired == DesiredState.DesiredRunning)];

    private static async Task<string> ChangeAsync(TeamCluster cluster, string verb, string permit) =>
        $"{(await cluster.Owner.AskAsync("Api/UpdatePolicy", $"'stack':'shop','{verb}':['{permit}']"))["warnings"]}";
}

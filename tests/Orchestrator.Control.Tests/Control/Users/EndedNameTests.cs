using Grpc.Core;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

/// <summary>A first team leaves the name "shop", and all that it has written contains a marker.</summary>
[AfterGate]
public sealed class EndedNameTests
{
    private const string Marker = "zq9x", Shop = "'stack':'shop'";

    [Theory]
    [InlineData("Accounts/CreateToken"), InlineData("Accounts/InviteUser"), InlineData("Accounts/SetGroupRoles")]
    public async Task A_new_role_on_what_a_removed_stack_has_left_is_a_risk_until_the_name_ends(string method)
    {
        await using var cluster = await TeamCluster.StartAsync();
        var first = await LeaveAsync(cluster);
        const string Role = "'name':'next','grants':[{'stack':'shop','role':3}]";

        var risk = await cluster.Owner.RefusedAsync(method, Role, StatusCode.FailedPrecondition);
        await cluster.Owner.AskAsync(method, $"{Role.Replace("next", "same")},'accept':['used-name']");
        await cluster.Owner.AskAsync("Api/EndStackName", Shop);

        Assert.Matches($"roles of tokens: {Marker}.*orc stack end shop.*--accept", risk);
        await cluster.Owner.AskAsync(method, Role);
        await first.RefusedAsync("Api/ListStacks", "", StatusCode.Unauthenticated);
    }

    [Fact]
    public async Task The_next_owner_of_an_ended_name_sees_nothing_older_through_any_method()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await LeaveAsync(cluster);
        await cluster.Owner.AskAsync("Api/EndStackName", Shop);
        var next = await cluster.AsAsync("shop=owner");
        await next.AskAsync("Api/ApplyCompose", cluster.Shop());

        foreach (var (method, request, _, _) in MethodCases.All.SkipLast(3))
            Assert.DoesNotContain(Marker, $"{method} {await next.TryAsync(method, request)}");
        Assert.Contains(Marker, $"{await cluster.Owner.AskAsync("Accounts/ListAudit", Shop)}");
    }

    [Fact]
    public async Task Neither_a_name_in_use_nor_a_misspelled_one_can_end()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop());

        await cluster.Owner.RefusedAsync("Api/EndStackName", Shop, StatusCode.FailedPrecondition);
        await cluster.Owner.RefusedAsync("Api/EndStackName", "'stack':'shpo'", StatusCode.NotFound);
    }

    private static async Task<JsonCaller> LeaveAsync(TeamCluster cluster)
    {
        var first = cluster.With(await cluster.CreateTokenAsync("shop=owner", Marker));
        await cluster.Owner.AskAsync("Api/UpdatePolicy", $"{Shop},'allow':['path:/{Marker}']");
        var project = cluster.Project("shop", $"services: {{{Marker}: {{image: $IMAGE}} }}");
        await first.AskAsync("Api/ApplyCompose", project);
        await Wait.UntilAsync(async () => $"{await first.AskAsync("Histories/ListEvents")}".Contains(Marker));
        await first.AskAsync("Api/RemoveStack", "'name':'shop'");
        await Wait.UntilAsync(() => cluster.State is { Services.IsEmpty: true, Networks.IsEmpty: true });
        return first;
    }
}

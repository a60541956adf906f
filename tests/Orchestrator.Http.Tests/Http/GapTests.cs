using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>Tests requests that arrive while the cluster replaces the only replica.</summary>
public sealed class GapTests
{
    private const string Web = "http://web.test/";
    private const string File = "services: {web: {image: web, x-orc-http: {host: web.test, port: 80}}}";

    [Theory, InlineData(1), InlineData(2)]
    public async Task A_request_with_a_body_waits_for_the_successor(int version)
    {
        await using var stack = await RoutedStack.StartAsync(File, version);
        await SetEmptyAsync(stack, waitMs: 60_000);

        var asking = stack.SendAsync($"POST {Web}", new ByteArrayContent(new byte[3 << 20]));
        await Wait.UntilAsync(() => stack.Node.Ingress.WaitingForSuccessors == 1);
        await stack.Node.SetAsync([.. stack.Services.Values.Select(service => service.Clone())]);

        Assert.Equal(200, (await asking).Status);
    }

    [Fact]
    public async Task The_failure_of_the_successor_ends_the_wait()
    {
        await using var stack = await RoutedStack.StartAsync(File, 1);
        await SetEmptyAsync(stack, waitMs: 600_000);

        var asking = stack.AskAsync(Web);
        await Wait.UntilAsync(() => stack.Node.Ingress.WaitingForSuccessors == 1);
        await SetEmptyAsync(stack, waitMs: 0);

        Assert.Equal(503, (await asking).Status);
    }

    [Fact]
    public async Task A_request_waits_only_for_the_time_of_the_gap()
    {
        await using var stack = await RoutedStack.StartAsync(File, 1);
        await SetEmptyAsync(stack, waitMs: 1);

        var reply = await stack.AskAsync(Web);

        Assert.Equal((503, "5"), (reply.Status, reply["retry-after"]));
    }

    private static Task SetEmptyAsync(RoutedStack stack, long waitMs)
    {
        var web = new ServiceEndpoint(stack.Services.Values.Single()) { ReplacementMs = waitMs };
        web.Networks[0].Backends.Clear();
        return stack.Node.SetAsync([web]);
    }
}

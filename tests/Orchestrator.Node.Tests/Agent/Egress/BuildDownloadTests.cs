using System.Net;
using Orchestrator.Engine.Building;
using Orchestrator.Local.Builds;
using Orchestrator.Model;
using Orchestrator.Oci.Registry;
using Orchestrator.Outside;
using Orchestrator.Tests.Engine.Building;
using Orchestrator.Tests.Oci;
using Xunit;

namespace Orchestrator.Tests.Agent.Egress;

/// <summary>The egress list of a build holds for what the agent downloads. All servers are on loopback.</summary>
[AfterGate]
public sealed class BuildDownloadTests
{
    private const string Refusal = "the egress list of the cluster's owner does not allow ";

    [Theory]
    [InlineData("FROM SERVER/app:1"), InlineData("COPY --from=SERVER/app:1 / /"), InlineData("ADD http://SERVER/a /")]
    public async Task A_download_reaches_only_listed_servers_also_after_a_redirect(string line)
    {
        await using var lab = await BuilderLab.OpenAsync();
        await using var first = await FaultyRegistry.StartAsync();
        await using var second = await FaultyRegistry.StartAsync();
        first.Fault = call =>
        {
            call.Response.Redirect($"http://{second.Address}{call.Request.Path}");
            return Task.FromResult(true);
        };
        var step = line.Replace("SERVER", first.Address, StringComparison.Ordinal);

        Assert.Contains(Refusal + first.Address, await lab.FailureAsync(step, with: Listing("*")));
        Assert.Empty(first.Requests);
        Assert.Contains(Refusal + second.Address, await lab.FailureAsync(step, with: Listing(first.Address)));
        Assert.Empty(second.Requests);
        Assert.DoesNotContain(Refusal, await lab.FailureAsync(step, with: Listing(first.Address, second.Address)));
        Assert.NotEmpty(second.Requests);
    }

    [Theory]
    [InlineData("git@git.test:a/b.git", 22), InlineData("git://git.test/b", 9418)]
    [InlineData("git+https://git.test/b", 443), InlineData("ssh://git@git.test:2222/b", 2222)]
    public async Task A_repository_needs_a_listed_server(string url, int port)
    {
        await using var lab = await BuilderLab.OpenAsync();

        Assert.Contains($"{Refusal}git.test:{port}", await lab.FailureAsync($"ADD {url} /", with: Listing("a.test")));
    }

    [Fact]
    public async Task A_listed_name_does_not_open_this_machine()
    {
        var limit = new BuildDownloads(new EgressList { Allowed = { "localhost", "*" } }, IPAddress.IsLoopback);

        var refused = await Assert.ThrowsAsync<HttpRequestException>(
            () => limit.ResolveAsync("localhost", 80, TestContext.Current.CancellationToken));

        Assert.Contains($"{Refusal}localhost:80 at ", refused.Message);
    }

    [Fact]
    public async Task A_proxy_needs_no_entry_and_gets_only_requests_for_listed_servers()
    {
        var stop = TestContext.Current.CancellationToken;
        await using var proxy = await FaultyRegistry.StartAsync();
        using var client = OutsideClient.Create(new OutsideOptions
        {
            Proxy = new EnvironmentProxy(name => name == "HTTP_PROXY" ? proxy.Address : null),
            Destinations = new BuildDownloads(new EgressList { Allowed = { "a.test:80" } }, IPAddress.IsLoopback),
        });

        using var answer = await client.GetAsync(new Uri("http://a.test/"), stop);
        foreach (var server in new[] { "b.test", proxy.Address })
            await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync(new Uri($"http://{server}/"), stop));

        Assert.Single(proxy.Requests);
    }

    private static Func<BuildRequest, BuildRequest> Listing(params string[] list) => request =>
    {
        var egress = new EgressList { Allowed = { list } };
        var options = new BuildOptions { Dockerfile = request.Dockerfile, Egress = egress };
        var registries = new RegistryOptions { AttemptsMax = 1 };
        return new RequestedBuild(options, registries) { IsInner = _ => false }.ToRequest();
    };
}

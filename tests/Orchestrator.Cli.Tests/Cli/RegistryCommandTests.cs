using Orchestrator.Model;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class RegistryCommandTests : IAsyncLifetime
{
    private FakeCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await FakeCluster.StartAsync();

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task The_password_is_alone_on_the_standard_output()
    {
        string[] add = ["registry", "user", "add", "ci"];
        var (exitCode, output, error) = await _cluster.OrcAsync([.. add, "--push", "--expires", "90d"]);
        Assert.Equal((0, "secret-of-ci\n"), (exitCode, output));
        Assert.Equal("user ci may pull and push; keep the password, because it is not shown again\n", error);
        var request = Assert.Single(_cluster.Requests.OfType<AddRegistryUserRequest>());
        Assert.Equal((RegistryRight.Push, 90 * 86_400_000L, false), (request.Right, request.LivesMs, request.Rotate));
        var json = (await _cluster.OrcAsync([.. add, "--rotate", "-o", "json"])).Output;
        Assert.Contains("\"password\": \"secret-of-ci\"", json, StringComparison.Ordinal);
        Assert.DoesNotContain("asswordHash", json, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Users_are_listed_and_removed()
    {
        Assert.Matches("ci +pull and push", (await _cluster.OrcAsync(["registry", "user", "ls"])).Output);
        Assert.Equal((0, "user ci is removed\n", ""), await _cluster.OrcAsync(["registry", "user", "rm", "ci"]));
    }

    [Fact]
    public async Task Repositories_and_their_tags_are_listed()
    {
        Assert.Matches("shop/web +2", (await _cluster.OrcAsync(["registry", "images"])).Output);
        var (_, output, _) = await _cluster.OrcAsync(["registry", "images", "shop/web"]);
        Assert.Matches("latest +sha256:12 +1 KiB +.* ago +n1, n2", output);
        Assert.Matches("<none> +sha256:34", output);
        Assert.Matches(@"^\[", (await _cluster.OrcAsync(["registry", "images", "-o", "json"])).Output);
    }

    [Fact]
    public async Task A_tag_a_digest_and_a_repository_are_removed()
    {
        await _cluster.OrcAsync(["registry", "rm", "shop/web:1", "shop/web@sha256:12", "shop/web"]);
        Assert.Equal(
            [("shop/web", "1", ""), ("shop/web", "", "sha256:12"), ("shop/web", "", "")],
            _cluster.Requests.OfType<RemoveFromRegistryRequest>().Select(r => (r.Repository, r.Tag, r.Digest)));
    }

    [Fact]
    public async Task The_certificate_of_the_authority_comes_from_the_context()
    {
        var file = Path.GetTempFileName();
        try
        {
            new AdminContext(["127.0.0.1:1"], "-----BEGIN CERTIFICATE-----\nabc\n", "x", "y").Save(file);
            var answer = await _cluster.OrcAsync(["registry", "ca", "--context", file]);
            Assert.Equal((0, "-----BEGIN CERTIFICATE-----\nabc\n", ""), answer);
        }
        finally
        {
            File.Delete(file);
        }
    }
}

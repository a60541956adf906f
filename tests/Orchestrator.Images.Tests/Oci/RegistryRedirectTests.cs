using Microsoft.AspNetCore.Http;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Xunit;

namespace Orchestrator.Tests.Oci;

public sealed class RegistryRedirectTests : IAsyncLifetime
{
    private static readonly TestImage s_image = TestImage.Of(TestImage.Tar(TestImage.FileEntry("f", "x")));
    private readonly Dictionary<string, RegistryCredentials> _logins = [];
    private readonly RegistryClient _client;
    private FaultyRegistry _named = null!, _other = null!;

    public RegistryRedirectTests() => _client = new RegistryClient(new RegistryOptions
    {
        FindCredentials = (name, _) => ValueTask.FromResult(_logins.GetValueOrDefault(name)), LendsLogins = true,
    });

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() =>
        (_named, _other) = (await FaultyRegistry.StartAsync(), await FaultyRegistry.StartAsync());

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _named.DisposeAsync();
        await _other.DisposeAsync();
    }

    [Fact]
    public async Task The_login_follows_a_redirect_within_the_registry()
    {
        _named.Add("moved:1", s_image);
        _logins[_named.Address] = new RegistryCredentials(EcrMock.User, new EcrMock(_named).Password);
        var guard = _named.Fault;
        _named.Fault = async context => await guard(context) || Redirect(context, _named, "moved");

        await AssertPullsAsync();
    }

    [Fact]
    public async Task A_name_that_only_redirects_to_another_registry_is_pulled_without_its_login()
    {
        _other.Add($"{DockerHubMock.Repository}:1", s_image);
        _ = new DockerHubMock(_other);
        _logins[_named.Address] = new RegistryCredentials("somebody", "whom the other registry would refuse");
        _named.Fault = context => Task.FromResult(Redirect(context, _other, DockerHubMock.Repository));

        await AssertPullsAsync();
        Assert.Equal(1, _other.Count("/token"));
    }

    // Otherwise a stack could read private images without a permit, through any server that redirects to them.
    [Fact]
    public async Task Only_a_registry_with_a_login_can_lead_to_the_login_of_another()
    {
        _other.Add("private:1", s_image);
        _logins[_other.Address] = new RegistryCredentials(EcrMock.User, new EcrMock(_other).Password);
        _named.Fault = context => Task.FromResult(Redirect(context, _other, "private"));
        await _client.ResolveAsync(_other.Reference("private:1"), null, Stop);

        var refusal = await Assert.ThrowsAsync<RegistryException>(AssertPullsAsync);
        _logins[_named.Address] = new RegistryCredentials("known", "to the owner");

        Assert.Equal(RegistryFailure.Unauthorized, refusal.Failure);
        await AssertPullsAsync();
    }

    // A cache has one login, and gives it whichever registry is named.
    [Fact]
    public async Task By_default_no_login_goes_to_another_registry()
    {
        _other.Add("private:1", s_image);
        var login = new RegistryCredentials(EcrMock.User, new EcrMock(_other).Password);
        _named.Fault = context => Task.FromResult(Redirect(context, _other, "private"));
        using var client = new RegistryClient(
            new RegistryOptions { FindCredentials = (_, _) => ValueTask.FromResult<RegistryCredentials?>(login) });

        await Assert.ThrowsAsync<RegistryException>(() => client.ResolveAsync(Image, null, Stop));
    }

    private async Task AssertPullsAsync() =>
        Assert.Equal(s_image.Manifest.Digest, (await _client.ResolveAsync(Image, null, Stop)).Digest);

    private ImageReference Image => _named.Reference("app:1");

    private static bool Redirect(HttpContext context, FaultyRegistry to, string repository)
    {
        if (!context.Request.Path.StartsWithSegments("/v2/app", out var rest))
            return false;
        context.Response.Redirect($"http://{to.Address}/v2/{repository}{rest}", permanent: false, preserveMethod: true);
        return true;
    }
}

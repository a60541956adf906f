using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Oci.Registry;
using Orchestrator.Tests.Oci;
using Xunit;

namespace Orchestrator.Tests.Agent.Local.UseCases;

public sealed class UserLoginTests
{
    [Fact]
    public async Task A_users_own_login_does_not_lead_to_a_login_of_the_cluster()
    {
        await using FaultyRegistry own = await FaultyRegistry.StartAsync(), guarded = await FaultyRegistry.StartAsync();
        var (image, shown) = (own.Reference("app:1"), new List<string>());
        own.Fault = context =>
        {
            context.Response.Redirect($"http://{guarded.Address}{context.Request.Path}");
            return Task.FromResult(true);
        };
        guarded.Fault = context =>
        {
            shown.Add(context.Request.Headers.Authorization.ToString());
            (context.Response.StatusCode, context.Response.Headers.WWWAuthenticate) = (401, "Basic realm=\"x\"");
            return Task.FromResult(true);
        };
        var cluster = new RegistryOptions
        {
            FindCredentials = (_, _) => ValueTask.FromResult<RegistryCredentials?>(new RegistryCredentials("ops", "x")),
            LendsLogins = true,
        };
        using var client = new RegistryClient(cluster.With(image, new RegistryLogin { Username = "any" }));

        await Assert.ThrowsAsync<RegistryException>(
            () => client.GetManifestAsync(image, TestContext.Current.CancellationToken));

        Assert.Equal([""], shown.Distinct());
    }
}

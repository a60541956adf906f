using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Orchestrator.Engine;
using Orchestrator.Engine.Building.Sources;
using Xunit;

namespace Orchestrator.Tests.Engine.Building;

public sealed class WebFileTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-web-");
    private readonly WebFile _web = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _web.Dispose();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Only_the_server_in_a_URL_gets_the_login_in_it()
    {
        await using var other = await ServeAsync(
            context => context.Response.WriteAsync($"login:{context.Request.Headers.Authorization}"));
        await using var server = await ServeAsync(context =>
        {
            if (context.Request.Headers.Authorization.ToString() == "Basic dTpwQA==")
                context.Response.Redirect(other.Urls.Single() + "/moved");
            else
                context.Response.StatusCode = StatusCodes.Status401Unauthorized;
            return Task.CompletedTask;
        });
        var address = server.Urls.Single();
        var name = await DownloadAsync(address.Replace("://", "://u:p%40@", StringComparison.Ordinal) + "/file");
        Assert.Equal("file", name);
        Assert.Equal("login:", await File.ReadAllTextAsync(Path.Combine(_directory.FullName, name), Stop));
        var refused = await Assert.ThrowsAsync<BuildException>(
            () => DownloadAsync(address.Replace("://", "://u:hidden@", StringComparison.Ordinal) + "/file"));
        Assert.StartsWith($"{address}/file answers with status 401", refused.Message, StringComparison.Ordinal);
    }

    private Task<string> DownloadAsync(string url) => _web.DownloadAsync(url, null, _directory.FullName, Stop);

    private static async Task<WebApplication> ServeAsync(RequestDelegate answer)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        app.Run(answer);
        await app.StartAsync(Stop);
        return app;
    }
}

using Xunit;

namespace Orchestrator.Integration;

/// <summary>Switches the lab's HTTP API on, and runs the programs in <c>integration/web</c> against it.</summary>
internal sealed class WebPrograms(Lab lab) : IAsyncDisposable
{
    public const string Url = "https://10.99.0.2:4603/";

    private string Authority => Path.Combine(lab.Laptop, "cluster-ca.pem");

    public static async Task<WebPrograms> EnableAsync(Lab lab)
    {
        var web = new WebPrograms(lab);
        Assert.Contains(Url, (await lab.OrcAsync("api", "enable")).Succeeded());
        await File.WriteAllTextAsync(web.Authority, (await lab.OrcAsync("api", "ca")).Succeeded());
        return web;
    }

    public async Task<string> RunAsync(string program, string[] arguments, string token = "")
    {
        var environment = new Dictionary<string, string>
        {
            ["TOKEN"] = token, ["NODE_EXTRA_CA_CERTS"] = Authority, ["ORC"] = Lab.Program("orc"),
        };
        var script = Path.Combine(SourceTree.Root, "integration/web/run.sh");
        return (await TestCommands.RunAsync(script, [lab.Directory, program, Url, .. arguments], environment))
            .Succeeded();
    }

    public async ValueTask DisposeAsync() => await lab.OrcAsync("api", "disable");
}

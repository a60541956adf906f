using System.Diagnostics;
using Orchestrator.Bench.Cluster;
using Orchestrator.Model;

namespace Orchestrator.Bench.History;

/// <summary>Lets a browser time the first page of three real servers with simulated agents.</summary>
internal static class PageBench
{
    private const int Nodes = 50, Stacks = 20, ServicesOfStack = 10, ReplicasOfService = 10;

    public static async Task RunAsync(string orcd, string browserProgram)
    {
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        await using var servers = await ServerGroup.StartAsync(orcd, 3);
        var agents = await SimulatedNode.JoinAsync(servers, Nodes, new());
        var running = agents.ConvertAll(agent => agent.RunAsync(stop.Token));
        for (var i = 0; i < Stacks; i++)
            await servers.Api.ApplyStackAsync(new() { RequestId = $"apply{i}", Spec = StackOf(i) });
        while ((await servers.Api.ListServicesAsync(new())).Services.Any(service => service.Running < service.Asked))
            await Task.Delay(1000, stop.Token);
        await BrowseAsync(servers, browserProgram);
        await stop.CancelAsync();
        await Task.WhenAll(running);
        agents.ForEach(agent => agent.Dispose());
    }

    // The servers share an address here, so only one of them gets the port.
    private static async Task BrowseAsync(ServerGroup servers, string program)
    {
        var web = await servers.Api.SetWebAsync(new() { Port = 22_000 + Environment.ProcessId % 1000 });
        var code = (await new Auth.AuthClient(servers.Channel).CreateLinkAsync(new())).Code;
        using var browser = Process.Start(new ProcessStartInfo("node", [program])
        {
            Environment = { ["LINK"] = $"{web.Servers[0].Url}#/?link={code}" },
        })!;
        await browser.WaitForExitAsync();
        if (browser.ExitCode != 0)
            throw new InvalidOperationException("the browser has failed");
    }

    private static StackSpec StackOf(int number) => new()
    {
        Name = $"stack{number}", Networks = { new NetworkSpec { Name = "default" } },
        Services = { Enumerable.Range(0, ServicesOfStack).Select(ServiceOf) },
    };

    private static ServiceSpec ServiceOf(int number) => new()
    {
        Name = $"web{number}", Replicas = ReplicasOfService,
        Container = new() { Image = "registry.example.org/team/app:1.2.3", PullPolicy = "never" },
        Networks = { new NetworkAttachment { Network = "default" } },
    };
}

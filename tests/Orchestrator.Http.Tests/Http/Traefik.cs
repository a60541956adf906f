using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>A real Traefik. It reads the labels of one container from a stand-in for Docker's API.</summary>
internal static class Traefik
{
    private static readonly string s_program = Path.Combine(SourceTree.Root, ".cache/traefik/bin/traefik");

    public static async Task StartAsync(PeerServer server, RoutedStack stack)
    {
        Assert.SkipUnless(File.Exists(s_program), "needs Traefik from conda-forge: scripts/conda.sh");
        var container = Describe(stack);
        var docker = await stack.Node.RunAsync(context => context.Request.Path.Value!.Split('/') switch
        {
            [.., "events"] => Task.Delay(Timeout.Infinite, context.RequestAborted),
            [.., "containers", "json"] => context.Response.WriteAsync("""[{"Id": "web"}]"""),
            _ => context.Response.WriteAsync(container),
        });
        await server.StartAsync(
            s_program, "--global.checknewversion=false", "--global.sendanonymoususage=false",
            $"--entrypoints.web.address=127.0.0.1:{server.Port}", "--serverstransport.insecureskipverify",
            $"--entrypoints.websecure.address=127.0.0.1:{server.TlsPort}",
            $"--providers.docker.endpoint=tcp://{docker}:{stack.Node.ReplicaPort}");
        var client = stack.Node.Client(peer: server);
        foreach (var url in new[] { "http://ready.test/", "https://ready.test/" })
            await Wait.UntilSucceedsAsync(() => client.GetStringAsync(new Uri(url)), e => e is HttpRequestException);
    }

    private static string Describe(RoutedStack stack)
    {
        var (address, port) = (stack.Services["web"].Networks[0].Backends[0].Address, stack.Node.ReplicaPort);
        var labels = stack.Spec.Services[0].Container.Labels.ToDictionary(
            label => label.Key, label => label.Value.Replace("//web:", $"//{address}:").Replace("9091", $"{port}"));
        labels["traefik.http.routers.ready.rule"] = labels["traefik.http.routers.plain.rule"] = "Host(`ready.test`)";
        labels["traefik.http.routers.ready.tls"] = "true";
        return JsonSerializer.Serialize(new
        {
            Id = "web",
            Name = "/web",
            State = new { Running = true, Status = "running" },
            Config = new { Labels = labels },
            HostConfig = new { NetworkMode = "net" },
            NetworkSettings = new { Networks = new { net = new { IPAddress = address } } },
        });
    }
}

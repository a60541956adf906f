using Xunit;

namespace Orchestrator.Integration;

/// <summary>Tests that options of routes, their secrets and their services reach every node.</summary>
public sealed class RouteOptionTests(Lab lab) : LabTest
{
    [Fact]
    [AfterGate]
    public async Task Labels_of_Traefik_protect_a_service_on_every_node()
    {
        (await lab.OrcAsync("cluster", "set", "traefik-labels=routes")).Succeeded();
        var applied = await lab.ApplyAsync($$"""
            name: {{Name}}
            services:
              auth: &server
                image: {{Lab.Registry}}/busybox:1
                command: [httpd, -f, -h, /etc]
                stop_signal: SIGKILL
              web:
                <<: *server
                expose: [80]
                labels:
                  traefik.enable: "true"
                  traefik.http.routers.web.rule: Host(`{{Name}}.test`)
                  traefik.http.routers.web.middlewares: login,check,path
                  traefik.http.middlewares.login.basicauth.users: "ops:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ="
                  traefik.http.middlewares.check.forwardauth.address: http://auth/group
                  traefik.http.middlewares.path.replacepathregex.regex: ^/files/(.*)
                  traefik.http.middlewares.path.replacepathregex.replacement: /$$1
            """);
        (await lab.OrcAsync("cluster", "set", "traefik-labels=")).Succeeded();
        applied.Succeeded();

        foreach (var agent in Lab.Agents)
        {
            await Wait.UntilAsync(async () => await AskAsync(agent, "ops:secret") == "200");
            Assert.Equal("401", await AskAsync(agent, "ops:wrong"));
        }
        (await lab.OrcAsync("service", "rm", $"{Name}/auth")).Succeeded();
        await Wait.UntilAsync(async () => await AskAsync("agent1", "ops:secret") == "503");
    }

    [Fact, Slow(Part.Cluster)]
    public async Task A_wildcard_certificate_is_ordered_by_a_proof_in_DNS()
    {
        var script = Path.Combine(SourceTree.Root, "integration/wildcard.sh");
        var result = await TestCommands.RunAsync("timeout", ["300", script, $"/tmp/orc-{Name}"]);
        Assert.Contains("the wildcard works", result.Succeeded(), StringComparison.Ordinal);
    }

    private async Task<string> AskAsync(string agent, string login) => (await lab.ScriptAsync(
        "run", "client", "curl", "-so", "/dev/null", "-w", "%{http_code}", "-m", "20", "-u", login,
        "-H", $"Host: {Name}.test", $"http://{Lab.Address(agent)}/files/group")).Output;
}

using Xunit;

namespace Orchestrator.Integration;

/// <summary>Stacks cannot reach each other unless they share a network.</summary>
[Slow(Part.Cluster)]
public sealed class NetworkTests(Lab lab) : LabTest
{
    [Fact]
    public async Task Two_stacks_meet_in_an_external_network_and_cannot_meet_otherwise()
    {
        (await lab.OrcAsync("network", "create", "meeting", "--subnet", "172.28.0.0/24")).Succeeded();
        (await lab.ApplyAsync(Stack("shop", "agent1"))).Succeeded();
        (await lab.ApplyAsync(Stack("blog", "agent2"))).Succeeded();
        await Wait.UntilAsync("an answer of the other stack", async () =>
            await AskAsync("blog/meets", "meets.shop") == "shop meets");
        // If both stacks have a service of the same name, each finds its own.
        Assert.Equal("blog meets", await AskAsync("blog/meets", "meets"));
        Assert.Equal("shop meets", await AskAsync("shop/meets", "meets"));
        Assert.Equal("", await AskAsync("blog/alone", "meets.shop"));
        var address = (await lab.OrcListAsync("service", "ls", "shop")).Single(s => Lab.Text(s!, "name") == "alone")!["virtualIps"]!["shop_default"]!.ToString();
        Assert.Equal("shop alone", await AskAsync("shop/alone", address));
        Assert.Equal("", await AskAsync("blog/meets", address));
        var refused = await lab.OrcAsync("network", "rm", "meeting");
        Assert.Equal((1, "orc: network meeting: blog/meets, shop/meets are on it; take them off or remove them first\n"), (refused.ExitCode, refused.Error));
        await lab.RemoveStackAsync("shop");
        await lab.RemoveStackAsync("blog");
        await Wait.UntilAsync("the network to be removed", async () =>
            (await lab.OrcAsync("network", "rm", "meeting")).ExitCode == 0);
    }

    [Fact]
    public async Task A_network_with_ipv6_answers_by_it_on_every_node_and_containers_see_their_clients()
    {
        (await lab.ApplyAsync($$"""
            name: {{Name}}
            services:
              web:
                image: {{Lab.Registry}}/busybox:1
                command: ["sh", "-c", "mkdir -p /w/cgi-bin; printf '#!/bin/sh\necho; echo $$HOSTNAME $$REMOTE_ADDR\n' >/w/cgi-bin/who; chmod +x /w/cgi-bin/who; exec httpd -f -h /w -p 8000"]
                ports: ["{{Port}}:8000"]
                healthcheck: {test: ["CMD", "wget", "-qO-", "http://[::1]:8000/cgi-bin/who"]}
                deploy: { replicas: 2, placement: { max_replicas_per_node: 1 } }
            networks:
              default: {enable_ipv6: true}
            """)).Succeeded();
        foreach (var agent in Lab.Agents)
        {
            var answers = new HashSet<string>();
            for (var i = 0; i < 4; i++)
                answers.Add((await lab.ScriptAsync("run", "client", "curl", "-gsS", "-m", "5",
                    $"http://[fd99::{Lab.Address(agent).Split('.')[3]}]:{Port}/cgi-bin/who")).Succeeded().Trim());
            Assert.Equal(2, answers.Count);
            Assert.All(answers, a => Assert.EndsWith("fd99::254", a.Trim('[', ']'), StringComparison.Ordinal));
        }
        var found = (await lab.OrcAsync("exec", $"{Name}/web.1", "nslookup", "web")).Succeeded();
        Assert.Contains("Address: fd", found, StringComparison.Ordinal);
        await lab.RemoveStackAsync(Name);
    }

    // The wget of a static busybox cannot resolve names, but its nslookup can.
    private async Task<string> AskAsync(string service, string name) => (await lab.OrcAsync("exec", $"{service}.1", "sh", "-c",
        $@"case {name} in *[a-z]*) a=$(nslookup {name} | tail -n 3 | sed -n 's/^Address: //p') ;; *) a={name} ;; esac; [ -z ""$a"" ] || printf 'GET / HTTP/1.0\r\n\r\n' | nc -w 1 $a 8000 | tail -n 1")).Output.Trim();

    private static string Stack(string name, string host) => $$"""
        name: {{name}}
        x-all: &all
          image: {{Lab.Registry}}/busybox:1
          stop_grace_period: 100ms
          deploy:
            placement:
              constraints: ["node.hostname == {{host}}"]
        services:
          meets:
            <<: *all
            command: ["sh", "-c", "mkdir /tmp/w && echo {{name}} meets > /tmp/w/index.html && exec httpd -f -p 8000 -h /tmp/w"]
            networks: [default, meeting]
          alone:
            <<: *all
            command: ["sh", "-c", "mkdir /tmp/w && echo {{name}} alone > /tmp/w/index.html && exec httpd -f -p 8000 -h /tmp/w"]
        networks:
          meeting: {external: true}
        """;
}

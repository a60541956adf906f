using System.Text.Json.Nodes;
using Google.Protobuf;
using Orchestrator.Compose.Loading;
using Xunit;

namespace Orchestrator.Tests.Compose;

/// <summary>Details that Docker Compose and <c>docker stack deploy</c> accept, with the resulting values.</summary>
public sealed class DockerValueTests
{
    /// <param name="keys">The keys of the service.</param>
    /// <param name="path">The path in the service's spec.</param>
    /// <param name="value">The value as JSON; empty if it is not set.</param>
    [Theory]
    [InlineData("tty: y, init: n", "container.tty", "true")]
    [InlineData("hostname: wiki_db", "container.hostname", "\"wiki_db\"")]
    [InlineData("!!merge <<: { tty: true }", "container.tty", "true")]
    [InlineData("tmpfs: '/t:noexec,nodev,uid=7'", "container.mounts[0].tmpfsOptions", """["noexec","uid=7"]""")]
    [InlineData("tmpfs: '/t:async,noatime'", "container.mounts[0].tmpfsOptions", """["noatime"]""")]
    [InlineData("environment: { T: 'a/{{ .Id }}' }", "container.environment.T", "\"a/{{ .Id }}\"")]
    [InlineData("mem_limit: 0, cpus: 0", "limits", "")]
    [InlineData(
        "mem_limit: 0, deploy: { resources: { limits: { memory: 64M, pids: 0 } } }", "limits",
        """{"memoryBytes":"67108864"}""")]
    [InlineData("shm_size: 0", "container.shmSizeBytes", "")]
    [InlineData(
        "volumes: [{ type: tmpfs, target: /t, tmpfs: { size: 0, mode: 1023 } }]", "container.mounts[0].tmpfsMode",
        "1023")]
    [InlineData(
        "volumes: [{ type: tmpfs, target: /t, tmpfs: { mode: '1777' } }]", "container.mounts[0].tmpfsMode", "1023")]
    [InlineData("configs: [{ source: c, mode: 0440 }]", "container.secrets[0].mode", "288")]
    [InlineData("configs: [{ source: c, mode: 288 }]", "container.secrets[0].mode", "288")]
    [InlineData("configs: [{ source: c, mode: '440' }]", "container.secrets[0].mode", "288")]
    [InlineData("configs: [{ source: c, mode: 420 }]", "container.secrets[0].mode", "420")]
    [InlineData("extra_hosts: ['m=10.0.0.1,10.0.0.2']", "container.extraHosts", """["m:10.0.0.1","m:10.0.0.2"]""")]
    [InlineData("isolation: default, mem_swappiness: 0, oom_kill_disable: false", "container", """{"image":"x"}""")]
    [InlineData("security_opt: ['apparmor=docker-default', 'label:disable']", "container", """{"image":"x"}""")]
    [InlineData("volumes: ['/h:/h', '/h:/h']", "container.mounts[1]", "")]
    [InlineData("ports: ['81:80', '81:80/tcp']", "ports[1]", "")]
    [InlineData("""command: 'sh -c "a\nb \d"'""", "container.command", """["sh","-c","a\nb d"]""")]
    [InlineData("command: 'get x?a=1&b=2'", "container.command", """["get","x?a=1\u0026b=2"]""")]
    [InlineData("""environment: { A: '${SET:-{"a":1}}' }""", "container.environment.A", "\"value\"")]
    [InlineData(
        """environment: { A: '${NOT_SET:-{"a":{"b":1}}}!' }""", "container.environment.A",
        @"""{\u0022a\u0022:{\u0022b\u0022:1}}!""")]
    [InlineData("env_file: [first.env, second.env]", "container.environment.URL", "\"http://second\"")]
    [InlineData("environment: ['NOT_SET=1', 'NOT_SET']", "container.environment", "")]
    [InlineData("ports: [{ target: 80, published: 81 }, { target: 80, published: '81' }]", "ports[1]", "")]
    [InlineData("env_file: second.env", "container.environment.TAB", "\"1\"")]
    [InlineData("links: [b]", "dependsOn", """[{"service":"b","required":true,"restart":true}]""")]
    [InlineData(
        "links: ['b:db'], depends_on: { b: { condition: service_healthy } }", "dependsOn",
        """[{"service":"b","condition":"SERVICE_HEALTHY","required":true}]""")]
    public void A_value_means_what_it_means_for_Docker(string keys, string path, string value)
    {
        var text = $"services: {{ a: {{ image: x, {keys} }}, b: {{ image: x }} }}\nconfigs: {{ c: {{ content: c }} }}";
        var result = Load(text);
        Assert.Empty(result.Errors);
        var service = JsonNode.Parse(JsonFormatter.Default.Format(result.Spec!.Services[0]));
        Assert.Equal(value, Find(service, path)?.ToJsonString() ?? "");
    }

    [Theory]
    [InlineData("services: { a: { image: x, environment: ['A =1'] } }", "remove the space before =")]
    [InlineData("services: { a: { image: x, links: [c] } }", "there is no service \"c\"")]
    [InlineData("services: { a: { image: x, links: ['b:c:d'] }, b: { image: x } }", "expected SERVICE or ")]
    [InlineData("services: { a: { image: x, links: [b] }, b: { image: x, links: [a] } }", "forms a cycle: a -> b -> a")]
    [InlineData(
        "services: { a: { image: x, links: ['b:c'] }, b: { image: x }, c: { image: x } }",
        "the alias c already belongs to the service \"c\"")]
    [InlineData(
        "services: { a: { image: x, links: ['b:db'] }, b: { image: x }, c: { image: x, links: ['a:db'] } }",
        "the alias db already belongs to the service \"b\"")]
    [InlineData("services: { a: { image: x, security_opt: ['systempaths=unconfined'] } }", "write `privileged: true`")]
    public void A_value_without_that_meaning_is_refused_with_the_reason(string text, string reason) =>
        Assert.Contains(reason, Assert.Single(Load(text).Errors).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("services: { a: { image: x, mem_limit: 64 } }", "add a unit")]
    [InlineData("services: { a: { image: x, deploy: { resources: { limits: { memory: '512' } } } } }", "add a unit")]
    [InlineData("services: { x-a: { image: x } }", "is taken for a service")]
    [InlineData(
        "services: { a: { image: x, networks: [m], links: [b] }, b: { image: x } }\nnetworks: { m: }",
        "no network in common")]
    public void A_value_with_a_surprising_meaning_gives_a_warning(string text, string warning) =>
        Assert.Contains(warning, Assert.Single(Load(text).Warnings).Message, StringComparison.Ordinal);

    [Fact]
    public void A_link_gives_the_other_service_one_more_name_in_common_networks()
    {
        var spec = Load("""
            services:
              web: { image: x, networks: [one, two], links: ["db:database"] }
              db: { image: x, networks: [two, three] }
            networks: { one: , two: , three: }
            """).Spec!;
        var names = spec.Services[1].Networks.Select(n => (n.Network, string.Join(' ', n.Aliases)));
        Assert.Equal([("two", "database"), ("three", "")], names);
    }

    [Fact]
    public void Documents_of_a_file_are_laid_over_each_other()
    {
        var spec = Load("""
            services: { a: { image: x, user: '1' } }
            ---
            services: { a: { user: '2' }, b: { image: y } }
            ---
            """).Spec!;
        Assert.Equal([("x", "2"), ("y", "")], spec.Services.Select(s => (s.Container.Image, s.Container.User)));
    }

    [Fact]
    public void An_override_file_may_hold_nothing_but_comments() =>
        Assert.Empty(
            ComposeFiles.Of(("a.yaml", "services: { a: { image: x } }"), ("b.yaml", "# services:\n")).Load().Errors);

    [Fact]
    public void A_name_that_a_stack_cannot_have_is_adapted() =>
        Assert.Equal("myshop", Load("name: My.Shop\nservices: { a: { image: x } }").Spec!.Name);

    private static ComposeResult Load(string text) => ComposeFiles.Of(
        ("one.yaml", text),
        ("first.env", "HOST=first\nURL=http://${HOST}\n"),
        ("second.env", "HOST=second\nURL=http://${HOST}\nexport\tTAB=1\n"))
        .Load(r => r with { Environment = new Dictionary<string, string> { ["SET"] = "value" } });

    private static JsonNode? Find(JsonNode? from, string path)
    {
        foreach (var step in path.Replace("[", ".[", StringComparison.Ordinal).Split('.'))
            from = step[0] == '[' ? (from as JsonArray)?.ElementAtOrDefault(int.Parse(step[1..^1], null)) : from?[step];
        return from;
    }
}

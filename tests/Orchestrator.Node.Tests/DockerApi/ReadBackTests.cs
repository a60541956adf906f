using System.Text;
using System.Text.Json.Nodes;
using CsCheck;
using Orchestrator.DockerApi.Containers;
using Orchestrator.DockerApi.Wire;
using Xunit;

namespace Orchestrator.Tests.DockerApi;

/// <summary>Tools compare what they have sent with what they read back.</summary>
[AfterGate]
public sealed class ReadBackTests
{
    private const string Host = """
        {"LogConfig":{"Type":"json-file","Config":{"max-size":"10m","tag":"hunter2"}},"IpcMode":"shareable",
         "CgroupnsMode":"private","DeviceCgroupRules":["c 7:128 rwm"],"CapAdd":["CAP_NET_ADMIN"],"Runtime":"runc"}
        """;

    [Fact]
    public async Task A_container_shows_its_settings_as_they_were_sent()
    {
        await using var lab = await DockerLab.OpenAsync();
        var body = $$"""{"Image":"busybox:1","Cmd":["env"],"Env":["PATH=/bin","HOSTNAME"],"HostConfig":{{Host}}}""";
        await lab.DoAsync("POST /containers/create?name=sent", body);
        await lab.DoAsync("POST /containers/sent/start");
        await lab.DoAsync("POST /containers/sent/wait");

        var shown = await lab.DoAsync("GET /containers/sent/json");

        Assert.All(
            JsonNode.Parse(Host)!.AsObject(),
                sent => Assert.Equal($"{sent.Value}", $"{shown["HostConfig"]![sent.Key]}"));
        Assert.Contains("\"HOSTNAME\"", $"{shown["Config"]!["Env"]}");
        Assert.DoesNotContain("HOSTNAME", (await lab.AskAsync("GET /containers/sent/logs?stdout=1")).Text);
        var service = lab.Connect(new SocketRights("shop", true));
        Assert.DoesNotContain("hunter2", (await lab.AskAsync("GET /containers/sent/json", client: service)).Text);
    }

    [Theory]
    [InlineData("MemorySwappiness", "0")]
    [InlineData("MemorySwappiness", "40")]
    [InlineData("OomKillDisable", "true")]
    [InlineData("BlkioDeviceWriteBps", """[{"Path":"/dev/null","Rate":1000}]""")]
    public async Task A_setting_without_effect_gives_a_warning_and_is_shown_again(string name, string value)
    {
        await using var lab = await DockerLab.OpenAsync();

        var made = await lab.DoAsync(
            "POST /containers/create?name=sent",
            $$"""{"Image":"busybox:1","Cmd":["true"],"HostConfig":{"{{name}}":{{value}} } }""");

        Assert.Contains(name, $"{Assert.Single(made["Warnings"]!.AsArray())}");
        Assert.Equal(value, (await lab.DoAsync("GET /containers/sent/json"))["HostConfig"]![name]!.ToJsonString());
    }

    [Fact]
    public async Task A_container_with_a_range_of_ports_and_a_disk_weight_runs_on_each_kernel()
    {
        await using var lab = await DockerLab.OpenAsync();
        var made = await lab.DoAsync("POST /containers/create?name=sent", """
            {"Image":"busybox:1","Cmd":["sleep","999"],"ExposedPorts":{"9010-9012/tcp":{}},
             "HostConfig":{"BlkioWeight":300,"PublishAllPorts":true}}
            """);

        await lab.DoAsync("POST /containers/sent/start");

        var shown = await lab.DoAsync("GET /containers/sent/json");
        Assert.NotNull(shown["Config"]!["ExposedPorts"]!["9010-9012/tcp"]);
        Assert.Equal(3, shown["NetworkSettings"]!["Ports"]!.AsObject().Count);
        Assert.Equal($"{made}".Contains("BlkioWeight") ? 0 : 300, (int?)shown["HostConfig"]!["BlkioWeight"]);
        await lab.DoAsync("DELETE /containers/sent?force=1");
    }

    [Fact]
    public async Task A_wait_ends_with_the_run_although_the_container_restarts()
    {
        await using var lab = await DockerLab.OpenAsync();
        await lab.DoAsync(
            "POST /containers/create?name=again",
            """{"Image":"busybox:1","Cmd":["sh","-c","exit 7"],"HostConfig":{"RestartPolicy":{"Name":"always"}}}""");
        await lab.DoAsync("POST /containers/again/start");

        Assert.Equal(7, (int?)(await lab.DoAsync("POST /containers/again/wait"))["StatusCode"]);

        await lab.DoAsync("DELETE /containers/again?force=1");
    }

    [Theory]
    [InlineData("GET /containers/job/top?ps_args=-eo+pid,comm", null, "\",\"sleep\"]]")]
    [InlineData("POST /commit?container=job&repo=kept", """{"container":"job","repo":"kept"}""", "sha256:")]
    public async Task The_calls_of_jenkins_and_testcontainers_work(string call, string? body, string expected)
    {
        await using var lab = await DockerLab.OpenAsync();
        await lab.DoAsync("POST /containers/create?name=job", """{"Image":"busybox:1","Cmd":["sleep","999"]}""");
        await lab.DoAsync("POST /containers/job/start");

        await Wait.UntilAsync(call, async () => (await lab.DoAsync(call, body)).ToJsonString().Contains(expected));
    }

    [Fact]
    public void All_input_before_the_detach_keys_arrives_however_it_is_split() =>
        Gen.Select(Gen.Char["ab\u0010"].Array[0, 12], Gen.Int[1, 5]).Seeded().Sample((typed, size) =>
        {
            var keys = DetachKeys.Parse("");
            byte[] input = [.. Encoding.ASCII.GetBytes(typed), .. "\u0010\u0011rest"u8];

            var passed = input.Chunk(size).SelectMany(part => keys.Filter(part)).ToArray();

            Assert.Equal((new string(typed), true), (Encoding.ASCII.GetString(passed), keys.ArePressed));
        });
}

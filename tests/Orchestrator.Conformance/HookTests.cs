using System.Text.Json;
using Orchestrator.Linux;
using Orchestrator.Oci.Runtime;
using Xunit;
using static Orchestrator.Conformance.Configs;

namespace Orchestrator.Conformance;

/// <summary>Tests hooks: their order, time, environment and input, and the effect of their failures.</summary>
public sealed class HookTests
{
    [Theory, OnBoth(RuncLacks = "runs the poststart hooks at the end of create")]
    public void They_run_in_the_order_of_a_containers_life(string runtime)
    {
        using var bundle = new Bundle(runtime);
        var log = Path.Combine(bundle.Path, "order");
        HookConfig[] Say(string word) => [Sh($"echo {word} >> {log}"), Sh($"echo {word}2 >> {log}")];
        // Hooks inside the container write to the same log, because its directory is mounted at /log.
        HookConfig[] inside = [Sh("echo startContainer >> /log/order"), Sh("echo startContainer2 >> /log/order")];
        var id = bundle.Configure("echo process >> /log/order", All(Bind(bundle.Path, "/log"), c => c with
        {
            Hooks = new HooksConfig
            {
                Prestart = Say("prestart"), CreateRuntime = Say("createRuntime"), CreateContainer = Say("createContainer"),
                StartContainer = inside, Poststart = Say("poststart"), Poststop = Say("poststop"),
            },
        }));
        Assert.Equal("", bundle.Create(id).Error);
        string[] created = ["prestart", "prestart2", "createRuntime", "createRuntime2", "createContainer", "createContainer2"];
        Assert.Equal(created, File.ReadAllLines(log));
        Assert.Equal(0, bundle.Runtime(["start", id]).ExitCode);
        Wait.Until(() => bundle.Status() == "stopped", "the end");
        string[] started = [.. created, "startContainer", "startContainer2", "process", "poststart", "poststart2"];
        Assert.Equal(started.Order(StringComparer.Ordinal), File.ReadAllLines(log).Order(StringComparer.Ordinal));
        Assert.Equal(["startContainer", "startContainer2"], File.ReadAllLines(log)[6..8]);
        Assert.Equal(0, bundle.Runtime(["delete", id]).ExitCode);
        Assert.Equal([.. started.Order(StringComparer.Ordinal), "poststop", "poststop2"], [.. File.ReadAllLines(log)[..^2].Order(StringComparer.Ordinal), .. File.ReadAllLines(log)[^2..]]);
    }

    [Theory, OnBoth(RuncLacks = "runs the poststart hooks at the end of create")]
    public void They_all_run_with_run(string runtime)
    {
        using var bundle = new Bundle(runtime);
        var log = Path.Combine(bundle.Path, "order");
        HookConfig[] Say(string word) => [Sh($"echo {word} >> {log}")];
        var result = bundle.Run("sleep 0.2", All(Bind(bundle.Path, "/log"), c => c with
        {
            Hooks = new HooksConfig
            {
                Prestart = Say("prestart"), CreateRuntime = Say("createRuntime"), CreateContainer = Say("createContainer"),
                StartContainer = [Sh("echo startContainer >> /log/order")], Poststart = Say("poststart"), Poststop = Say("poststop"),
            },
        }));
        Assert.Equal("", result.Error);
        Assert.Equal(["prestart", "createRuntime", "createContainer", "startContainer", "poststart", "poststop"], File.ReadAllLines(log));
    }

    [Theory, OnBoth]
    public void They_read_the_state(string runtime)
    {
        using var bundle = new Bundle(runtime);
        var states = Directory.CreateDirectory(Path.Combine(bundle.Path, "states")).FullName;
        HookConfig[] Keep(string name) => [Sh($"cat > {states}/{name}")];
        var id = bundle.Configure("sleep 1000", All(Bind(bundle.Path, "/log"), c => c with
        {
            Annotations = new Dictionary<string, string> { ["org.example"] = "a b" },
            Hooks = new HooksConfig
            {
                Prestart = Keep("prestart"), CreateRuntime = Keep("createRuntime"), CreateContainer = Keep("createContainer"),
                StartContainer = [Sh("cat > /log/states/startContainer")], Poststart = Keep("poststart"), Poststop = Keep("poststop"),
            },
        }));
        Assert.Equal("", bundle.Create(id).Error);
        Assert.Equal(0, bundle.Runtime(["start", id]).ExitCode);
        using var json = JsonDocument.Parse(bundle.Runtime(["state", id]).Output);
        var pid = json.RootElement.GetProperty("pid").GetInt32();
        Assert.Equal(0, bundle.Runtime(["delete", "--force", id]).ExitCode);
        foreach (var (name, status) in new[] { ("prestart", "creating"), ("createRuntime", "creating"), ("createContainer", "creating"), ("startContainer", "created"), ("poststart", "running"), ("poststop", "stopped") })
        {
            using var state = JsonDocument.Parse(File.ReadAllText(Path.Combine(states, name)));
            Assert.Equal(id, state.RootElement.GetProperty("id").GetString());
            Assert.Equal(bundle.Path, state.RootElement.GetProperty("bundle").GetString());
            Assert.Equal("a b", state.RootElement.GetProperty("annotations").GetProperty("org.example").GetString());
            Assert.StartsWith("1.", state.RootElement.GetProperty("ociVersion").GetString());
            // Runc 1.1.5 runs poststart hooks too early, at the end of create.
            if (name != "poststart" || runtime == Bundle.Ours)
                Assert.Equal(status, state.RootElement.GetProperty("status").GetString());
            if (name is "prestart" or "createRuntime" or "poststart")
                Assert.Equal(pid, state.RootElement.GetProperty("pid").GetInt32());
            if (name is "createContainer" or "startContainer")
                Assert.Equal(1, state.RootElement.GetProperty("pid").GetInt32());
        }
    }

    [Theory, OnBoth]
    public void They_have_their_arguments_and_environment(string runtime)
    {
        using var bundle = new Bundle(runtime);
        var output = Path.Combine(bundle.Path, "output");
        var hook = new HookConfig { Path = "/bin/busybox", Args = ["sh", "-c", $"echo $0 $1 $WORD > {output}", "zero", "one"], Env = ["WORD=x y"] };
        Assert.Equal("", bundle.Run("true", c => c with { Hooks = new HooksConfig { CreateRuntime = [hook] } }).Error);
        Assert.Equal("zero one x y\n", File.ReadAllText(output));
    }

    [Theory, OnBoth(RuncLacks = "gives it no environment")]
    public void A_hook_in_the_container_without_an_environment_gets_that_of_the_process(string runtime)
    {
        using var bundle = new Bundle(runtime);
        var hook = new HookConfig { Path = "/bin/busybox", Args = ["sh", "-c", "echo $WORD > /data/said"] };
        bundle.Run("true", All(WithProcess(p => p with { Env = [.. p.Env, "WORD=x"] }), c => c with
        {
            Hooks = new HooksConfig { StartContainer = [hook] },
        }));
        Assert.Equal("x\n", File.ReadAllText(Path.Combine(bundle.Rootfs, "data/said")));
    }

    [Theory, OnBoth]
    public void They_run_in_their_namespaces(string runtime)
    {
        using var bundle = new Bundle(runtime);
        HookConfig[] Links(string file) => [Sh($"/bin/busybox readlink /proc/self/ns/net > {file}; /bin/busybox readlink /proc/self/ns/uts >> {file}")];
        var path = Path.Combine(bundle.Path, "n");
        var result = bundle.Run("readlink /proc/self/ns/net; readlink /proc/self/ns/uts", All(Bind(bundle.Path, "/log"), c => c with
        {
            Hooks = new HooksConfig { CreateRuntime = Links(path + "1"), CreateContainer = Links(path + "2"), StartContainer = Links("/log/n3"), Poststart = Links(path + "4") },
        }));
        var host = $"{new FileInfo("/proc/self/ns/net").LinkTarget}\n{new FileInfo("/proc/self/ns/uts").LinkTarget}\n";
        Assert.Equal([host, result.Output, result.Output, host], new[] { 1, 2, 3, 4 }.Select(n => File.ReadAllText(path + n)));
    }

    [Theory, OnBoth]
    public void Those_of_create_find_the_mounts_made_and_the_root_not_changed(string runtime)
    {
        using var bundle = new Bundle(runtime);
        var output = Path.Combine(bundle.Path, "output");
        var hook = Sh($"/bin/busybox grep -c \" {bundle.Rootfs}/proc \" /proc/self/mountinfo > {output}; test -d {bundle.Rootfs} && echo host >> {output}");
        bundle.Run("true", c => c with { Hooks = new HooksConfig { CreateContainer = [hook] } });
        Assert.Equal("1\nhost\n", File.ReadAllText(output));
    }

    [Fact]
    public void A_hook_in_the_container_has_no_more_rights_than_the_process()
    {
        using var bundle = new Bundle();
        bundle.Run("true", All(Bind(bundle.Path, "/log"), WithProcess(p => p with { User = new UserConfig { Uid = 0 } }), c => c with
        {
            Hooks = new HooksConfig { StartContainer = [Sh("grep -E 'CapEff|CapBnd|Seccomp:|NoNewPrivs' /proc/self/status > /log/status")] },
        }));
        var own = bundle.Run("grep -E 'CapEff|CapBnd|Seccomp:|NoNewPrivs' /proc/self/status").Output;
        Assert.Equal(own, File.ReadAllText(Path.Combine(bundle.Path, "status")));
    }

    public static IEnumerable<TheoryDataRow<string, string>> Failing => new[] { "prestart", "createRuntime", "createContainer", "startContainer", "poststart" }.SelectMany(kind => new[]
    {
        new TheoryDataRow<string, string>(Bundle.Ours, kind),
        new TheoryDataRow<string, string>(Bundle.Runc, kind)
        {
            Skip = kind switch
            {
                "poststart" => "runc 1.1.5: runs the poststart hooks at the end of create",
                "startContainer" => "runc 1.1.5: start does not wait for them",
                _ => null,
            },
        },
    });

    [Theory, MemberData(nameof(Failing))]
    public void A_failing_hook_ends_the_container(string runtime, string kind)
    {
        using var bundle = new Bundle(runtime);
        var id = bundle.Configure("sleep 1000", c => c with { Hooks = Only(kind, Sh("echo because >&2; exit 9")) });
        var result = bundle.Create(id);
        if (kind is "startContainer" or "poststart")
        {
            Assert.Equal("", result.Error);
            result = bundle.Runtime(["start", id]);
        }
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains("because", result.Error);
        if (runtime == Bundle.Ours)
            Assert.Contains($"hooks.{kind}[0]: /bin/busybox ended with 9", result.Error);
        Assert.NotEqual(0, bundle.Runtime(["state", id]).ExitCode);
    }

    [Theory]
    [InlineData("startContainer")]
    [InlineData("poststart")]
    public void After_one_that_fails_at_the_start_those_of_the_end_run(string kind)
    {
        using var bundle = new Bundle();
        var ended = Path.Combine(bundle.Path, "ended");
        var hooks = Only(kind, Sh("exit 9")) with { Poststop = [Sh($"echo {kind} >> {ended}")] };
        var id = bundle.Configure("sleep 1000", c => c with { Hooks = hooks });
        Assert.Equal("", bundle.Create(id).Error);
        Assert.NotEqual(0, bundle.Runtime(["start", id]).ExitCode);
        Assert.Equal(kind + "\n", File.ReadAllText(ended));
        Assert.NotEqual(0, bundle.Runtime(["run", "--bundle", bundle.Path, id]).ExitCode);
        Assert.Equal($"{kind}\n{kind}\n", File.ReadAllText(ended));
    }

    [Theory, MemberData(nameof(Failing))]
    public void A_failing_hook_fails_run_and_leaves_no_container(string runtime, string kind)
    {
        using var bundle = new Bundle(runtime);
        var result = bundle.Run("sleep 1000", c => c with { Hooks = Only(kind, Sh("exit 9")) });
        Assert.NotEqual(0, result.ExitCode);
        Assert.NotEqual(0, bundle.Runtime(["state", bundle.LastId]).ExitCode);
    }

    [Theory, OnBoth(RuncLacks = "stops at the first that fails")]
    public void The_next_poststop_hook_runs_if_one_fails(string runtime)
    {
        using var bundle = new Bundle(runtime);
        var output = Path.Combine(bundle.Path, "output");
        var result = bundle.Run("true", c => c with { Hooks = new HooksConfig { Poststop = [Sh("exit 9"), Sh($"echo next > {output}")] } });
        Assert.Equal(0, result.ExitCode);
        Assert.Contains("warning: hooks.poststop[0]", result.Error);
        Assert.Equal("next\n", File.ReadAllText(output));
    }

    [Theory, OnBoth]
    public void A_hook_is_killed_after_its_timeout(string runtime)
    {
        using var bundle = new Bundle(runtime);
        var result = bundle.Run("true", c => c with { Hooks = new HooksConfig { CreateRuntime = [Sh("exec /bin/busybox sleep 1000") with { Timeout = 1 }] } });
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(runtime == Bundle.Ours ? "hooks.createRuntime[0]: /bin/busybox has not ended within 1 s" : "ran past specified timeout", result.Error);
    }

    [Theory, OnBoth(RuncLacks = "leaves the processes that a hook has started")]
    public void Nothing_that_they_started_outlives_them(string runtime)
    {
        using var bundle = new Bundle(runtime);
        HookConfig Leave(string file) =>
            Sh($"setsid sh -c 'echo $$ > {file}; exec sleep 1000' >/dev/null 2>&1 & while [ ! -s {file} ]; do sleep 0.01; done");
        var (outside, inside) = (Path.Combine(bundle.Path, "outside"), Path.Combine(bundle.Path, "inside"));
        var id = bundle.Configure("sleep 1000", c => c with { Hooks = new HooksConfig { CreateRuntime = [Leave(outside)], CreateContainer = [Leave(inside)] } });
        Assert.Equal("", bundle.Create(id).Error);
        Assert.Null(Processes.StartTime(int.Parse(File.ReadAllText(outside))));
        Assert.Single(bundle.Runtime(["ps", "--format", "json", id]).Output.Trim('[', ']', '\n').Split(','));
    }

    [Theory, OnBoth]
    public void A_missing_hook_is_named(string runtime)
    {
        using var bundle = new Bundle(runtime);
        var result = bundle.Run("true", c => c with { Hooks = new HooksConfig { CreateRuntime = [new HookConfig { Path = "/no/such/hook" }] } });
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains("/no/such/hook", result.Error);
    }

    [Theory, OnBoth]
    public void Later_changes_of_the_bundle_do_not_matter(string runtime)
    {
        using var bundle = new Bundle(runtime);
        var output = Path.Combine(bundle.Path, "output");
        var id = bundle.Configure("sleep 1000", c => c with { Hooks = new HooksConfig { Poststart = [Sh($"echo first > {output}")] } });
        Assert.Equal("", bundle.Create(id).Error);
        var config = Path.Combine(bundle.Path, "config.json");
        File.WriteAllText(config, File.ReadAllText(config).Replace("echo first", "echo second", StringComparison.Ordinal));
        Assert.Equal(0, bundle.Runtime(["start", id]).ExitCode);
        Assert.Equal("first\n", File.ReadAllText(output));
    }

    private static HookConfig Sh(string script) => new() { Path = "/bin/busybox", Args = ["sh", "-c", script], Env = ["PATH=/usr/sbin:/usr/bin:/sbin:/bin"] };

    private static HooksConfig Only(string kind, HookConfig hook) => kind switch
    {
        "prestart" => new HooksConfig { Prestart = [hook] },
        "createRuntime" => new HooksConfig { CreateRuntime = [hook] },
        "createContainer" => new HooksConfig { CreateContainer = [hook] },
        "startContainer" => new HooksConfig { StartContainer = [hook] },
        _ => new HooksConfig { Poststart = [hook] },
    };
}

using System.Net.Sockets;
using System.Text;
using Orchestrator.Engine.Building;
using Xunit;

namespace Orchestrator.Tests.Engine.Building;

/// <summary>Tests the mounts of RUN with real containers.</summary>
[AfterGate]
public sealed class RunMountTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_secret_is_readable_during_its_step_and_nowhere_else()
    {
        await using var lab = await BuilderLab.OpenAsync();
        const string secret = "open-sesame-4711";
        Func<BuildRequest, BuildRequest> with = r => r with
        {
            Secrets = new Dictionary<string, ReadOnlyMemory<byte>> { ["key"] = Encoding.UTF8.GetBytes(secret) },
        };
        var image = await lab.BuildAsync(
            "RUN --mount=type=secret,id=key wc -c < /run/secrets/key > /size\n"
            + "RUN --mount=type=secret,id=key,env=KEY test -n \"$KEY\"", null, with);
        Assert.Equal("16\n", BuilderLab.Read(image, "/size"));
        Assert.Equal(["f 644 0:0 size"], BuilderLab.Files(image));
        Assert.Empty(Directory.Exists(lab.SecretDirectory) ? Directory.GetFileSystemEntries(lab.SecretDirectory) : []);
        var all = Directory.EnumerateFiles(lab.Images.Content.Root, "*", SearchOption.AllDirectories);
        foreach (var file in all.Where(f => Path.GetFileName(f) != "lock"))
            Assert.DoesNotContain(secret, File.ReadAllText(file), StringComparison.Ordinal);
        var missing = await lab.FailureAsync("RUN --mount=type=secret,id=key,required true");
        Assert.Contains("--secret id=key", missing, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_secret_that_a_step_prints_is_masked_in_the_output_and_in_the_error()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var caller = new TestCaller();
        var secrets = new Dictionary<string, ReadOnlyMemory<byte>> { ["key"] = "open-sesame-4711\n"u8.ToArray() };
        var error = await lab.FailureAsync(
            "RUN --mount=type=secret,id=key echo out $(cat /run/secrets/key); echo err $(cat /run/secrets/key) >&2; "
            + "printf open; exit 1", caller, r => r with { Secrets = secrets });
        foreach (var text in new[] { caller.Output, error })
        {
            Assert.DoesNotContain("sesame", text, StringComparison.Ordinal);
            Assert.Contains("out ***\n", text, StringComparison.Ordinal);
            Assert.Contains("err ***\n", text, StringComparison.Ordinal);
        }
        // The last word could begin the secret, so it is held back until the step has ended.
        Assert.EndsWith("open", caller.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cache_keeps_its_files_between_builds_but_not_in_the_image()
    {
        await using var lab = await BuilderLab.OpenAsync();
        const string mount = "RUN --mount=type=cache,target=/var/cache/app ";
        await lab.BuildAsync(mount + "echo one > /var/cache/app/x");
        await lab.RestartAsync();
        var image = await lab.BuildAsync(mount + "cat /var/cache/app/x > /found");
        Assert.Equal("one\n", BuilderLab.Read(image, "/found"));
        Assert.Equal(["f 644 0:0 found"], BuilderLab.Files(image));
        lab.Builder.Cache.Prune(new(TimeSpan.Zero));
        var message = await lab.FailureAsync(mount + "cat /var/cache/app/x");
        Assert.Contains("exit code 1", message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Steps_that_lock_the_same_caches_do_not_wait_for_each_other_forever()
    {
        await using var lab = await BuilderLab.OpenAsync();
        const string one = "--mount=type=cache,sharing=locked,id=one,target=";
        const string two = "--mount=type=cache,sharing=locked,id=two,target=";
        var twice = lab.BuildAsync($"RUN {one}/a {one}/b touch /a/x && test -f /b/x");
        await twice.WaitAsync(TimeSpan.FromMinutes(1), Stop);
        var builds = Enumerable.Range(0, 4).Select(i => lab.BuildAsync(
            i % 2 == 0 ? $"RUN {one}/a {two}/b echo {i}" : $"RUN {two}/b {one}/a echo {i}"));
        await Task.WhenAll(builds).WaitAsync(TimeSpan.FromMinutes(1), Stop);
    }

    [Fact]
    public async Task Bind_mounts_show_the_context_other_stages_and_images()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var image = await lab.BuildFileAsync("""
            FROM busybox:1 AS other
            RUN mkdir /made && echo stage > /made/x
            FROM busybox:1
            RUN --mount=type=bind,source=in,target=/ctx --mount=type=bind,source=in/a,target=/single \
                --mount=type=bind,from=other,target=/other --mount=type=bind,from=busybox:1,source=/etc,target=/img \
                --mount=type=bind,from=other,source=/made,target=/rw,rw \
                cat /ctx/a /single /other/made/x > /all && test -f /img/passwd && echo new > /rw/y \
                && ! touch /ctx/b 2>/dev/null
            """, new TestCaller().WithDirectory("in").With("in/a", "context\n"));
        Assert.Equal("context\ncontext\nstage\n", BuilderLab.Read(image, "/all"));
        Assert.Equal(["f 644 0:0 all"], BuilderLab.Files(image));
        Assert.DoesNotContain("/build/binds", File.ReadAllText("/proc/self/mountinfo"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_ssh_agent_of_the_caller_answers_a_container()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var path = Path.Combine(Path.GetTempPath(), $"orc-agent-{Guid.NewGuid():N}");
        using var agent = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        agent.Bind(new UnixDomainSocketEndPoint(path));
        agent.Listen();
        var ready = new TaskCompletionSource();
        var caller = new TestCaller { SshSocket = path, Wrote = _ => ready.TrySetResult() };
        // Busybox has no client for these sockets, so the test itself connects while the step runs.
        var build = lab.BuildAsync(
            "RUN --mount=type=ssh --mount=type=cache,target=/c test -S $SSH_AUTH_SOCK && echo ready "
            + "&& while ! test -e /c/end; do sleep 0.1; done", caller, r => r with { SshIds = ["default"] });
        await Task.WhenAny(ready.Task, build);
        Assert.False(build.IsCompleted, build.Exception?.Message);
        var answering = AnswerAsync(agent);
        using (var client = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified))
        {
            var socket = Assert.Single(Directory.GetFiles(Directory.GetDirectories(lab.SecretDirectory)[0]));
            await client.ConnectAsync(new UnixDomainSocketEndPoint(socket), TestContext.Current.CancellationToken);
            await client.SendAsync("question"u8.ToArray(), TestContext.Current.CancellationToken);
            var answer = new byte[100];
            var length = await client.ReceiveAsync(answer, TestContext.Current.CancellationToken);
            Assert.Equal("answer to question", Encoding.UTF8.GetString(answer, 0, length));
            var end = client.ReceiveAsync(answer, Stop).AsTask();
            Assert.Equal(0, await end.WaitAsync(TimeSpan.FromSeconds(20), Stop));
        }
        await answering;
        File.Delete(path);
        var cache = Assert.Single(Directory.GetDirectories(Path.Combine(lab.BuildDirectory, "caches")));
        await File.WriteAllTextAsync(Path.Combine(cache, "files/end"), "", TestContext.Current.CancellationToken);
        await build;
    }

    private static async Task AnswerAsync(Socket agent)
    {
        using var client = await agent.AcceptAsync(TestContext.Current.CancellationToken);
        await using var stream = new NetworkStream(client);
        var question = new byte[100];
        var length = await stream.ReadAsync(question, TestContext.Current.CancellationToken);
        var answer = Encoding.UTF8.GetBytes("answer to " + Encoding.UTF8.GetString(question, 0, length));
        await stream.WriteAsync(answer, TestContext.Current.CancellationToken);
    }
}

using System.Text;
using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Xunit;

namespace Orchestrator.Tests.Engine.Containers;

[AfterGate]
public sealed class ExecSessionTests
{
    [Fact]
    public async Task A_command_runs_beside_the_container_with_its_own_streams()
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await lab.StartAsync(lab.Shell("exec sleep 1000"));
        await using var session = lab.Engine.Exec(container, new ExecOptions(["sh", "-c", "cat; echo err >&2; id -u; exit 3"]) { User = "web" });
        session.Input.Write("in\n"u8);
        session.Input.Close();
        Assert.Equal(("in\n123\n", "err\n"), (await ReadAsync(session.Output), await ReadAsync(session.Error)));
        Assert.Equal(3, await session.WaitAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task A_variable_of_a_command_is_in_no_command_line()
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await lab.StartAsync(lab.Shell("exec sleep 1000"));
        var secret = $"s3cret{Guid.NewGuid():N}";
        await using var session = lab.Engine.Exec(container, new ExecOptions(["sh", "-c", "echo $KEY; cat"]) { Environment = new Dictionary<string, string> { ["KEY"] = secret } });
        using var output = new StreamReader(session.Output);
        Assert.Equal(secret, await output.ReadLineAsync(TestContext.Current.CancellationToken));
        Assert.DoesNotContain(Directory.GetDirectories("/proc").Select(CommandLine), line => line.Contains(secret, StringComparison.Ordinal));
        session.Input.Close();
        Assert.Equal(0, await session.WaitAsync(TestContext.Current.CancellationToken));
    }

    // Returns an empty text if the process has ended in the meantime.
    private static string CommandLine(string process)
    {
        try
        {
            return File.ReadAllText(Path.Combine(process, "cmdline"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    [Fact]
    public async Task A_terminal_has_the_size_that_it_is_told()
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await lab.StartAsync(lab.Shell("exec sleep 1000"));
        await using var session = lab.Engine.Exec(container, new ExecOptions(["sh", "-c", "while read x; do busybox stty size; done"]) { Tty = true });
        session.Resize(97, 43);
        var output = new StringBuilder();
        var buffer = new byte[1024];
        while (!output.ToString().Contains("43 97", StringComparison.Ordinal))
        {
            session.Input.Write("\n"u8);
            session.Input.Flush();
            output.Append(Encoding.UTF8.GetString(buffer, 0, await session.Output.ReadAsync(buffer, TestContext.Current.CancellationToken)));
        }
    }

    [Fact]
    public async Task Nothing_that_a_command_started_outlives_it()
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await lab.StartAsync(lab.Shell("exec sleep 1000"));
        var before = lab.Engine.CgroupOf(container).Processes;
        await using (var session = lab.Engine.Exec(container, new ExecOptions(["sh", "-c", "setsid sleep 2000 >/dev/null 2>&1 </dev/null & echo on"])))
        {
            Assert.Equal("on\n", await ReadAsync(session.Output));
            Assert.Equal(0, await session.WaitAsync(TestContext.Current.CancellationToken));
        }
        Assert.Equal(before, lab.Engine.CgroupOf(container).Processes);
        await using (var session = lab.Engine.Exec(container, new ExecOptions(["sh", "-c", "setsid sleep 2000 & echo on; exec sleep 3000"])))
            Assert.NotEqual(0, await session.Output.ReadAsync(new byte[3], TestContext.Current.CancellationToken));
        Assert.Equal(before, lab.Engine.CgroupOf(container).Processes);
    }

    [Fact]
    public async Task Commands_of_a_dead_engine_end_when_the_next_one_starts_unless_they_were_detached()
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await lab.StartAsync(lab.Shell("exec sleep 1000"));
        var abandoned = lab.Engine.Exec(container, new ExecOptions(["sh", "-c", "echo on; exec sleep 2000"]));
        var detached = lab.Engine.Exec(container, new ExecOptions(["sh", "-c", "echo on; exec sleep 3000"]) { IsDetached = true });
        foreach (var session in (ExecSession[])[abandoned, detached])
            Assert.NotEqual(0, await session.Output.ReadAsync(new byte[3], TestContext.Current.CancellationToken));
        var engine = await lab.ReopenAsync();
        Assert.Equal(137, await abandoned.WaitAsync(TestContext.Current.CancellationToken));
        Assert.Equal(2, engine.CgroupOf(engine.Find(container.Id)!).Processes.Count);
        await detached.DisposeAsync();
    }

    [Theory, InlineData("root", 0), InlineData("web", 1)]
    public async Task Only_root_has_capabilities_in_the_container_of_another_user(string user, int exitCode)
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await lab.StartAsync(lab.Shell("exec sleep 1000", options => options with { User = "web" }));

        var command = new ExecOptions(["busybox", "chown", "33", "/tmp"]) { User = user };
        await using var session = lab.Engine.Exec(container, command);

        Assert.Equal(exitCode, await session.WaitAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Where_nothing_runs_nothing_can_be_run()
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await lab.StartAsync(lab.Shell("exit 0"));
        await container.Ended.WaitAsync(TestContext.Current.CancellationToken);
        Assert.Contains(container.Id, Assert.Throws<ContainerException>(() => lab.Engine.Exec(container, new ExecOptions(["true"]))).Message, StringComparison.Ordinal);
    }

    private static async Task<string> ReadAsync(Stream stream)
    {
        using var reader = new StreamReader(stream);
        return await reader.ReadToEndAsync(TestContext.Current.CancellationToken);
    }
}

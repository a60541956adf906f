using System.Globalization;
using Orchestrator.Linux;
using Orchestrator.Linux.Confining;
using Xunit;

namespace Orchestrator.Tests.Linux.Confining;

public sealed class PipedProcessTests
{
    private const uint User = 64_999;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_process_has_no_privileges_and_can_gain_none()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        await using var process = new PipedProcess(
            Shell("echo $(id -u) $(id -G) $(grep -E '^(CapPrm|CapAmb|NoNewPrivs)' /proc/self/status) $(ulimit -c)"));

        Assert.Equal(
            $"{User} {User} CapPrm: 0000000000000000 CapAmb: 0000000000000000 NoNewPrivs: 1 0\n",
            await ReadAsync(process.Output));
    }

    [Fact]
    public async Task A_process_gets_only_its_own_variables_and_descriptors()
    {
        using var inheritable = FileSystem.Open("/dev/null", OpenFlags.ReadOnly);
        var command = Shell("tr '\\0' ' ' </proc/$$/environ; ls /proc/self/fd") with { Variables = ["ONLY=this"] };
        await using var process = new PipedProcess(command);

        // The last descriptor is the directory that ls reads.
        Assert.Equal("ONLY=this 0\n1\n2\n3\n", await ReadAsync(process.Output));
    }

    [Fact]
    public async Task Input_errors_and_the_exit_code_pass()
    {
        await using var process = new PipedProcess(Shell("read line; echo $line >&2; exit 7"), readsErrors: true);

        await process.Input.WriteAsync("hello\n"u8.ToArray(), Cancellation);

        Assert.Equal("hello\n", await ReadAsync(process.Errors));
        Assert.Equal(new ExitStatus(7, 0), await process.Ended.WaitAsync(Wait.Limit, Cancellation));
    }

    [Fact]
    public async Task Children_end_with_the_process()
    {
        int child;
        await using (var process = new PipedProcess(Shell("sleep 1000 & echo $!; wait")))
        {
            var line = await new StreamReader(process.Output).ReadLineAsync(Cancellation);
            child = int.Parse(line!, CultureInfo.InvariantCulture);
        }

        // A process that has ended has no program, even before its new parent reaps it.
        await Wait.UntilAsync(() => !Directory.Exists($"/proc/{child}/cwd"));
    }

    [Fact]
    public void A_failed_start_names_the_program_but_no_variable()
    {
        var command = new ConfinedCommand("/no/such/program", ["program"], User) { Variables = ["KEY=hidden"] };

        var error = Assert.Throws<LinuxException>(() => new PipedProcess(command));

        Assert.Contains("/no/such/program", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", error.Message, StringComparison.Ordinal);
    }

    private static ConfinedCommand Shell(string script) => new ConfinedCommand("/bin/sh", ["sh", "-c", script], User);

    private static Task<string> ReadAsync(Stream pipe) =>
        new StreamReader(pipe).ReadToEndAsync(Cancellation).WaitAsync(Wait.Limit, Cancellation);
}

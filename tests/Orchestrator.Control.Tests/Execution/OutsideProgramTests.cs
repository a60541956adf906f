using System.Globalization;
using Orchestrator.Execution;
using Xunit;

namespace Orchestrator.Tests.Execution;

/// <summary>Each program has a time limit, bounded output and a checked exit code.</summary>
[AfterGate]
public sealed class OutsideProgramTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-program");

    private static CancellationToken Deadline => Control.ServerGroup.Deadline;

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task A_program_gets_its_input_and_variables_while_all_pipes_are_full()
    {
        var program = Shell("head -c 1000000 /dev/zero >&2; echo \"$KEPT ${HOME-none} ${PWD##*/}\"; wc -c") with
        {
            Input = new byte[1 << 20],
            Variables = new Dictionary<string, string?> { ["KEPT"] = "hunter2", ["HOME"] = null },
        };

        var result = await program.TryRunAsync(Wait.Limit, Deadline);

        Assert.Equal($"hunter2 none {_directory.Name}\n1048576\n", result.Text);
        Assert.Equal((0, 64 << 10), (result.ExitCode, result.Errors.Length));
        Assert.Equal("sh", program.ToString());
    }

    [Theory]
    [InlineData("echo first >&2; echo last >&2; echo other; exit 3", "sh failed with exit code 3: last")]
    [InlineData("echo only; exit 1", "sh failed with exit code 1: only")]
    [InlineData("kill -9 $$", "sh failed with exit code 137: no output")]
    [InlineData("yes", "sh has printed more than 64 KiB")]
    public async Task A_failure_names_the_program_and_its_cause(string script, string message)
    {
        var program = Shell(script) with { Input = new byte[1 << 20], MaxOutputBytes = 64 << 10 };

        var failure = await Assert.ThrowsAsync<ProgramException>(() => program.RunAsync(Wait.Limit, Deadline));

        Assert.Equal(message, failure.Message);
    }

    [Fact]
    public void A_missing_program_is_a_failure_like_the_others()
    {
        var failure = Assert.Throws<ProgramException>(() => new OutsideProgram("/no/such", "secret").Run(Wait.Limit));

        Assert.Equal(ProgramFault.NotStarted, failure.Fault);
        Assert.Equal("/no/such does not start on this machine: No such file or directory", failure.Message);
    }

    [Fact]
    public void A_program_that_hangs_ends_at_its_limit()
    {
        var failure = Assert.Throws<ProgramException>(() => Shell("sleep 1000").Run(TimeSpan.FromMilliseconds(100)));

        Assert.Equal((ProgramFault.Late, "sh did not end within 0.1 s"), (failure.Fault, failure.Message));
    }

    [Fact]
    public async Task A_stop_kills_the_children_too()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Deadline);
        var file = Path.Combine(_directory.FullName, "child");
        var running = Shell("sleep 1000 & echo $! > new; mv new child; wait").RunAsync(Wait.Limit, stop.Token);
        await Wait.UntilAsync(() => File.Exists(file), "the child");
        var child = int.Parse(await File.ReadAllTextAsync(file, Deadline), CultureInfo.InvariantCulture);

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        // A child that has ended has no descriptors, even if no parent has collected it yet.
        await Wait.UntilAsync(() => !Path.Exists($"/proc/{child}/fd/1"), "the child's end");
    }

    private OutsideProgram Shell(string script) =>
        new OutsideProgram("sh", "-c", script) { WorkingDirectory = _directory.FullName };
}

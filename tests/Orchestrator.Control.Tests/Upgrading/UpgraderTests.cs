using System.Runtime.CompilerServices;
using Orchestrator.Model;
using Orchestrator.Upgrading;
using Xunit;

namespace Orchestrator.Tests.Upgrading;

/// <summary>
/// Tests an upgrade with shell scripts instead of the programs. Each restart of the daemons appends the installed
/// version to a file.
/// </summary>
[AfterGate]
public sealed class UpgraderTests : IDisposable
{
    private static readonly TimeSpan s_long = TimeSpan.FromMinutes(1);
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-upgrader-");
    private readonly UpgradeOptions _options;
    private readonly UpgradeDirectory _files;
    private readonly MachineUpgrade _machine;
    private byte[] _release = PackedRelease.Of("2.0");

    public UpgraderTests()
    {
        var programs = _directory.CreateSubdirectory("bin").FullName;
        foreach (var name in ProgramFiles.Names)
            WriteProgram(Path.Combine(programs, name), PackedRelease.Program("1.0"));
        var restart = Path.Combine(_directory.FullName, "restart");
        WriteProgram(restart, $"#!/bin/sh\n{programs}/orcd >>{_directory.FullName}/restarts\n");
        _options = new(_directory.CreateSubdirectory("data").FullName, restart) { Programs = programs };
        _files = new(_options.DataDirectory);
        _machine = new(_options, FetchAsync);
    }

    private string Digest => PackedRelease.Digest(_release);

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Confirmed_programs_stay()
    {
        await StageAsync();
        var run = new Upgrader(_options, s_long, _ => { }).RunAsync();
        await AnswerAsync(new() { EndTrial = new() { Digest = Digest } }, TrialPhase.TrialKept);
        await run;
        Assert.Equal(["2.0"], Restarts);
    }

    [Fact]
    public async Task Refused_programs_are_replaced_by_the_old_ones_and_the_reason_stays()
    {
        await StageAsync();
        var run = new Upgrader(_options, s_long, _ => { }).RunAsync();
        var trial = await AnswerAsync(
            new() { EndTrial = new() { Digest = Digest, Failure = "no network" } }, TrialPhase.TrialReverted);
        await run;
        Assert.Equal("no network", trial.Reason);
        Assert.Equal(["2.0", "1.0"], Restarts);
    }

    [Fact]
    public async Task Without_a_decision_the_old_programs_come_back()
    {
        await StageAsync();
        await new Upgrader(_options, TimeSpan.FromMilliseconds(200), _ => { }).RunAsync();
        Assert.Contains("did not confirm", _files.Trial.Reason, StringComparison.Ordinal);
        Assert.Equal(["2.0", "1.0"], Restarts);
    }

    [Fact]
    public async Task An_upgrader_that_starts_again_puts_the_old_programs_back()
    {
        await StageAsync();
        new ProgramFiles(_options.Programs).Replace(Path.Combine(_files.Release, "bin"));
        await new Upgrader(_options, s_long, _ => { }).RunAsync();
        Assert.Equal(TrialPhase.TrialReverted, _files.Trial.Phase);
        Assert.Equal(["1.0"], Restarts);
    }

    [Theory]
    [InlineData(false, TrialPhase.TrialReverted)]
    [InlineData(true, TrialPhase.TrialKept)]
    public async Task A_power_failure_after_the_decision_does_not_block_later_upgrades(bool isKept, TrialPhase phase)
    {
        await StageAsync();
        var programs = new ProgramFiles(_options.Programs);
        programs.Replace(Path.Combine(_files.Release, "bin"));
        if (isKept)
            programs.Keep();
        else
            programs.PutBack();
        File.Create(_files.Lock).Dispose();
        _files.Trial = new ProgramTrial { Digest = Digest, Phase = TrialPhase.TrialRuns };
        var answer = await _machine.AnswerAsync(new() { Describe = new() }, TestContext.Current.CancellationToken);
        Assert.Equal(phase, answer.Programs.Trial.Phase);
        // Systemd starts a killed upgrader again, but perhaps only after the daemon has recorded the result.
        await new Upgrader(_options, TimeSpan.Zero, _ => { }).RunAsync();
        Assert.Equal(phase, _files.Trial.Phase);
        if (!isKept)
            Assert.Equal(["1.0"], Restarts);
    }

    [Fact]
    public async Task Without_systemd_the_daemon_starts_a_killed_upgrader_again()
    {
        await StageAsync();
        new ProgramFiles(_options.Programs).Replace(Path.Combine(_files.Release, "bin"));
        File.Create(_files.Lock).Dispose();
        _files.Trial = new ProgramTrial { Digest = Digest, Phase = TrialPhase.TrialRuns };
        var started = Path.Combine(_directory.FullName, "started");
        WriteProgram(_files.Upgrader, $"#!/bin/sh\n: >{started}\n");
        await _machine.AnswerAsync(new() { Describe = new() }, TestContext.Current.CancellationToken);
        await Wait.UntilAsync(() => File.Exists(started));
    }

    [Fact]
    public async Task An_upgrader_that_was_killed_after_the_decision_only_tidies_up()
    {
        await StageAsync();
        var programs = new ProgramFiles(_options.Programs);
        programs.Replace(Path.Combine(_files.Release, "bin"));
        programs.Keep();
        _files.Trial = new ProgramTrial { Digest = Digest, Phase = TrialPhase.TrialRuns };
        await new Upgrader(_options, s_long, _ => { }).RunAsync();
        Assert.Equal(TrialPhase.TrialKept, _files.Trial.Phase);
        Assert.False(File.Exists(Path.Combine(_directory.FullName, "restarts")));
        Assert.False(Directory.Exists(_files.Release));
    }

    [Fact]
    public async Task An_upgrader_that_was_killed_while_it_returned_does_not_keep_the_release()
    {
        await StageAsync();
        _files.Trial = new ProgramTrial { Digest = Digest, Phase = TrialPhase.TrialRuns };
        await new Upgrader(_options, s_long, _ => { }).RunAsync();
        Assert.Equal(TrialPhase.TrialReverted, _files.Trial.Phase);
        Assert.Equal(["1.0"], Restarts);
    }

    [Fact]
    public async Task A_release_of_another_digest_is_refused()
    {
        var answer = await _machine.AnswerAsync(
            new() { Stage = new() { Digest = new string('0', 64) } }, TestContext.Current.CancellationToken);
        Assert.Contains(Digest, answer.Error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(_files.Path));
    }

    [Fact]
    public async Task A_program_for_another_processor_is_refused_before_it_runs()
    {
        // The machine 3 in an ELF header is the 80386.
        var program = $"\u007fELF{new string('\0', 14)}\u0003\0";
        _release = PackedRelease.Pack(ProgramFiles.Names.Select(n => PackedRelease.File($"release/bin/{n}", program)));
        var answer = await _machine.AnswerAsync(
            new() { Stage = new() { Digest = Digest } }, TestContext.Current.CancellationToken);
        Assert.Contains("is for an unknown processor, but this machine needs", answer.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("../../etc/passwd")]
    [InlineData("")]
    public async Task A_digest_is_never_a_path(string digest)
    {
        var answer = await _machine.AnswerAsync(
            new() { Stage = new() { Digest = digest } }, TestContext.Current.CancellationToken);
        Assert.Contains("64 hexadecimal digits", answer.Error, StringComparison.Ordinal);
    }

    private string[] Restarts => File.ReadAllLines(Path.Combine(_directory.FullName, "restarts"));

    private async Task StageAsync()
    {
        var answer = await _machine.AnswerAsync(
            new() { Stage = new() { Digest = Digest } }, TestContext.Current.CancellationToken);
        Assert.Equal("", answer.Error);
        Assert.Equal("2.0", answer.Programs.StagedVersion);
        Assert.False(answer.Programs.Installed);
        _files.Trial = new ProgramTrial { Digest = Digest, Phase = TrialPhase.TrialBegins };
    }

    /// <summary>
    /// Repeats a call until the machine reports the given phase of the upgrade, as <c>orc upgrade</c> does.
    /// </summary>
    private async Task<ProgramTrial> AnswerAsync(UpgradeCall call, TrialPhase phase)
    {
        ProgramTrial? trial = null;
        await Wait.UntilAsync($"the phase {phase}", async () =>
        {
            trial = (await _machine.AnswerAsync(call, TestContext.Current.CancellationToken)).Programs?.Trial;
            return trial?.Phase == phase;
        });
        return trial!;
    }

    private static void WriteProgram(string path, string text)
    {
        File.WriteAllText(path, text);
        File.SetUnixFileMode(path, (UnixFileMode)0b111_101_101);
    }

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> FetchAsync(
        string digest, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await Task.Yield();
        foreach (var piece in _release.Chunk(100))
            yield return piece;
    }
}

using System.Reflection;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Upgrading;

namespace Orchestrator.Upgrading;

/// <summary>
/// Answers the calls of <c>orc upgrade</c> in a server or an agent. It unpacks the new release on this machine, and
/// starts the <see cref="Upgrader"/>, which replaces the programs.
/// </summary>
/// <param name="options">The settings of this daemon.</param>
/// <param name="fetch">Reads the archive that has the given digest from the servers.</param>
public sealed class MachineUpgrade(
    UpgradeOptions options, Func<string, CancellationToken, IAsyncEnumerable<ReadOnlyMemory<byte>>> fetch) : IDisposable
{
    /// <summary>
    /// The command of orcd that reads a <see cref="ReleaseQuestion"/>, and writes the changes of its release that
    /// concern the cluster.
    /// </summary>
    public const string ReviewCommand = "review-release";

    private const string UpgraderUnit = "orcd-upgrade";

    private static readonly TimeSpan s_start = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_trialLeast = TimeSpan.FromSeconds(5), s_trialMost = TimeSpan.FromDays(1);
    private readonly UpgradeDirectory _directory = new(options.DataDirectory);
    private readonly ProgramFiles _programs = new(options.Programs);
    private readonly SemaphoreSlim _one = new(1);

    /// <summary>Returns the containers that run on this machine. Only agents have them.</summary>
    public Func<IEnumerable<RunningContainer>> Containers { get; init; } = () => [];

    /// <summary>Returns the revision of the cluster's state on this machine. It is 0 on agents.</summary>
    public Func<ulong> Revision { get; init; } = () => 0;

    /// <summary>
    /// Returns the facts about the cluster from which a new release finds out what it would change. They are null on
    /// agents.
    /// </summary>
    public Func<ReleaseQuestion?> Question { get; init; } = () => null;

    public ReleaseStore Store { get; } = new(new(options.DataDirectory));

    /// <summary>
    /// True during the trial after an upgrade, when this machine may still return to its old programs.
    /// </summary>
    public bool IsInTrial => _programs.IsInTrial;

    private static string Version { get; } = typeof(MachineUpgrade).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    private static string Architecture => Oci.Platform.Current.Architecture;

    public async Task<UpgradeAnswer> AnswerAsync(UpgradeCall call, CancellationToken cancellation)
    {
        await _one.WaitAsync(cancellation);
        try
        {
            await FinishInterruptedAsync();
            await RunAsync(call, cancellation);
            var programs = Describe();
            if (call.Stage is not null)
                await DescribeStagedAsync(programs, cancellation);
            return new UpgradeAnswer { Programs = programs };
        }
        catch (RpcException e)
        {
            return new UpgradeAnswer { Error = $"the release does not arrive from the servers: {e.Status.Detail}" };
        }
        catch (Exception e) when (e is UpgradeException or IOException or UnauthorizedAccessException)
        {
            return new UpgradeAnswer { Error = e.Message };
        }
        finally
        {
            _one.Release();
        }
    }

    public void Dispose() => _one.Dispose();

    private async Task FinishInterruptedAsync()
    {
        var upgrader = new Upgrader(options, TimeSpan.Zero, _ => { });
        upgrader.RecordInterruption();
        // A killed upgrader must start again, to put the old programs back. On a machine without systemd units, the
        // daemon starts it.
        if (options.RestartProgram is not null && upgrader.IsAbandoned())
            await StartUpgraderAsync(s_trialLeast);
    }

    private string StagedPrograms => Path.Combine(_directory.Release, "bin");

    private async Task DescribeStagedAsync(MachinePrograms programs, CancellationToken cancellation)
    {
        programs.StagedVersion = (await TryAsync("orcd", cancellation)).Split('+')[0].Trim();
        programs.Installed = _programs.Equal(StagedPrograms);
        if (Question() is { } question)
            programs.Notes.Add(await ReviewAsync(question, cancellation));
    }

    private async Task<string[]> ReviewAsync(ReleaseQuestion question, CancellationToken cancellation)
    {
        try
        {
            var program = Path.Combine(StagedPrograms, "orcd");
            var notes = await OtherProgram.RunAsync(
                s_start, program, [ReviewCommand], question.ToByteArray(), cancellation);
            return notes.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        }
        catch (UpgradeException e)
        {
            return [$"the new release cannot say what it changes for this cluster: {e.Message}"];
        }
    }

    private async Task RunAsync(UpgradeCall call, CancellationToken cancellation)
    {
        switch (call.KindCase)
        {
            case UpgradeCall.KindOneofCase.Describe:
                break;
            case UpgradeCall.KindOneofCase.Stage:
                await StageAsync(call.Stage.Digest, cancellation);
                break;
            case UpgradeCall.KindOneofCase.Replace:
                await ReplaceAsync(call.Replace);
                break;
            case UpgradeCall.KindOneofCase.EndTrial:
                if (_directory.Trial.Digest == call.EndTrial.Digest && IsInTrial)
                    _directory.Verdict = call.EndTrial;
                break;
            default:
                throw new UpgradeException("this machine runs an older release, which does not know this step");
        }
    }

    private async Task StageAsync(string digest, CancellationToken cancellation)
    {
        RefuseInTrial();
        if (_directory.StagedDigest != digest || !Directory.Exists(_directory.Release))
            await UnpackAsync(digest, cancellation);
        foreach (var name in ProgramFiles.Names)
            RefuseOtherArchitecture(name);
        var installation = new Installation(_directory.Release, options.Programs);
        // The requirements include systemd, which a machine with its own program for restarts does not need.
        if (options.RestartProgram is null)
            await installation.CheckRequirementsAsync();
        foreach (var name in ProgramFiles.Names)
            await TryAsync(name, cancellation);
        if (await installation.FindObstacleAsync() is { } obstacle)
            throw new UpgradeException(obstacle);
    }

    private async Task UnpackAsync(string digest, CancellationToken cancellation)
    {
        if (!Store.Has(digest))
            await Store.SaveAsync(digest, fetch(digest, cancellation), cancellation);
        _directory.StagedDigest = null;
        if (Directory.Exists(_directory.Release))
            Directory.Delete(_directory.Release, recursive: true);
        Directory.CreateDirectory(_directory.Release);
        await using var archive = Store.Open(digest);
        ReleaseArchive.Unpack(archive, _directory.Release);
        DurableFile.FlushFileSystem(_directory.Release);
        _directory.StagedDigest = digest;
    }

    private void RefuseOtherArchitecture(string name)
    {
        using var program = File.OpenRead(StagedProgram(name));
        var start = new byte[ProgramArchitecture.HeaderBytes];
        var length = program.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        if (ProgramArchitecture.Of(start.AsSpan(0, length)) is { } found && found != Architecture)
            throw new UpgradeException(
                $"the program {name} in the archive is for {found}, but this machine needs one for {Architecture}");
    }

    // Runs a program of the new release. This fails if the release needs a newer C library than this machine has.
    private Task<string> TryAsync(string name, CancellationToken cancellation) =>
        OtherProgram.RunAsync(s_start, StagedProgram(name), ["--version"], cancellation);

    private string StagedProgram(string name) =>
        Path.Combine(StagedPrograms, name) is var program && File.Exists(program)
            ? program
            : throw new UpgradeException($"the archive has no program {name} in its directory bin");

    private async Task ReplaceAsync(ReplacePrograms call)
    {
        var trial = TimeSpan.FromMilliseconds(call.TrialMs);
        // The client repeats a call if its answer was lost. The trial then runs already, so there is nothing to do.
        if (_directory.Trial is { Phase: TrialPhase.TrialBegins or TrialPhase.TrialRuns } before
            && before.Digest == call.Digest && (IsInTrial || await IsUpgraderUnitActiveAsync()))
            return;
        RefuseInTrial();
        if (FindObstacle() is { } obstacle)
            throw new UpgradeException(obstacle);
        if (_directory.StagedDigest != call.Digest)
            throw new UpgradeException("this machine has not staged the release");
        if (trial < s_trialLeast || trial > s_trialMost)
            throw new UpgradeException(
                $"a trial takes from {s_trialLeast.TotalSeconds} s to {s_trialMost.TotalHours:0} h");
        _directory.Verdict = null;
        _directory.Trial = new ProgramTrial { Digest = call.Digest, Phase = TrialPhase.TrialBegins };
        File.Copy("/proc/self/exe", _directory.Upgrader + ".new", overwrite: true);
        File.SetUnixFileMode(_directory.Upgrader + ".new", (UnixFileMode)0b111_000_000);
        // The upgrader is a copy of this program. It must be complete on the disk, because it puts the old programs
        // back after a power failure.
        DurableFile.FlushFileSystem(_directory.Path);
        DurableFile.Rename(_directory.Upgrader + ".new", _directory.Upgrader);
        await StartUpgraderAsync(trial);
    }

    // On a slow disk, the upgrader needs seconds until it has replaced the programs.
    private async Task<bool> IsUpgraderUnitActiveAsync() => options.RestartProgram is null
        && await Daemons.PropertyAsync($"{UpgraderUnit}.service", "ActiveState") is "active" or "activating";

    private async Task StartUpgraderAsync(TimeSpan trial)
    {
        var arguments = UpgraderArguments.Now(options, trial);
        if (options.RestartProgram is null)
            // The upgrader runs in its own systemd unit, so that it survives the restart of the daemon. The sandbox of
            // the daemon's unit does not apply to it, so it can replace programs.
            await OtherProgram.RunAsync(s_start, "systemd-run",
            [
                "--quiet", "--collect", $"--unit={UpgraderUnit}", "--property=Restart=on-failure",
                "--property=RestartSec=1", _directory.Upgrader, .. arguments,
            ]);
        else
            new OutsideProgram(_directory.Upgrader, [.. arguments]) { Pipes = ProgramPipes.None }.Start().Dispose();
    }

    private void RefuseInTrial()
    {
        if (IsInTrial)
            throw new UpgradeException("an upgrade of this machine runs already");
    }

    private MachinePrograms Describe() => new()
    {
        Place = Place(),
        Directory = options.Programs,
        Version = Version,
        Architecture = Architecture,
        Obstacle = FindObstacle() ?? "",
        FreeBytes = FreeBytes(options.DataDirectory),
        FreeProgramBytes = FreeBytes(options.Programs),
        Current = IsCurrent(),
        Trial = _directory.Trial,
        Containers = { Containers() },
        Revision = Revision(),
    };

    private string? FindObstacle()
    {
        if (ProgramFiles.Names.FirstOrDefault(n => !File.Exists(Path.Combine(options.Programs, n))) is { } missing)
            return $"{options.Programs} does not have the program {missing}";
        if (File.Exists(Path.Combine(options.Programs, "orcd.dll")))
            return "this is a development build of orcd";
        return options.RestartProgram is not null || Daemons.IsUnit() ? null
            : "orcd runs neither as the unit orcd-server or orcd-agent of systemd, nor with --restart-program";
    }

    // Returns an id of the directory with the programs. Daemons with the same id share their programs, so they are
    // upgraded together. The boot id distinguishes machines, and the inode distinguishes directories on one machine.
    private string Place()
    {
        var directory = FileSystem.Status(options.Programs)!.Value;
        return $"{File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim()}/{directory.Device}/{directory.Inode}";
    }

    // Returns whether this process runs the installed program. If the files differ, their content is compared, because
    // a package may have replaced the program with an equal one.
    private bool IsCurrent()
    {
        const string running = "/proc/self/exe";
        var installed = Path.Combine(options.Programs, "orcd");
        using var own = FileSystem.Open(running, OpenFlags.ReadOnly);
        var mine = FileSystem.Status(own);
        return FileSystem.Status(installed) is { } file
            && ((mine.Device, mine.Inode) == (file.Device, file.Inode)
                || ProgramFiles.HaveSameContent(running, installed));
    }

    private static long FreeBytes(string path) =>
        Directory.Exists(path) ? (long)FileSystem.Space(path).AvailableBytes : 0;
}

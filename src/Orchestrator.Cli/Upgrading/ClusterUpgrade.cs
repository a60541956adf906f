using System.Collections.Concurrent;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Upgrading;

namespace Orchestrator.Cli.Upgrading;

/// <summary>Upgrades all machines of the cluster, one after the other.</summary>
internal sealed class ClusterUpgrade(Session session, ReleaseArchives archives, TimeSpan limit)
{
    private const int StagedAtOnce = 4;
    private readonly UpgradeCalls _calls = new(session);

    private TextWriter Progress => ProgressOf(session);

    // With `-o json`, progress is written to the standard error, because the standard output must contain only JSON.
    public static TextWriter ProgressOf(Session session) => session.Json ? session.Error : session.Out;

    /// <summary>Lists the machines in the order of the upgrade.</summary>
    public int Show(PreparedUpgrade prepared) =>
        session.Show(() => JsonOutput.List(prepared.Machines, ToJson), () => Table(prepared));

    public async Task<int> RunAsync(PreparedUpgrade prepared, CancellationToken cancellation)
    {
        await UpgradeAsync(prepared, cancellation);
        Progress.WriteLine($"all {prepared.Machines.Count} machines run release {prepared.Version}");
        if (session.Json)
            session.Out.Write(JsonOutput.Text(JsonOutput.List(
                await Task.WhenAll(prepared.Machines.Select(m => AgainAsync(m, cancellation))), ToJson)));
        return ExitCode.Done;
    }

    /// <summary>Lets all machines unpack and check the release. They keep their programs.</summary>
    /// <exception cref="RefusedException">A machine or the release has a problem, so the upgrade must not
    /// begin.</exception>
    public async Task<PreparedUpgrade> PrepareAsync(CancellationToken cancellation)
    {
        var found = await FoundMachines.FindAsync(session, _calls, cancellation);
        RefuseMissingArchives(found);
        var groups = found.Machines.GroupBy(ArchiveOf).ToList();
        Refuse([.. found.Obstacles, .. groups.SelectMany(group => UpgradeObstacles.Of(group, group.Key.Bytes))]);
        var problems = await _calls.ExamineAsync(cancellation);
        session.Warn(found.Warnings
            .Concat(problems.Select(p => $"{(p.Machine.Length > 0 ? $"{p.Machine}: " : "")}{p.Problem}")));
        var staged = new ConcurrentDictionary<UpgradeMachine, MachinePrograms>();
        // The leader stores one archive at a time, so its machines must have unpacked it before the next one is sent.
        foreach (var group in groups)
            await StageAsync(group.Key, [.. group], staged, cancellation);
        RefuseSeveralVersions(staged);
        Refuse([.. UpgradeObstacles.OfFormat(staged.Values.First().StagedVersion, found.Level)]);
        // Each server reports the changes of the release that concern this cluster. All servers have the same state, so
        // one report is enough.
        session.Warn(staged.Values.Select(s => s.Notes).FirstOrDefault(n => n.Count > 0) ?? []);
        return new(found.Machines, staged, problems);
    }

    private ReleaseFile ArchiveOf(UpgradeMachine machine) => archives.Find(machine.Architecture)!;

    private void RefuseMissingArchives(FoundMachines found)
    {
        var missing = UpgradeObstacles.MissingArchives(
            found.Machines, found.Absent, architecture => archives.Find(architecture) is not null).ToList();
        if (missing.Count > 0)
            Refuse([.. archives.Describe(), .. missing]);
    }

    private void RefuseSeveralVersions(ConcurrentDictionary<UpgradeMachine, MachinePrograms> staged)
    {
        if (staged.Values.DistinctBy(programs => programs.StagedVersion).Count() == 1)
            return;
        var versions = staged.Select(s => $"{ArchiveOf(s.Key).Name} has release {s.Value.StagedVersion}");
        Refuse([.. versions.Distinct().Order(StringComparer.Ordinal), "all archives must be of the same release"]);
    }

    private async Task UpgradeAsync(PreparedUpgrade prepared, CancellationToken cancellation)
    {
        var (machines, version) = (prepared.Left, prepared.Version);
        foreach (var (done, machine) in machines.Index())
        {
            Progress.WriteLine($"{machine.Hostname}: restarts with release {version}");
            var trial = new MachineTrial(_calls, ArchiveOf(machine).Digest, limit, session.Time);
            try
            {
                if (await trial.RunAsync(machine, prepared.Problems, cancellation) is { Length: > 0 } warning)
                    session.Warn([$"{machine.Hostname}: {warning}"]);
            }
            catch (RefusedException e)
            {
                throw new RefusedException(
                    $"{e.Message}\n{done} of {machines.Count} machines were upgraded before. Run the command again to "
                    + "continue, or run it with the old release to go back");
            }
            Progress.WriteLine($"{machine.Hostname}: runs release {version}");
        }
    }

    private async Task StageAsync(
        ReleaseFile release, IReadOnlyList<UpgradeMachine> machines,
        ConcurrentDictionary<UpgradeMachine, MachinePrograms> staged, CancellationToken cancellation)
    {
        Progress.WriteLine($"{release.Name}: {Amount.Bytes(release.Bytes)} go to {machines.Count} machines");
        await _calls.UploadAsync(release, cancellation);
        var refused = new ConcurrentBag<string>();
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = StagedAtOnce, CancellationToken = cancellation };
        await Parallel.ForEachAsync(machines, parallel, async (machine, stop) =>
        {
            var call = new UpgradeCall { Machine = machine.Primary.Id, Stage = new() { Digest = release.Digest } };
            var answer = await _calls.CallAsync(call, stop);
            if (answer.Error.Length > 0)
                refused.Add($"{machine.Hostname}: {answer.Error}");
            else
                staged[machine] = answer.Programs;
        });
        Refuse([.. refused.Order(StringComparer.Ordinal)]);
    }

    private async Task<UpgradeMachine> AgainAsync(UpgradeMachine machine, CancellationToken cancellation)
    {
        var answer = await _calls.DescribeAsync(machine.Primary, [], cancellation);
        return new([machine.Primary with { Programs = answer.Programs ?? machine.Primary.Programs }]);
    }

    public static void Refuse(IReadOnlyCollection<string> obstacles)
    {
        if (obstacles.Count > 0)
            throw new RefusedException(string.Join('\n', obstacles.Append("nothing was upgraded")));
    }

    private static System.Text.Json.Nodes.JsonObject ToJson(UpgradeMachine machine) => new()
    {
        ["hostname"] = machine.Hostname,
        ["role"] = RoleOf(machine),
        ["version"] = machine.Primary.Programs.Version,
        ["directory"] = machine.Primary.Programs.Directory,
        ["architecture"] = machine.Architecture,
    };

    private static Table Table(PreparedUpgrade prepared)
    {
        var table = new Table("MACHINE", "ROLE", "VERSION", "PROGRAMS", "UPGRADE", "ARCH");
        foreach (var machine in prepared.Machines)
            table.Add(
                machine.Hostname, RoleOf(machine), machine.Primary.Programs.Version, machine.Primary.Programs.Directory,
                prepared.Left.Contains(machine) ? $"to {prepared.Version}" : "not needed", machine.Architecture);
        return table;
    }

    private static string RoleOf(UpgradeMachine machine) => string.Join(
        ", ", machine.Members.OrderByDescending(m => m.Role).Select(m => m.Role.ToString().ToLowerInvariant()));
}

using Xunit;

namespace Orchestrator.Integration;

/// <summary>Backs the volume of a real PostgreSQL up with pg_dump, and restores it.</summary>
[Slow(Part.Cluster)]
public sealed class VolumeBackupTests : IAsyncLifetime
{
    private const string Bin = "/usr/lib/postgresql/15/bin", Volume = "pg_data";
    private const string Dump = $"{Bin}/pg_dump -h 127.0.0.1 -U postgres -f /pg/dump.sql";

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(100);

    private readonly Lab _lab = new() { ServerCount = 1, WorkerCount = 2 };

    private string Place => Path.Combine(_lab.Directory, "backups/pg");

    private string Password => Path.Combine(_lab.Laptop, "password");

    public ValueTask InitializeAsync() => _lab.InitializeAsync();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact(Timeout = 6 * 60_000)]
    public async Task A_database_is_backed_up_on_schedule_and_restored_by_one_command()
    {
        Lab.NeedsRoot();
        await RunStepsAsync().WaitAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task Incremental_backups_restore_the_same_files_and_survive_killed_programs()
    {
        Lab.NeedsRoot();
        var script = Path.Combine(SourceTree.Root, "integration/incremental-backups.sh");
        (await TestCommands.RunAsync(script, [_lab.Directory])).Succeeded();
    }

    private async Task RunStepsAsync()
    {
        await StartDatabaseAsync();
        await CheckFailuresAsync();
        (await ScheduleAsync("--at", "every 1m", "--keep", "2", "--before", Dump, "--after", "rm /pg/dump.sql"))
            .Succeeded();
        var first = Assert.Single(Backups());
        Assert.NotEqual(0, (await ExecAsync("test", "-e", "/pg/dump.sql")).ExitCode);
        await CheckRestoreFromFileAsync(await _lab.CopyToAsync("laptop", first));
        (await QueryAsync("insert into notes values ('second')")).Succeeded();

        await Wait.UntilAsync("the next backup", () => Task.FromResult(Backups().Length == 2), s_patience);
        await Wait.UntilAsync("a backup by hand", async () =>
            (await _lab.OrcAsync("volume", "backup", "now", Volume)).ExitCode == 0);
        await Wait.UntilAsync("the next period", () => Task.FromResult(Backups().Length == 2), s_patience);
        Assert.False(File.Exists(first));

        Assert.Contains("can be restored", (await _lab.OrcAsync("volume", "backup", "verify", Volume)).Succeeded());
        (await QueryAsync("drop table notes")).Succeeded();
        Assert.Contains("--stop", (await _lab.OrcAsync("volume", "backup", "restore", Volume)).Error);
        (await _lab.OrcAsync("volume", "backup", "restore", Volume, "--stop")).Succeeded();
        await AwaitRowsAsync();
        Assert.Contains("second", (await ExecAsync("cat", "/pg/dump.sql")).Succeeded());
        await CheckDamagedBackupAsync();
        await CheckDoctorAsync();
    }

    private static string Stack => $$"""
        name: pg
        services:
          db:
            image: {{Lab.Registry}}/postgres:1
            command:
              - sh
              - -c
              - |
                cd /pg; chown postgres .
                as_postgres="/usr/bin/setpriv --reuid 70 --regid 70 --clear-groups"
                [ -d data ] || $$as_postgres {{Bin}}/initdb -D data --auth trust --locale C
                exec $$as_postgres {{Bin}}/postgres -D data -k '' -h 127.0.0.1 -c jit=off
            stop_signal: SIGINT
            volumes: ["data:/pg"]
        volumes: {data: }
        """;

    private async Task StartDatabaseAsync()
    {
        Directory.CreateDirectory(Place);
        await File.WriteAllTextAsync(Password, "correct horse\n");
        (await _lab.ScriptAsync("push", "postgres:1", Lab.ImageFile("postgres"), "--cmd", "sh")).Succeeded();
        (await _lab.ApplyAsync(Stack, "--timeout", "60s")).Succeeded();
        await Wait.UntilAsync("the database", async () =>
            (await QueryAsync("create table notes as select 'first' as note")).ExitCode == 0);
    }

    private async Task CheckFailuresAsync()
    {
        var failed = await ScheduleAsync("--before", "sh -c 'echo no room >&2; exit 3'", "--after", "touch /pg/after");
        Assert.Contains("the command of --before failed in pg/db.1: exit code 3: no room", failed.Error);
        (await ExecAsync("rm", "/pg/after")).Succeeded();
        var late = await ScheduleAsync("--before", "sleep 777", "--after", "touch /pg/after", "--timeout", "2s");
        Assert.Contains("did not end within 2 s", late.Error);
        (await ExecAsync("rm", "/pg/after")).Succeeded();
        await Wait.UntilAsync("the end of the command", async () =>
            !(await ExecAsync("ps")).Succeeded().Contains("sleep 777"));
        Assert.Contains("nonesuch", (await ScheduleAsync("--before", "nonesuch")).Error);
        Assert.Contains("without a shell", (await ScheduleAsync("--before", "pg_dump > dump.sql")).Error);
        Assert.Equal([".orchestrator-backups"], Directory.GetFiles(Place).Select(Path.GetFileName));
        Assert.Matches($"{Volume} +never", (await _lab.OrcAsync("volume", "backup", "ls")).Succeeded());
    }

    private async Task CheckRestoreFromFileAsync(string file)
    {
        string[] restore = ["volume", "restore", "copy", file, "--node", "agent2"];
        Assert.Contains("the password is wrong", (await _lab.TypeAsync("wrong horse\n", restore)).Error);
        (await _lab.OrcAsync([.. restore, "--password-file", Password])).Succeeded();
        var tar = Path.Combine(_lab.Laptop, "copy.tar");
        (await _lab.OrcAsync("volume", "snapshot", "copy", "-o", tar)).Succeeded();
        Assert.Contains("dump.sql", (await TestCommands.RunAsync("tar", ["-tf", tar])).Succeeded());
    }

    private async Task CheckDamagedBackupAsync()
    {
        var oldest = Backups().Min()!;
        await using (var file = File.OpenWrite(oldest))
            file.SetLength(file.Length - 100_000);
        var damaged = await _lab.OrcAsync("volume", "backup", "restore", Volume, Path.GetFileName(oldest), "--stop");
        Assert.Contains("the backup is damaged", damaged.Error);
        var verified = await _lab.OrcAsync("volume", "backup", "verify", Volume, Path.GetFileName(oldest));
        Assert.Contains("the backup is damaged", verified.Error);
        await AwaitRowsAsync();
    }

    private async Task CheckDoctorAsync()
    {
        Directory.Move(Place, Place + "-gone");
        await Wait.UntilAsync("a failed backup", async () =>
            (await _lab.OrcAsync("volume", "backup", "now", Volume)).Error.Contains("no such directory"));
        Assert.Contains($"the last backup of volume {Volume} failed", (await _lab.OrcAsync("doctor")).Output);
        (await _lab.OrcAsync("volume", "backup", "schedule", Volume, "--off")).Succeeded();
        var lines = (await _lab.OrcAsync("doctor")).Output.Split('\n');
        Assert.EndsWith("it has no schedule", Assert.Single(lines, line => line.Contains(Volume)));
    }

    private string[] Backups() => Directory.GetFiles(Place, "*.backup");

    private Task<TimeSpan> AwaitRowsAsync() => Wait.UntilAsync(
        "the rows", async () => (await QueryAsync("select note from notes")).Output == "first\nsecond\n");

    private Task<CommandResult> ScheduleAsync(params string[] options) =>
        _lab.OrcAsync(
            ["volume", "backup", "schedule", Volume, "/mnt/backups/pg", "--password-file", Password, .. options]);

    private Task<CommandResult> QueryAsync(string sql) =>
        ExecAsync($"{Bin}/psql", "-h", "127.0.0.1", "-U", "postgres", "-Atc", sql);

    private Task<CommandResult> ExecAsync(params string[] command) => _lab.OrcAsync(["exec", "pg/db.1", .. command]);
}

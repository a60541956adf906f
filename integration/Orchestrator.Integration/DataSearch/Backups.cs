namespace Orchestrator.Integration.DataSearch;

/// <summary>Makes what a story goes back to: backups of the volumes and of the cluster, and images of disks.</summary>
internal sealed class Backups(Lab lab, Story story, World world)
{
    // The backup of a volume with a standby may come from a snapshot that is a moment old.
    private const long SnapshotAgeMsMost = 5000;

    /// <summary>The backups of the volumes have all records that were acknowledged before this time.</summary>
    public long CompleteUntilMs { get; private set; }

    private string ClusterFile => Path.Combine(lab.Laptop, "cluster.backup");

    private string PasswordFile => Path.Combine(lab.Laptop, "password");

    public static string FileOf(DataKind data) => $"{Project.NameOf(data)}.tar";

    public async Task SaveAsync()
    {
        CompleteUntilMs = Journal.NowMs - SnapshotAgeMsMost;
        foreach (var data in story.Kinds)
            await MakeAsync("volume", "snapshot", world.Project.VolumeOf(data), "-o", FileOf(data));
        await File.WriteAllTextAsync(PasswordFile, "a password for tests");
        if (story.Has(Act.RestoreCluster))
            await MakeAsync("cluster", "backup", ClusterFile, "--password-file", PasswordFile);
        if (story.Has(Act.OlderDisk))
            foreach (var worker in world.Machines.Workers)
                await world.Machines.SaveImageAsync(worker);
    }

    public Task RestoreClusterAsync() => world.Machines.RestoreServerAsync(ClusterFile, PasswordFile);

    private async Task MakeAsync(params string[] command)
    {
        var made = new CommandResult(0, "", "");
        if (!await Client.WithinAsync(20, async () => (made = await world.Orc.RunAsync(command)).ExitCode == 0))
            throw new FindingException($"a healthy cluster makes no backup: {Client.Summary(made)}");
    }
}

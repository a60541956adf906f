using System.Formats.Tar;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>A service keeps its data, also on another node.</summary>
public sealed class VolumeTests(Lab lab) : LabTest
{
    private static string Notes(string stack) => $"""
        name: {stack}
        services:
          notes:
            image: {Lab.Registry}/busybox:1
            command: ["sh", "-c", "echo begun >> /data/log; exec sleep 100000"]
            stop_grace_period: 1s
            volumes: ["data:/data"]
        volumes:
          data:
        """;

    [Fact]
    public async Task A_drained_service_waits_for_its_volume_and_follows_it_to_another_node_with_its_data()
    {
        (await lab.ApplyAsync(Notes(Name))).Succeeded();
        (await lab.OrcAsync("exec", $"{Name}/notes.1", "sh", "-c",
            "echo precious > /data/note; chown 7:8 /data/note; chmod 640 /data/note")).Succeeded();
        var home = await HomeAsync(Name);
        var target = Lab.Agents.First(a => a != home);
        (await lab.OrcAsync("node", "drain", home, "--leave-volumes")).Succeeded();
        await Wait.UntilAsync("the replica to say what it waits for", async () =>
            (await lab.OrcListAsync("ps", Name)).Any(r => Lab.Text(r!, "message")
                .StartsWith($"no node: volume {Name}_data is on {home}, which is drained", StringComparison.Ordinal)));
        var moved = (await lab.OrcAsync("volume", "move", $"{Name}_data", target)).Succeeded();
        Assert.StartsWith($"{Name}_data is on {target}: ", moved, StringComparison.Ordinal);
        await Wait.UntilAsync("the service on the other node", async () => (await lab.RunningAsync(Name)).Count == 1);
        Assert.Equal(target, await HomeAsync(Name));
        Assert.Equal("precious\n7:8 640\nbegun\nbegun\n", (await lab.OrcAsync("exec", $"{Name}/notes.1", "sh", "-c",
            "cat /data/note; stat -c '%u:%g %a' /data/note; cat /data/log")).Succeeded());
        Assert.False(Directory.Exists(Path.Combine(lab.Directory, home, $"data/volumes/{Name}_data")));
        (await lab.OrcAsync("node", "activate", home)).Succeeded();
        await lab.RemoveStackAsync(Name);
        (await lab.OrcAsync("volume", "rm", $"{Name}_data")).Succeeded();
    }

    [Fact, Slow(Part.Cluster)]
    public async Task A_backup_brings_back_what_was_there_and_used_volumes_are_not_removed()
    {
        (await lab.ApplyAsync(Notes(Name))).Succeeded();
        (await lab.OrcAsync("exec", $"{Name}/notes.1", "sh", "-c", "echo precious > /data/note")).Succeeded();
        var file = Path.Combine(lab.Laptop, "backup.tar");
        (await lab.OrcAsync("volume", "snapshot", $"{Name}_data", "-o", file)).Succeeded();
        (await lab.OrcAsync("exec", $"{Name}/notes.1", "rm", "/data/note")).Succeeded();
        Assert.Contains($"in use by {Name}/notes.1", (await lab.OrcAsync("volume", "rm", $"{Name}_data")).Error,
            StringComparison.Ordinal);
        Assert.Contains(
            "--stop", (await lab.OrcAsync("volume", "restore", $"{Name}_data", file)).Error, StringComparison.Ordinal);
        (await lab.OrcAsync("volume", "restore", $"{Name}_data", file, "--stop")).Succeeded();
        await Wait.UntilAsync("the service to run again", async () => (await lab.RunningAsync(Name)).Count == 1);
        Assert.Equal("precious\n", (await lab.OrcAsync("exec", $"{Name}/notes.1", "cat", "/data/note")).Succeeded());
        await lab.RemoveStackAsync(Name);
        Assert.Contains($"{Name}_data on ", (await lab.OrcAsync("volume", "prune", "--cluster", "--force")).Succeeded(),
            StringComparison.Ordinal);
    }

    [Fact, Slow(Part.Cluster)]
    public async Task A_volume_in_use_is_saved_and_moved_as_it_is_in_one_moment()
    {
        // The service writes lines to the first and to the last file, with a large file between them. If they were
        // copied one after the other, their lengths would differ much.
        const string writer = "echo begun >> /data/log; [ -e /data/m ] || head -c 30000000 /dev/urandom > /data/m; while :; do echo x >> /data/a; echo x >> /data/z; sleep 0.001; done";
        (await lab.ApplyAsync(Notes(Name)
            .Replace("echo begun >> /data/log; exec sleep 100000", writer, StringComparison.Ordinal))).Succeeded();
        await Wait.UntilAsync("the service to write", async () =>
            (await lab.OrcAsync("exec", $"{Name}/notes.1", "test", "-s", "/data/z")).ExitCode == 0);
        var file = Path.Combine(lab.Laptop, "live.tar");
        Assert.Contains("stood still for", (await lab.OrcAsync("volume", "snapshot", $"{Name}_data", "-o", file)).Error,
            StringComparison.Ordinal);
        await using (var tar = new TarReader(File.OpenRead(file)))
        {
            var sizes = new Dictionary<string, long>();
            while (await tar.GetNextEntryAsync(cancellationToken: TestContext.Current.CancellationToken) is { } entry)
                sizes[entry.Name] = entry.Length;
            Assert.InRange(sizes["./a"] - sizes["./z"], 0, 2);
            Assert.Equal((30_000_000, "begun\n".Length), (sizes["./m"], sizes["./log"]));
        }
        var home = await HomeAsync(Name);
        var target = Lab.Agents.First(a => a != home);
        var before = (await lab.OrcAsync("exec", $"{Name}/notes.1", "sha256sum", "/data/m")).Succeeded();
        (await lab.OrcAsync("volume", "move", $"{Name}_data", target, "--stop")).Succeeded();
        await Wait.UntilAsync("the service on the other node", async () => (await lab.RunningAsync(Name)).Count == 1);
        Assert.Equal((target, before), (await HomeAsync(Name),
            (await lab.OrcAsync("exec", $"{Name}/notes.1", "sha256sum", "/data/m")).Succeeded()));
        await lab.RemoveStackAsync(Name);
        (await lab.OrcAsync("volume", "prune", "--cluster", "--force")).Succeeded();
    }

    [Fact, Slow(Part.Cluster)]
    public async Task A_renamed_service_starts_on_its_volume_when_the_old_one_has_ended()
    {
        const string slow = "echo begun >> /data/log; trap 'sleep 2; echo ended >> /data/log; exit' TERM; while :; do sleep 0.1; done";
        var compose = Notes(Name).Replace("echo begun >> /data/log; exec sleep 100000", slow, StringComparison.Ordinal)
            .Replace("stop_grace_period: 1s", "stop_grace_period: 20s", StringComparison.Ordinal);
        (await lab.ApplyAsync(compose)).Succeeded();
        (await lab.ApplyAsync(compose.Replace("  notes:", "  book:", StringComparison.Ordinal))).Succeeded();
        Assert.Equal(
            "begun\nended\nbegun\n", (await lab.OrcAsync("exec", $"{Name}/book.1", "cat", "/data/log")).Succeeded());
        await lab.RemoveStackAsync(Name);
        (await lab.OrcAsync("volume", "prune", "--cluster", "--force")).Succeeded();
    }

    [Fact, DetectsFailures, Slow(Part.Cluster)]
    public async Task A_lost_machine_is_given_up_and_its_service_goes_on_from_a_backup()
    {
        // The successor would wait for an hour, unless a user says that the machine is lost.
        var stable = Notes(Name).Replace(
            "    volumes: [\"data:/data\"]",
            "    volumes: [\"data:/data\"]\n    deploy: {x-orc-identity: stable, x-orc-fence-after: 1h}",
            StringComparison.Ordinal);
        (await lab.ApplyAsync(stable)).Succeeded();
        (await lab.OrcAsync("exec", $"{Name}/notes.1", "sh", "-c", "echo precious > /data/note")).Succeeded();
        var file = Path.Combine(lab.Laptop, "lost.tar");
        (await lab.OrcAsync("volume", "snapshot", $"{Name}_data.1", "-o", file, "--stop")).Succeeded();
        await Wait.UntilAsync("the service to run again", async () => (await lab.RunningAsync(Name)).Count == 1);
        var home = await HomeAsync(Name);
        var target = Lab.Agents.First(a => a != home);
        (await lab.ScriptAsync("power-off", home)).Succeeded();
        await Wait.UntilAsync("the node to be down", async () =>
            (await lab.OrcListAsync("node", "ls")).Any(n => Lab.Text(n!, "hostname") == home && Lab.Text(n!, "status") == "NODE_DOWN"));
        Assert.Contains($"orc node rm --force {home}", (await lab.OrcAsync(
            "volume", "restore", $"{Name}_data.1", file, "--node", target)).Error, StringComparison.Ordinal);
        Assert.Contains($"orc volume restore {Name}_data.1 FILE",
            (await lab.OrcAsync("node", "rm", "--force", home)).Error, StringComparison.Ordinal);
        (await lab.OrcAsync("volume", "restore", $"{Name}_data.1", file, "--node", target)).Succeeded();
        await Wait.UntilAsync("the service on the other node", async () => (await lab.RunningAsync(Name)).Count == 1);
        Assert.Equal((target, "precious\n"),
            (await HomeAsync(Name), (await lab.OrcAsync("exec", $"{Name}/notes.1", "cat", "/data/note")).Succeeded()));
        (await lab.ScriptAsync("heal", home)).Succeeded();
        (await lab.ScriptAsync("start", home)).Succeeded();
        await Wait.UntilAsync("the machine to be back", async () =>
            (await lab.OrcListAsync("node", "ls")).Any(n => Lab.Text(n!, "hostname") == home && Lab.Text(n!, "status") == "NODE_READY"));
        Assert.Equal(target, await HomeAsync(Name));
        Assert.Equal("precious\n", await File.ReadAllTextAsync(Path.Combine(
            lab.Directory, home, $"data/volumes/{Name}_data.1/_data/note"), TestContext.Current.CancellationToken));
        await lab.RemoveStackAsync(Name);
        (await lab.OrcAsync("volume", "prune", "--cluster", "--force")).Succeeded();
    }

    private async Task<string> HomeAsync(string stack) => await lab.HostnameAsync(Lab.Text((await lab.RunningAsync(stack)).Single(), "nodeId"));
}

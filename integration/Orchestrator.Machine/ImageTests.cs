using Xunit;

namespace Orchestrator.Machine;

/// <summary>Tests images that are made from containers, and their way to other machines.</summary>
public sealed class ImageTests : MachineTest
{
    private readonly Machine _machine;

    public ImageTests(Machine machine)
    {
        Machine.NeedsRoot();
        _machine = machine;
    }

    [Fact]
    public async Task A_changed_container_becomes_an_image_that_survives_save_and_load()
    {
        var name = await _machine.BackgroundAsync("echo changed > /etc/motd; rm /bin/vi");
        (await OrcAsync("wait", name)).Succeeded();
        string[] commit = ["commit", "-m", "a message", "-c", "CMD cat /etc/motd", name, "course:1"];
        var digest = (await OrcAsync(commit)).Succeeded();
        var history = (await OrcAsync("history", "--no-trunc", "course:1")).Succeeded().Split('\n');
        Assert.Matches("^IMAGE +CREATED +CREATED BY +SIZE +COMMENT$", history[0]);
        Assert.Matches($"^{digest.Trim()} .* sh -c echo changed .* a message$", history[1]);
        (await OrcAsync("tag", "course:1", "course:stable")).Succeeded();
        var archive = Path.Combine(_machine.Directory, "course.tar");
        (await OrcAsync("save", "-o", archive, "course:1", "course:stable")).Succeeded();
        await _machine.RemoveAsync(name);
        (await OrcAsync("rmi", "course:1", "course:stable")).Succeeded();
        (await OrcAsync("image", "inspect", "course:1")).Refused();

        Assert.Contains("course:stable", (await OrcAsync("load", "-i", archive)).Succeeded(), StringComparison.Ordinal);

        Assert.Equal(digest, (await OrcAsync("images", "-q", "course:stable")).Succeeded());
        Assert.Equal("changed\n", (await OrcAsync("run", "--rm", "--pull", "never", "course:1")).Succeeded());
        (await OrcAsync("run", "--rm", "--pull", "never", "course:stable", "test", "!", "-e", "/bin/vi")).Succeeded();
        (await OrcAsync("rmi", "course:1", "course:stable")).Succeeded();
    }

    [Fact]
    public async Task An_image_of_a_running_container_is_pushed_and_pulled_again()
    {
        const string image = "127.0.0.1:5000/running:1";
        var name = await _machine.BackgroundAsync("echo changed > /file; echo ready; sleep 1000", "-v", "/data");
        await Wait.UntilAsync("its file", async () => (await OrcAsync("logs", name)).Output == "ready\n");
        var digest = (await OrcAsync("commit", name, image)).Succeeded().Trim();
        Assert.Equal("running", await _machine.InspectAsync(name, "{{.State.Status}}"));
        Assert.Equal($"{image} {digest}\n", (await OrcAsync("push", image)).Succeeded());
        (await OrcAsync("rmi", image)).Succeeded();
        Assert.Equal("changed\n", (await OrcAsync("run", "--rm", image, "cat", "/file")).Succeeded());
        (await OrcAsync("rmi", image)).Succeeded();
        await _machine.RemoveAsync(name);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_files_of_a_container_are_exported_without_its_volumes(bool runs)
    {
        var name = await _machine.BackgroundAsync(
            $"echo changed > /file; ln /file /hard; echo kept > /data/x; echo ready; {(runs ? "sleep 1000" : "true")}",
            "-v", "/data");
        await Wait.UntilAsync("its files", async () => (await OrcAsync("logs", name)).Output == "ready\n");
        if (!runs)
            (await OrcAsync("wait", name)).Succeeded();
        var archive = Path.Combine(_machine.Directory, $"{name}.tar");
        (await OrcAsync("export", "-o", archive, name)).Succeeded();
        var files = (await TestCommands.RunAsync("tar", ["-tf", archive])).Succeeded().Split('\n');
        Assert.Contains("data/", files);
        Assert.DoesNotContain("data/x", files);
        Assert.DoesNotContain(files, f => f.StartsWith("proc/1", StringComparison.Ordinal));
        var image = $"127.0.0.1:5000/{name}:1";
        (await OrcAsync("image", "import", archive, image)).Succeeded();
        Assert.Equal("changed\n", (await OrcAsync("run", "--rm", image, "cat", "/hard")).Succeeded());
        await _machine.RemoveAsync(name);
    }

    [Fact]
    public async Task A_mistake_is_refused_with_its_reason()
    {
        var name = await _machine.BackgroundAsync("touch /.wh.passwd");
        (await OrcAsync("wait", name)).Succeeded();
        var refusal = (await OrcAsync("commit", "-c", "RUN make", name)).Refused();
        Assert.Contains("RUN make", refusal, StringComparison.Ordinal);
        Assert.Contains("/.wh.passwd", (await OrcAsync("commit", name)).Refused(), StringComparison.Ordinal);
        Assert.Contains("missing", (await OrcAsync("save", "missing")).Refused(), StringComparison.Ordinal);
        Assert.Contains("missing", (await OrcAsync("push", "missing")).Refused(), StringComparison.Ordinal);
        await _machine.RemoveAsync(name);
    }

    [Fact]
    public async Task Disk_usage_counts_images_containers_and_volumes()
    {
        var name = await _machine.BackgroundAsync(
            "head -c 3000000 /dev/zero > /data/file; echo ready; sleep 1000", "-v", "/data");
        await Wait.UntilAsync("its file", async () => (await OrcAsync("logs", name)).Output == "ready\n");
        var rows = (await OrcAsync("system", "df")).Succeeded().Split('\n');
        Assert.Matches("^TYPE +TOTAL +ACTIVE +SIZE +RECLAIMABLE$", rows[0]);
        Assert.Matches(@"^Images +[1-9]\d* +[1-9]\d* +\S+ MiB", rows[1]);
        Assert.Matches(@"^Containers +[1-9]\d* +[1-9]", rows[2]);
        Assert.Matches(@"^Local Volumes +[1-9]\d* +[1-9]\d* +\S+ MiB", rows[3]);
        await _machine.RemoveAsync(name);
    }

    private Task<CommandResult> OrcAsync(params string[] arguments) => _machine.OrcAsync(arguments);
}

using Orchestrator.Engine;
using Orchestrator.Engine.Building;
using Orchestrator.Engine.Building.Running;
using Orchestrator.Oci;
using Xunit;

namespace Orchestrator.Tests.Engine.Building;

/// <summary>Builds images with real containers.</summary>
[AfterGate]
public sealed class ImageBuilderTests
{
    [Fact]
    public async Task Each_step_adds_its_files_or_settings()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var caller = new TestCaller().With("app.sh", "echo hi", 0x1ED);
        var image = await lab.BuildAsync("""
            ENV GREETING=hello
            RUN echo "$GREETING" > /greeting && rm -r /data
            WORKDIR /srv/app
            COPY app.sh .
            CMD ["sh", "app.sh"]
            """, caller, r => r with { Names = [ImageReference.Parse("app:1")] });
        Assert.Equal(image.Digest, lab.Images.Find(ImageReference.Parse("app:1"))!.Digest);
        Assert.Equal("hello\n", BuilderLab.Read(image, "/greeting"));
        Assert.Equal(
            "w 0 0:0 data|f 644 0:0 greeting|d 755 0:0 srv|d 755 0:0 srv/app|"
            + "d 755 0:0 srv|d 755 0:0 srv/app|f 755 0:0 srv/app/app.sh",
            string.Join('|', BuilderLab.Files(image, 3)));
        Assert.Equal(["sh", "app.sh"], image.Config.Cmd);
        Assert.Equal("/srv/app", image.Config.WorkingDir);
        Assert.Equal([false, true, false, false, false, true], image.Config.History!.Select(h => h.EmptyLayer));
        Assert.Equal(4, image.Config.DiffIds.Count);
        Assert.All(caller.States, s => Assert.Equal(StepState.Done, s));
    }

    [Fact]
    public async Task An_unchanged_build_runs_nothing_and_gives_the_same_image()
    {
        await using var lab = await BuilderLab.OpenAsync();
        const string steps = "RUN echo a > /a\nCOPY x /\nRUN cat /x > /b\nLABEL a=b";
        var first = await lab.BuildAsync(steps, new TestCaller().With("x", "1"));
        await lab.RestartAsync();
        var again = new TestCaller().With("x", "1");
        Assert.Equal(first.Digest, (await lab.BuildAsync(steps, again)).Digest);
        Assert.Equal("Done Cached Cached Cached Cached", string.Join(' ', again.States));
        Assert.Empty(again.Sent);
        var changed = new TestCaller().With("x", "2");
        var image = await lab.BuildAsync(steps, changed);
        Assert.Equal("Done Cached Done Done Done", string.Join(' ', changed.States));
        Assert.Equal("2", BuilderLab.Read(image, "/b"));
    }

    [Fact]
    public async Task A_build_repairs_an_image_whose_config_the_disk_lost()
    {
        await using var lab = await BuilderLab.OpenAsync();
        static BuildRequest With(BuildRequest request) => request with { SourceDateEpoch = DateTimeOffset.UnixEpoch };
        var first = await lab.BuildAsync("RUN echo a > /a", null, With);
        var config = lab.Images.Records.Single(r => r.Record.Digest == first.Digest).Record.ConfigDigest;
        var path = lab.Images.Content.PathOf(config);
        await lab.RestartAsync(() => File.Delete(path));
        Assert.True(lab.Images.Find(first.Digest)!.IsDamaged);
        var again = await lab.BuildAsync("RUN echo a > /a", null, With);
        Assert.Equal(first.Digest, again.Digest);
        Assert.False(again.IsDamaged);
    }

    [Fact]
    public async Task A_failed_command_names_its_line_exit_code_and_last_output()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var caller = new TestCaller();
        var message = await lab.FailureAsync("RUN true\nRUN echo first && echo last >&2 && exit 7", caller);
        Assert.StartsWith("Dockerfile:3: RUN echo first", message, StringComparison.Ordinal);
        Assert.Contains("exit code 7", message, StringComparison.Ordinal);
        Assert.EndsWith("first\nlast", message, StringComparison.Ordinal);
        Assert.Equal(StepState.Failed, caller.States.Last());
        Assert.Contains("exec: \"/no/such\"", await lab.FailureAsync("RUN [\"/no/such\"]"), StringComparison.Ordinal);
        Assert.Empty(lab.Engine.Engine.Containers);
        Assert.Empty(lab.Engine.LeftGroups);
    }

    [Fact]
    public async Task Only_the_failed_step_is_reported_as_failed()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var caller = new TestCaller();
        var error = await Assert.ThrowsAsync<BuildException>(() => lab.BuildFileAsync("""
            FROM busybox:1 AS one
            RUN sleep 1; exit 3
            FROM busybox:1
            COPY --from=one /x /
            """, caller));
        Assert.StartsWith("Dockerfile:2: RUN sleep 1", error.Message, StringComparison.Ordinal);
        Assert.Equal("RUN sleep 1; exit 3", Assert.Single(caller.Reports, r => r.State == StepState.Failed).Text);
    }

    [Fact]
    public async Task A_step_is_stopped_at_its_limits()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var time = new BuildLimits { Time = TimeSpan.FromSeconds(1) };
        var tooLong = await lab.FailureAsync("RUN sleep 1000", null, r => r with { Limits = time });
        Assert.Contains("it ran longer than 1 seconds", tooLong, StringComparison.Ordinal);
        var memory = new BuildLimits { MemoryBytes = 32 << 20 };
        var eats = "RUN dd if=/dev/zero of=/dev/shm/x bs=1M count=60";
        var tooMuch = await lab.FailureAsync(eats, null, r => r with { Limits = memory });
        Assert.Contains("32 MiB of memory", tooMuch, StringComparison.Ordinal);
        Assert.Empty(lab.Engine.LeftGroups);
    }

    [Fact]
    public async Task A_cancelled_build_leaves_neither_processes_nor_files()
    {
        await using var lab = await BuilderLab.OpenAsync();
        using var stop = new CancellationTokenSource();
        var caller = new TestCaller { Builder = lab.Builder, Wrote = _ => stop.Cancel() };
        var request = new BuildRequest { Dockerfile = "FROM busybox:1\nRUN echo started && sleep 1000" };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => lab.Builder.BuildAsync(request, caller, stop.Token));
        await Wait.UntilAsync(
            () => lab.Engine.Engine.Containers.Count == 0 && !lab.Engine.LeftGroups.Any());
        Assert.Empty(Directory.GetFileSystemEntries(Path.Combine(lab.BuildDirectory, "binds")));
    }

    [Fact]
    public async Task The_next_process_ends_the_steps_of_a_killed_one()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var started = new TaskCompletionSource();
        var caller = new TestCaller { Wrote = _ => started.TrySetResult() };
        // A killed process would not wait for its build, so the test does not either.
        _ = lab.BuildAsync("RUN echo started && sleep 1000", caller);
        await started.Task.WaitAsync(TestContext.Current.CancellationToken);
        await lab.RestartAsync();
        Assert.Empty(lab.Engine.Engine.Containers);
        Assert.Empty(lab.Engine.LeftGroups);
    }

    [Fact]
    public async Task Only_needed_stages_run_and_equal_steps_run_once()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var caller = new TestCaller();
        var image = await lab.BuildFileAsync("""
            FROM busybox:1 AS one
            RUN echo 1 > /one && busybox chown 5:6 /one
            FROM busybox:1 AS unused
            RUN exit 1
            FROM scratch
            COPY --from=one /one /copies/
            """, caller);
        Assert.Equal(["d 755 0:0 copies", "f 644 5:6 copies/one"], BuilderLab.Files(image));
        Assert.Single(image.Config.DiffIds);
        const string random = "RUN cat /proc/sys/kernel/random/uuid > /id";
        var two = await Task.WhenAll(lab.BuildAsync(random), lab.BuildAsync(random));
        Assert.Equal(two[0].Digest, two[1].Digest);
    }

    [Fact]
    public async Task Builds_with_an_epoch_are_reproducible()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var epoch = DateTimeOffset.FromUnixTimeSeconds(1_700_000_000);
        const string steps = "RUN mkdir /d && echo x > /d/x\nWORKDIR /w\nCOPY x /c/";
        Func<BuildRequest, BuildRequest> with = r => r with { SourceDateEpoch = epoch, IgnoresCache = true };
        var first = await lab.BuildAsync(steps, new TestCaller().With("x", "1"), with);
        // Images and files store their times in seconds.
        var began = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        await Wait.UntilAsync(() => DateTimeOffset.UtcNow.ToUnixTimeSeconds() != began);
        Assert.Equal(first.Digest, (await lab.BuildAsync(steps, new TestCaller().With("x", "1"), with)).Digest);
        Assert.Equal(epoch, first.Config.Created);
    }

    [Fact]
    public async Task Cached_layers_outlive_their_image_until_the_cache_is_pruned()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var image = await lab.BuildAsync("RUN echo kept > /kept");
        lab.Images.Remove(image.Digest);
        var caller = new TestCaller();
        Assert.Equal(image.Digest, (await lab.BuildAsync("RUN echo kept > /kept", caller)).Digest);
        Assert.Equal(StepState.Cached, caller.States.Last());
        lab.Images.Remove(image.Digest);
        var (count, bytes) = lab.Builder.Cache.Prune(new(TimeSpan.Zero));
        Assert.Equal((1, true), (count, bytes > 0));
        Assert.False(Directory.Exists(image.LayerDirectories[0]));
    }

    [Fact]
    public async Task A_running_build_keeps_what_it_needs_when_the_cache_is_pruned()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var caller = new TestCaller
        {
            Wrote = _ => lab.Builder.Cache.Prune(new(TimeSpan.Zero)),
            HasSent = () => lab.Builder.Cache.Prune(new(TimeSpan.Zero)),
        };
        var image = await lab.BuildAsync("RUN echo a > /a\nRUN echo b\nCOPY x /", caller.With("x", "1"));
        Assert.Equal("1", BuilderLab.Read(image, "/x"));
        // This throws an error if the compressed layer is missing.
        await lab.Images.SaveAsync([(image, [])], Stream.Null, TestContext.Current.CancellationToken);
    }
}

using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Files;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Orchestrator.Tests.Engine.Building;
using Xunit;
using static Orchestrator.Tests.Engine.Containers.IsolatedLab;

namespace Orchestrator.Tests.Engine.Containers;

/// <summary>The files of isolated containers have plain owners wherever they are stored or copied.</summary>
[AfterGate]
public sealed class IsolatedFilesTests
{
    [Theory, InlineData(IsolationLevel.User), InlineData(IsolationLevel.Sandbox)]
    public async Task Layers_and_volumes_keep_plain_owners(IsolationLevel level)
    {
        await using var lab = await EngineLab.OpenAsync();
        // The agent keeps secrets on a tmpfs.
        var secret = $"/dev/shm/orc-test-{Guid.NewGuid():N}";
        await using var file = File.Create(secret, 1, FileOptions.DeleteOnClose);
        FileSystem.ChangeOwner(secret, 123, 45);
        var container = await lab.StartAsync(lab.At(level) with
        {
            Mounts =
            [
                new VolumeMount("v", "/data"), new VolumeMount("v", "/part", true, "sub"), new TemporaryMount("/fast"),
                new BindMount(secret, "/run/secret", ReadOnly: true) { Owners = BindOwners.Changed },
            ],
        });

        Assert.Equal("0 0 0 123 1", await lab.AskAsync(container, """
            echo kept >/data/new; touch /tmp/new /fast/new; rm /bin/yes; echo >>/etc/hosts
            busybox chown 7:8 /data/new /etc/group
            stat -c %u /bin/busybox /part/file /fast/new /run/secret; touch /part/file 2>/dev/null; echo $?
            """));

        await lab.Engine.FreezeAsync(container);
        var volume = lab.Engine.Volumes.PathOf("v");
        Assert.Equal("kept\n", FileSystem.ReadText(volume + "/new"));
        Assert.Contains("f 644 7:8 new", BuilderLab.FilesOf(volume));
        var changes = BuilderLab.FilesOf(container.ChangesDirectory).ToList();
        Assert.Contains("f 644 7:8 etc/group", changes);
        Assert.Contains("f 644 0:0 tmp/new", changes);
        Assert.Contains("w 0 0:0 bin/yes", changes);
    }

    [Theory, InlineData(IsolationLevel.User), InlineData(IsolationLevel.Sandbox)]
    public async Task Copies_have_the_owners_that_the_container_sees(IsolationLevel level)
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await lab.StartAsync(
            lab.At(level) with { Mounts = [new VolumeMount("v", "/volume"), new TemporaryMount("/fast")] });
        await lab.AskAsync(container, "mkdir /d; echo x >/d/f; ln -s f /d/l; busybox chown -hR 7:8 /d; ls /etc/d");
        using var files = ContainerFiles.OpenRunning(container);
        using var tar = new MemoryStream();

        await files.PackAsync("/d", followLink: false, tar, Stop);
        foreach (var place in "/etc /volume /fast".Split(' '))
            await files.UnpackAsync(place, new MemoryStream(tar.ToArray()), keepOwners: place != "/fast", Stop);

        Assert.All(BuilderLab.Describe(new MemoryStream(tar.ToArray())), entry => Assert.Matches(" 7:8 ", entry));
        Assert.Equal("7:8 7:8 0:0", await lab.AskAsync(container, "stat -c %u:%g /etc/d/l /volume/d/f /fast/d/f"));
        Assert.Contains("f 644 7:8 d/f", BuilderLab.FilesOf(lab.Engine.Volumes.PathOf("v")));
    }

    [Theory, InlineData(IsolationLevel.User), InlineData(IsolationLevel.Sandbox)]
    public async Task A_volume_in_the_pool_keeps_plain_owners(IsolationLevel level)
    {
        await using var lab = await EngineLab.OpenAsync();
        var options = lab.At(level, "touch /v/file; touch /file 2>/dev/null; echo $?") with
        {
            Mounts = [new VolumeMount("v", "/v") { InPool = true }],
            ReadOnly = true,
        };

        Assert.Equal("1\n", (await lab.RunAsync(options)).Output);
        Assert.True(lab.Engine.Volumes.IsPooled("v"));
        Assert.Equal(["f 644 0:0 file"], BuilderLab.FilesOf(lab.Engine.Volumes.PathOf("v")));
    }

    [Theory, InlineData(IsolationLevel.User), InlineData(IsolationLevel.Sandbox)]
    public async Task A_build_gives_the_same_files_as_without_isolation(IsolationLevel level)
    {
        Require(level);
        await using var lab = await BuilderLab.OpenAsync();
        const string steps = """
            FROM busybox:1 AS first
            RUN rm -r /data && mkdir /data && echo a >/tmp/a && busybox chown 7:8 /tmp/a
            FROM first
            RUN --mount=type=secret,id=key --mount=from=first,target=/m --mount=type=cache,target=/c <<END
            #!/bin/sh -e
            { ls /data; cat /run/secrets/key; stat -c %u /m/tmp/a; touch /c/a; } >/seen
            END
            """;
        var secrets = new Dictionary<string, ReadOnlyMemory<byte>> { ["key"] = "word\n"u8.ToArray() };

        var plain = await lab.BuildFileAsync(steps, null, r => r with { Secrets = secrets });
        var isolated = await lab.BuildFileAsync(steps, null, r => r with { Secrets = secrets, Isolation = level });

        Assert.Equal("word\n7\n", BuilderLab.Read(isolated, "/seen"));
        Assert.Equal(lab.Describe(plain), lab.Describe(isolated));
        Assert.Matches("a namespace of the host",
            await lab.FailureAsync("RUN true", null, r => r with { Isolation = level, Network = "host" }));
    }
}

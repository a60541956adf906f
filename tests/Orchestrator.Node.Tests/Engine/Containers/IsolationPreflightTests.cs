using System.Net.Sockets;
using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Xunit;

namespace Orchestrator.Tests.Engine.Containers;

public sealed class IsolationPreflightTests
{
    [Theory, InlineData("100001", ""), InlineData("1:100001", ""), InlineData("", "70000")]
    public async Task An_id_that_no_level_has_is_found_before_the_start(string user, string group)
    {
        await using var lab = await EngineLab.OpenAsync();
        var image = lab.At(IsolationLevel.User).Image;
        IsolationPreflight.CheckUser(image, "", []);

        var refusal = Assert.Throws<ContainerException>(() =>
            IsolationPreflight.CheckUser(image, user, group.Length > 0 ? [group] : []));

        Assert.Contains("is too high", refusal.Message);
    }

    [Fact]
    public async Task A_path_that_the_level_cannot_mount_is_found_before_the_start()
    {
        await using var lab = await EngineLab.OpenAsync();
        lab.At(IsolationLevel.User);
        var directory = Path.GetDirectoryName(Path.GetDirectoryName(lab.Engine.Volumes.PathOf("v")))!;
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint($"{Directory.CreateDirectory(directory).FullName}/s"));
        void Check(IsolationLevel level, params string[] paths) =>
            IsolationPreflight.CheckPaths(lab.Engine.Users, level, paths);

        Check(IsolationLevel.User, directory, $"{directory}/s", $"{directory}/missing");

        var refusal = Assert.Throws<ContainerException>(() => Check(IsolationLevel.User, "/proc/sys"));
        Assert.Contains("must support mapped ids", refusal.Message);
        Assert.Throws<ContainerException>(() => Check(IsolationLevel.Sandbox, $"{directory}/s"));
    }
}

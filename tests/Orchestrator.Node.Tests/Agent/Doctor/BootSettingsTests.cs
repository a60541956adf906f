using Orchestrator.Agent.Doctor;
using Xunit;

namespace Orchestrator.Tests.Agent.Doctor;

public sealed class BootSettingsTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("orc-sysctl-");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData("etc/sysctl.d/99-sysctl.conf", "../missing.conf")]
    [InlineData("etc/sysctl.d/99-loop.conf", "99-loop.conf")]
    [InlineData("etc/sysctl.conf", "/missing")]
    [InlineData("run/sysctl.d", "sysctl.d")]
    public void A_file_that_cannot_be_read_is_passed_over(string link, string target)
    {
        var off = Place("usr/lib/sysctl.d/50-off.conf");
        File.WriteAllText(off, "net.ipv4.ip_forward = 0\n");
        File.CreateSymbolicLink(Place(link), target);
        Assert.Equal(off, BootSettings.ForwardingOffIn(_root.FullName));
    }

    [Fact]
    public void A_file_in_etc_hides_that_of_a_package()
    {
        File.WriteAllText(Place("usr/lib/sysctl.d/50-off.conf"), "net.ipv4.ip_forward = 0\n");
        File.CreateSymbolicLink(Place("etc/sysctl.d/50-off.conf"), "/dev/null");
        Assert.Empty(BootSettings.ForwardingOffIn(_root.FullName));
    }

    private string Place(string name)
    {
        var path = Path.Combine(_root.FullName, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return path;
    }
}

using Orchestrator.Cli.Migrating;
using Xunit;

namespace Orchestrator.Tests.Cli.Migrating;

public sealed class LinuxPathsTests
{
    [Theory]
    [InlineData(true, @"C:\srv\shop\conf/db.env", "conf/db.env")]
    [InlineData(true, @"D:\srv\shop\.\compose.yaml", "compose.yaml")]
    [InlineData(true, "/srv/shop/compose.yaml", "compose.yaml")]
    [InlineData(true, @"..\shop2\.env", "/srv/shop2/.env")]
    [InlineData(false, @"c:\odd", @"c:\odd")]
    [InlineData(false, "../../../etc/key", "/etc/key")]
    public void A_path_from_the_loader_names_a_file_of_the_host(bool isOnWindows, string asked, string name)
    {
        var paths = new LinuxPaths(isOnWindows);

        Assert.Equal(name, LinuxPaths.Relative(paths.FromLoader(asked, "/srv/shop"), "/srv/shop"));
        Assert.Equal("/srv/shop", paths.FromLoader(paths.ToLoader("/srv/shop"), "/"));
    }

    [Theory]
    [InlineData("files/app.conf", 0x1a4, true)]
    [InlineData("files/a:b", 0x1a4, false)]
    [InlineData("files/start", 0x1ed, false)]
    public void Windows_cannot_keep_each_file(string name, uint mode, bool isKept)
    {
        Assert.Equal(isKept, new LinuxPaths(IsOnWindows: true).CanStore(name, mode));
        Assert.True(new LinuxPaths(IsOnWindows: false).CanStore(name, mode));
    }
}

using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Xunit;

namespace Orchestrator.Tests.Model.Doctor;

public sealed class FullDisksTests
{
    [Theory]
    [InlineData(0, 1000, "volume shop_data is 100% full: 0 B of 10 GiB left")]
    [InlineData(1 << 20, 1000, "volume shop_data is 99% full: 1 MiB of 10 GiB left")]
    [InlineData(300 << 20, 1000, "volume shop_data is 97% full: 300 MiB of 10 GiB left")]
    [InlineData(1 << 30, 1000, null)]
    [InlineData(1 << 30, 0,
        "volume shop_data has room for only 0 more files (inodes) of 1000, even if it has free space")]
    public void The_name_and_how_full_it_is_are_said(long freeBytes, long freeFiles, string? expected) => Assert.Equal(
        expected, FullDisks.Problem(new DiskFacts { Path = "/x", Volume = "shop_data", TotalBytes = 10L << 30, FreeBytes = freeBytes, TotalFiles = 1000, FreeFiles = freeFiles }));

    [Fact]
    public void What_has_no_limits_is_never_full() => Assert.Null(FullDisks.Problem(new DiskFacts { Path = "/x" }));

    [Fact]
    public void A_file_server_that_is_gone_is_said() =>
        Assert.Equal(
            "/srv/media does not answer; its file server may be down",
            FullDisks.Problem(new DiskFacts { Path = "/srv/media", Silent = true }));
}

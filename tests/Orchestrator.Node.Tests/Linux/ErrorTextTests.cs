using System.Runtime.InteropServices;
using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Tests.Linux;

public sealed class ErrorTextTests
{
    [Fact]
    public void An_error_keeps_its_number_while_its_text_is_built()
    {
        var error = Assert.Throws<LinuxException>(() => Libc.Check(Libc.close(-1), $"close {OverwriteErrno()}"));

        Assert.Equal((Errno.EBADF, "close nothing"), (error.Errno, error.What));
    }

    private static string OverwriteErrno()
    {
        Marshal.SetLastSystemError(0);
        return "nothing";
    }
}

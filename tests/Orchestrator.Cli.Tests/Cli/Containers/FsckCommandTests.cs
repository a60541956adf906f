using Orchestrator.Cli.Images;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli.Containers;

public sealed class FsckCommandTests
{
    [Theory]
    [InlineData("", false, "is damaged: repaired")]
    [InlineData("disk full", false, "is damaged: cannot be repaired: disk full")]
    [InlineData("disk full", true, "could not be checked: disk full")]
    public void Each_fault_tells_what_is_known(string failure, bool isUnchecked, string expected)
    {
        var fault = new ImageFault
        {
            Content = ImageContent.Layer, Digest = "sha256:1", Image = "web:1", Failure = failure,
            Unchecked = isUnchecked,
        };
        Assert.Equal($"unpacked layer sha256:1 of image web:1 {expected}", FsckCommand.Line(fault));
    }
}

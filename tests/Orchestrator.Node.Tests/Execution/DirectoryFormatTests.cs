using Orchestrator.Execution;
using Xunit;

namespace Orchestrator.Tests.Execution;

public sealed class DirectoryFormatTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-format-").FullName;

    private string Format => Path.Combine(_directory, "format");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_directory_of_an_earlier_release_gets_the_present_format()
    {
        DirectoryFormat.Claim(_directory, 1);
        Assert.Equal("1\n", File.ReadAllText(Format));
        DirectoryFormat.Claim(_directory, 2);
        Assert.Equal("2\n", File.ReadAllText(Format));
    }

    [Fact]
    public void A_directory_of_a_newer_release_is_refused_and_stays_as_it_is()
    {
        DirectoryFormat.Claim(_directory, 3);
        var refusal = Assert.Throws<InvalidDataException>(() => DirectoryFormat.Claim(_directory, 2));
        Assert.Contains(
            "has format 3, and this release of orcd knows formats up to 2", refusal.Message, StringComparison.Ordinal);
        Assert.Equal("3\n", File.ReadAllText(Format));
    }

    [Theory]
    [InlineData("")]
    [InlineData("x")]
    [InlineData("-1")]
    public void A_damaged_file_is_named(string content)
    {
        File.WriteAllText(Format, content);
        var refusal = Assert.Throws<InvalidDataException>(() => DirectoryFormat.Claim(_directory, 2));
        Assert.Contains(Format, refusal.Message, StringComparison.Ordinal);
    }
}

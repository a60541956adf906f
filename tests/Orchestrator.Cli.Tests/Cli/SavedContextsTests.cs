using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Cli;
using Orchestrator.Cli.Contexts;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class SavedContextsTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory();

    private SavedContexts Contexts => new(Path.Combine(_directory.FullName, "contexts"));

    [Fact]
    public void A_context_replaces_only_one_of_the_same_cluster()
    {
        var (first, other) = (NewCluster(), NewCluster());
        var names = new[] { first, other, first with { Key = "2" } }.Select(c => Contexts.Save("prod", c)).ToList();

        Assert.Equal(["prod", "prod-2", "prod"], names);
        Assert.Equal("2", AdminContext.Load(Contexts.Find("prod")).Key);
        Assert.Equal("prod-2", Contexts.FindSameCluster(other));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Contexts.Find("prod")));
    }

    [Fact]
    public void The_choice_ends_with_its_context()
    {
        Contexts.Use(Contexts.Save("prod", NewCluster()));
        Assert.Equal("prod", Contexts.Current);
        Assert.Equal("other.json", Contexts.Find("other.json"));

        Contexts.Remove("prod");
        Assert.Equal(SavedContexts.Default, Contexts.Current);
        Assert.Contains("are: default", Assert.Throws<RefusedException>(() => Contexts.Use("prod")).Message);
    }

    [Theory]
    [InlineData("")]
    [InlineData("default")]
    [InlineData("../x")]
    [InlineData("-x")]
    public void Names_cannot_leave_the_directory_or_hide_the_default(string name) =>
        Assert.Throws<RefusedException>(() => SavedContexts.CheckName(name));

    public void Dispose() => _directory.Delete(recursive: true);

    private static AdminContext NewCluster()
    {
        using var key = ECDsa.Create();
        using var authority = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1));
        return new(["10.99.0.1:4600"], authority.ExportCertificatePem(), "", "1");
    }
}

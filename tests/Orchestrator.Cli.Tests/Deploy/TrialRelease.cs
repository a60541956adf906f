using Xunit;

namespace Orchestrator.Tests.Deploy;

/// <summary>The release 1.10.0 of small programs for both architectures, signed with new keys.</summary>
[CollectionDefinition(nameof(TrialRelease))]
public sealed class TrialRelease : ICollectionFixture<TrialRelease>, IAsyncLifetime
{
    public const string Version = "1.10.0", Address = "https://releases.invalid/orc";

    private static readonly string[] s_tools = ["rpmbuild", "createrepo_c", "apt-ftparchive", "gpg", "sqv", "wget"];

    private readonly TestMachine _machine = new();

    private static bool HasTools => s_tools.All(tool => File.Exists($"/usr/bin/{tool}"));

    /// <summary>Returns a path beside the keys. The release is in "www".</summary>
    public string PathOf(string name)
    {
        Assert.SkipUnless(HasTools, "needs the tools for a release: scripts/setup.sh test");
        return _machine.PathOf(name);
    }

    public async ValueTask InitializeAsync()
    {
        if (!HasTools)
            return;
        var programs = $"{_machine.AddPrograms("amd64")} {_machine.AddPrograms("arm64")}";
        (await _machine.RunAsync($"VERSION={Version} $root/integration/trial-release.sh . {Address} {programs}"))
            .Succeeded();
    }

    public ValueTask DisposeAsync()
    {
        _machine.Dispose();
        return ValueTask.CompletedTask;
    }
}

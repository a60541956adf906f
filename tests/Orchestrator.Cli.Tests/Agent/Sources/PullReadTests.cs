using Orchestrator.Control.Sources;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Sources;

public sealed class PullReadTests : SourceTest
{
    [Fact]
    public async Task A_fork_gets_no_submodule_and_no_file_that_was_decrypted_for_the_branch()
    {
        var (identity, recipient) = AgeKeys.Create();
        Remote.AgeRecipients.Add(recipient);
        Remote.Secrets.AgeIdentities.Add(identity);
        Options = Options with { OwnPath = [Path.GetDirectoryName(CondaPrograms.Sops)!] };
        var secret = await CommitAsync("put file secret", "private.git");
        var commit = await CommitAsync(SopsTests.Encrypt("a.env", "A=1", "dotenv", recipient)
            + ReadTests.Submodule("lib", "../private.git", secret));
        Assert.True((await ReadAsync(commit)).UsesSops);
        var ofBranch = CheckedOut("");

        Remote.Purpose = GitPurpose.Fork;
        var read = await ReadAsync(commit);

        Assert.Null(read.Problem);
        Assert.False(read.UsesSops);
        var ofFork = Directory.GetDirectories($"{Options.DataDirectory}/git/checkouts").Single(d => d != ofBranch);
        Assert.True(File.Exists($"{ofBranch}/lib/file"));
        Assert.Empty(Directory.GetFileSystemEntries($"{ofFork}/lib"));
    }
}

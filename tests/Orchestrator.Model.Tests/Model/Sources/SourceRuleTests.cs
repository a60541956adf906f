using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Xunit;

namespace Orchestrator.Tests.Model.Sources;

public sealed class SourceRuleTests
{
    [Theory]
    [InlineData("git@GitHub.com:acme/shop.git", "ssh github.com 0 acme/shop")]
    [InlineData("ssh://git@10.0.0.1:2222/acme/shop.git", "ssh 10.0.0.1 2222 acme/shop")]
    [InlineData("https://gitlab.com/acme/team/shop/", "https gitlab.com 0 acme/team/shop")]
    [InlineData("http://[fd00::1]:3000/shop", "http [fd00::1] 3000 shop")]
    [InlineData("https://acme@dev.azure.com/acme/My%20Shop/_git/web", "https dev.azure.com 0 acme/My%20Shop/_git/web")]
    [InlineData("git@ssh.dev.azure.com:v3/acme/My%20Shop/web", "ssh ssh.dev.azure.com 0 v3/acme/My%20Shop/web")]
    [InlineData("https://ann@bitbucket.org/acme/shop.git", "https bitbucket.org 0 acme/shop")]
    [InlineData("https://token@dev.azure.com/acme/shop/_git/web", null)]
    [InlineData("https://example.com/a/%2e%2e/shop", null)]
    [InlineData("https://ann:secret@example.com/shop", null)]
    [InlineData("https://token@example.com/shop", null)]
    [InlineData("ssh://-oProxyCommand=id/shop", null)]
    [InlineData("git@example.com:-upload-pack", null)]
    [InlineData("ext::sh -c id", null)]
    [InlineData("file:///etc", null)]
    [InlineData("/srv/shop.git", null)]
    [InlineData("https://example.com:70000/shop", null)]
    [InlineData("https://example.com/shop\n", null)]
    public void Only_addresses_of_forges_are_read(string text, string? parts) => Assert.Equal(
        parts,
        GitUrl.Parse(GitUrl.WithoutUser(text)) is { } url ? $"{url.Scheme} {url.Host} {url.Port} {url.Path}" : null);

    [Theory]
    [InlineData("{'url':'https://h/My%20Shop'}")]
    [InlineData("{'previewBots':['renovate']}")]
    [InlineData("{'previewsPostStatuses':true}")]
    public void A_setting_that_earlier_servers_lack_waits_for_the_upgrade(string json)
    {
        var settings = SourceCluster.Settings(all =>
            all.MergeFrom(GitSettings.Parser.ParseJson(json.Replace('\'', '"'))));

        Assert.NotNull(new SourceCluster(FormatLevel.Fourth).Add(settings));
        Assert.Null(new SourceCluster().Add(settings));
    }

    [Fact]
    public void No_address_passes_for_an_option() =>
        Gen.OneOf("ssh://", "https://", "git", "@", ":", "/", "-o", "a", ".", "..", " ", "\n", "22", "[", "]")
            .Array[1, 9].Seeded().Sample(
                parts => GitUrl.Parse(string.Concat(parts)) is not { } url
                    || (parts[0][0] != '-' && url.Host[0] != '-' && url.Path[0] != '-' && !parts.Contains(" ")),
                iter: 5000);

    [Theory]
    [InlineData("{'branch':'--upload-pack=x'}", "branch is '--upload-pack=x'")]
    [InlineData("{'branch':'a*'}", "the name of one branch")]
    [InlineData("{'branch':'a','tags':'1.x'}", "either a branch or tags")]
    [InlineData("{'directory':'../up/*'}", "directory is '../up/*'")]
    [InlineData("{'directory':'**'}", "at most one '*'")]
    [InlineData("{'files':['/etc/passwd']}", "file is '/etc/passwd'")]
    [InlineData("{'intervalMs':10}", "5 s to 24 h")]
    [InlineData("{'stack':'a b'}", "stack is 'a b'")]
    [InlineData("{'forgeUrl':'https://ann:hunter2@x'}", "without a password")]
    public void A_wrong_setting_is_named(string json, string error)
    {
        var settings = SourceCluster.Settings(all =>
            all.MergeFrom(GitSettings.Parser.ParseJson(json.Replace('\'', '"'))));

        Assert.Contains(error, SourceRules.FindError("infra", settings));
        Assert.DoesNotContain("hunter2", SourceRules.FindError("infra", settings));
    }

    [Theory]
    [InlineData("stacks/*", "stacks/My.Shop", "prod-myshop")]
    [InlineData("stacks/app-*", "stacks/app-one", "prod-app-one")]
    [InlineData("stacks/*", "stacks/.hidden", null)]
    [InlineData("stacks/*", "stacks/a/b", null)]
    [InlineData("ab*ba", "aba", null)]
    public void A_pattern_names_each_stack_after_its_directory(string pattern, string directory, string? stack)
    {
        var settings = new GitSettings { Directory = pattern, Stack = "prod-" };

        Assert.Equal(stack,
            SourceLayout.Matches(settings, directory) ? SourceLayout.StackOf(settings, directory) : null);
    }

    [Fact]
    public void The_texts_of_a_commit_stay_text()
    {
        var commit = GitRuns.Clean(
            new GitCommit { Author = "A\u001b[2J\u202eB\u2068\nC", Subject = new string('x', 9999) });

        Assert.Equal(("A [2JB C", 150), (commit.Author, commit.Subject.Length));
    }
}

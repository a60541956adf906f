using Orchestrator.Dockerfiles;
using Orchestrator.Dockerfiles.Ignoring;
using Xunit;

namespace Orchestrator.Tests.Dockerfiles;

public sealed class IgnoreRulesTests
{
    [Theory]
    [InlineData("a", "a", true)]
    [InlineData("a", "a/b", true)]
    [InlineData("a", "b/a", false)]
    [InlineData("/a", "a", true)]
    [InlineData("a/", "a", true)]
    [InlineData("./a//b/../c", "a/c", true)]
    [InlineData("  a  ", "a", true)]
    [InlineData("/ a", "a", true)]
    [InlineData("/../a", "a", true)]
    [InlineData("../a", "a", false)]
    [InlineData("#a", "#a", false)]
    [InlineData("\\#a", "#a", true)]
    [InlineData("\uFEFFa", "a", true)]
    [InlineData("a\r", "a", true)]
    [InlineData("*.md", "x.md", true)]
    [InlineData("*.md", "d/x.md", false)]
    [InlineData("*/*.md", "d/x.md", true)]
    [InlineData("**/*.md", "x.md", true)]
    [InlineData("**/*.md", "d/e/x.md", true)]
    [InlineData("**/a", "d/e/a", true)]
    [InlineData("**/a", "a", true)]
    [InlineData("**/a", "d/ba", false)]
    [InlineData("**a", "d/ba", true)]
    [InlineData("a/**", "a", false)]
    [InlineData("a/**", "a/b/c", true)]
    [InlineData("a/**/b", "a/b", true)]
    [InlineData("a/**/b", "a/x/y/b", true)]
    [InlineData("a/**/b", "a/xb", false)]
    [InlineData("**", "a/b", true)]
    [InlineData("a?c", "abc", true)]
    [InlineData("a?c", "a/c", false)]
    [InlineData("[a-c]x", "bx", true)]
    [InlineData("[^a-c]x", "bx", false)]
    [InlineData("a.c", "abc", false)]
    [InlineData("a$", "a$", true)]
    [InlineData("*\n!a", "a", false)]
    [InlineData("*\n!a", "b", true)]
    [InlineData("!a\n*", "a", true)]
    [InlineData("d\n!d/a", "d/a", false)]
    [InlineData("d\n!d/a", "d/b", true)]
    [InlineData("d/*\n!d/a\nd/a/x", "d/a/x", true)]
    [InlineData("*\n!*.md\nREADME*", "README.md", true)]
    [InlineData("! a\na", "a", true)]
    [InlineData(".", "a", false)]
    public void A_pattern_decides(string rules, string path, bool isIgnored) =>
        Assert.Equal(isIgnored, IgnoreRules.Parse(rules, ".dockerignore").Ignores(path));

    [Theory]
    [InlineData("a\n!", "2: \"!\" needs a pattern after it")]
    [InlineData("a[", "1: the pattern \"a[\" is malformed: [ needs a closing ]")]
    [InlineData("[b-a]", "1: the pattern \"[b-a]\" is malformed: the range b-a goes backwards")]
    [InlineData("a\\", "1: the pattern \"a\\\" is malformed: \\ needs a character after it")]
    public void A_malformed_pattern_is_refused(string rules, string message) => Assert.Equal(
        $".dockerignore:{message}",
        Assert.Throws<DockerfileException>(() => IgnoreRules.Parse(rules, ".dockerignore")).Message);

    [Theory]
    [InlineData("d\n!d/a", true)]
    [InlineData("d\n!e", false)]
    [InlineData("d\n!**/a", true)]
    [InlineData("d\n!d*", true)]
    public void Only_directories_with_possible_exceptions_are_read(string rules, bool isRead) =>
        Assert.Equal(isRead, IgnoreRules.Parse(rules, ".dockerignore").HasExceptionsBelow("d"));
}

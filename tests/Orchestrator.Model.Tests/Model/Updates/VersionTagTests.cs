using CsCheck;
using Orchestrator.Model.Updates;
using Xunit;

namespace Orchestrator.Tests.Model.Updates;

public sealed class VersionTagTests
{
    [Theory]
    [InlineData("17.2-alpine", "17.3-alpine 17.4-alpine 17.5 18-alpine 18.1-alpine", "17.4-alpine 18.1-alpine")]
    [InlineData("v1.2.3", "v1.2.10 v1.2.9 v1.3.0 v1.10.1 v2.0.0 v3.0.1 4.0.0", "v1.2.10 v1.10.1 v3.0.1")]
    [InlineData("7", "8 9-rc1 9rc1 20261230 1234567 4521 9a3f0c1 latest", "8")]
    [InlineData("1.2.3", "1.3.0-rc.1 1.3.0b1 2.0.0-beta 2026.12.30", "")]
    [InlineData("22.04", "20.04 24.04 24.10", "24.10")]
    [InlineData("2025.10", "2025.12 2026.1 99.1", "2025.12 2026.1")]
    [InlineData("jdk-17", "jdk-21 jre-25", "jdk-21")]
    [InlineData("v1.2.3-ls45", "v1.2.3-ls9 v1.2.3-ls100 v1.3.0-ls50 v1.4.0", "v1.2.3-ls100 v1.3.0-ls50")]
    [InlineData("7.4-debian-12-r0", "7.5-debian-12-r3 7.5-debian-12-r10 7.6-debian-13-r0", "7.5-debian-12-r10")]
    [InlineData("1.41.3.9314", "1.42.1.10060", "1.42.1.10060")]
    [InlineData("1.41.3.9314-a0bfb8370-ls245", "1.42.1.10060-4e8b05daf-ls280", "1.42.1.10060-4e8b05daf-ls280")]
    [InlineData("1.2.3-1", "1.2.3-2 1.2.3-4e8b05daf", "1.2.3-2")]
    [InlineData("2025.01.1", "2025.1.1 2025.02.0", "2025.02.0")]
    [InlineData("v2.0.0-rc.1", "v1.9.0 v2.0.0-rc.2 v2.0.0 v2.1.0-beta", "v2.0.0")]
    [InlineData("18-beta1-alpine", "18 18-alpine", "18-alpine")]
    public void Newer_tags_have_the_same_form(string own, string tags, string expected) =>
        Assert.Equal(expected, string.Join(' ', FindNewer(own, tags.Split(' '))));

    [Theory]
    [InlineData("latest")]
    [InlineData("1.0-nightly")]
    [InlineData("2.1.0-SNAPSHOT")]
    [InlineData("2026-12-30")]
    [InlineData("bookworm-20261230")]
    [InlineData("sha-1234")]
    [InlineData("99999999999999999999.1")]
    public void Other_tags_are_no_versions(string tag) => Assert.Null(VersionTag.Parse(tag));

    [Fact]
    public void The_last_newer_tag_is_the_highest_and_has_none_itself() =>
        Gen.Select(Gen.Int[0, 11], Gen.Int[0, 11], Gen.Int[0, 11], (a, b, c) => new Version(a, b, c)).Array[1, 20]
            .Seeded().Sample(versions =>
            {
                var tags = versions.Select(version => version.ToString()).ToList();
                var newer = FindNewer(tags[0], tags);
                Assert.Equal($"{versions.Max()}", newer.Prepend(tags[0]).Last());
                Assert.All(newer, tag => Assert.True(new Version(tag) > versions[0]));
            });

    private static IReadOnlyList<string> FindNewer(string own, IEnumerable<string> tags) =>
        VersionTag.Parse(own)!.FindNewer(tags.Select(VersionTag.Parse).OfType<VersionTag>());
}

using Orchestrator.Agent.Sources;
using Xunit;

namespace Orchestrator.Tests.Agent.Sources;

public sealed class SubmoduleAddressTests
{
    [Theory]
    [InlineData("git@forge.test:acme/shop.git", "../lib.git", "git@forge.test:acme/lib.git")]
    [InlineData("git@forge.test:/srv/shop.git", "../lib.git", "git@forge.test:/srv/lib.git")]
    [InlineData("git@forge.test:acme/shop.git", "https://forge.test/other/lib", "git@forge.test:other/lib")]
    [InlineData("https://forge.test:3000/acme/shop", "git@forge.test:a/b.git", "https://forge.test:3000/a/b.git")]
    [InlineData("https://forge.test/acme/shop", "http://forge.test/a/b", "https://forge.test/a/b")]
    [InlineData("ssh://git@forge.test:22/acme/shop", "root@forge.test:a/b", "ssh://git@forge.test:22/a/b")]
    [InlineData("https://forge.test/acme/shop", "../../../../other.test/lib", "https://forge.test/other.test/lib")]
    [InlineData("https://forge.test/acme/shop", "https://other.test/acme/lib", null)]
    [InlineData("https://forge.test/acme/shop", "https://forge.test:8443/acme/lib", null)]
    [InlineData("https://forge.test/acme/shop", "file:///srv/lib", null)]
    [InlineData("https://forge.test/acme/shop", "/srv/lib", null)]
    [InlineData("https://forge.test/acme/shop", "../a\"\nb", null)]
    [InlineData("https://forge.test/acme/shop", "", null)]
    public void A_submodule_is_read_only_from_the_server_of_the_source(string parent, string written, string? used) =>
        Assert.Equal(used, SubmoduleAddress.Resolve(parent, written));
}

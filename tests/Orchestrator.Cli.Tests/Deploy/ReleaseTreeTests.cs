using Xunit;

namespace Orchestrator.Tests.Deploy;

/// <summary>Checks the files of <c>make release</c> with the tools of their users.</summary>
[Collection(nameof(TrialRelease))]
public sealed class ReleaseTreeTests(TrialRelease release) : IDisposable
{
    private const string V = TrialRelease.Version;

    private readonly TestMachine _machine = new();

    [Theory]
    [InlineData("amd64", "x86_64")]
    [InlineData("arm64", "aarch64")]
    public async Task Each_file_has_the_programs_of_its_architecture_unchanged(string architecture, string processor)
    {
        var output = await RunAsync($"""
            mkdir deb rpm tar
            for name in orchestrator orchestrator-cli; do
              deb=$www/{V}/$name'_'{V}_{architecture}.deb rpm=$www/{V}/$name-{V}-1.{processor}.rpm
              dpkg-deb -x $deb deb; rpm2archive - <$rpm | tar -C rpm -xz
              dpkg-deb -f $deb Architecture; rpm --dbpath $PWD/db -qip $rpm | sed -n 's/^Architecture: //p'
            done
            tar -C tar --strip-components=1 -xf $www/{V}/orchestrator-{V}-linux-{architecture}.tar.gz
            cmp $www/{V}/orc-{V}-linux-{architecture} tar/bin/orc
            for bin in deb/usr/bin rpm/usr/bin tar/bin; do diff -r $bin $www/../{architecture}; done
            for share in deb/usr/share/orchestrator rpm/usr/share/orchestrator; do diff -r $share tar/share; done
            cmp tar/share/releases-key.pem $www/releases-key.pem
            cat tar/share/releases-address tar/share/components.txt; ls tar/packages | wc -l
            """);
        Assert.Equal(
            [architecture, processor, architecture, processor, TrialRelease.Address, "components", "4"],
            output.TrimEnd().Split('\n'));
    }

    [Fact]
    public async Task The_signed_checksums_name_all_files() => Assert.Equal(
        "SHA256SUMS\nSHA256SUMS.gpg\nSHA256SUMS.sig\n",
        await RunAsync($"""
            cd $www/{V}
            for file in SHA256SUMS *.tar.gz; do
              openssl dgst -sha256 -verify ../releases-key.pem -signature $file.sig $file >&2
            done
            sha256sum --check --strict --quiet SHA256SUMS
            LC_ALL=C ls | grep -vxF "$(cut -c67- SHA256SUMS)"
            """));

    [Fact]
    public async Task Rpm_accepts_the_signature_of_each_package() => Assert.Equal("4\n", await RunAsync("""
        rpmkeys --dbpath $PWD/db --import $www/releases-key.asc
        rpmkeys --dbpath $PWD/db --checksig $www/rpm/*.rpm | grep -c 'digests signatures OK'
        """));

    [Fact]
    public async Task No_private_key_is_published() =>
        Assert.Equal("", await RunAsync("grep -rl 'PRIVATE KEY' $www || true"));

    [Theory]
    [InlineData("SIGNING_KEY=\"$(cat $www/../signing.pem)\"", "SIGNING_KEY must name the file")]
    [InlineData("SIGNING_KEY=$www/releases-key.pem", "SIGNING_KEY is no private key")]
    [InlineData("OPENPGP_KEY=$www/releases-key.asc", "exactly one private key")]
    [InlineData("RELEASES_ADDRESS=\"https://a/'b\"", "an http or https URL")]
    [InlineData("RELEASE=$www", "name a new directory")]
    [InlineData("PROGRAMS=$www", "orc is missing")]
    public async Task A_bad_setting_leaves_no_release_and_prints_no_key(string setting, string words)
    {
        var result = await _machine.RunAsync($"""
            www={release.PathOf("www")}; mkdir out
            export SIGNING_KEY=$www/../signing.pem OPENPGP_KEY=$www/../openpgp.asc RELEASE=$PWD/out/new
            export PROGRAMS=$www/../amd64 SITE=$www/manual CLIENTS=$www/../clients COMPONENTS=$www/latest
            {setting} $root/scripts/releasing/make-release.sh
            """);
        Assert.Contains(words, result.Refused(), StringComparison.Ordinal);
        Assert.DoesNotContain("PRIVATE", result.Output + result.Error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_machine.PathOf("out")));
    }

    public void Dispose() => _machine.Dispose();

    private async Task<string> RunAsync(string script) =>
        (await _machine.RunAsync($"www={release.PathOf("www")}; {script}")).Succeeded();
}

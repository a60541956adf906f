using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Orchestrator.Cli;
using Orchestrator.Cli.Packages;
using Xunit;

namespace Orchestrator.Tests.Cli.Packages;

public sealed class ReleaseSiteTests : IAsyncLifetime
{
    private const string Archive = "0.5.0/orchestrator-0.5.0-linux-arm64.tar.gz";
    private TestSite _site = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _site = await TestSite.StartAsync();
        _site.Publish(TestSite.SetsOf("0.5.0"));
    }

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    [Fact]
    public async Task A_file_is_downloaded_once_and_again_after_it_was_changed_in_the_cache()
    {
        var path = await FetchAsync();
        await FetchAsync();
        Assert.Single(_site.Requests, Archive);
        await File.WriteAllTextAsync(path, "changed", Stop);
        Assert.Equal(_site.Files[Archive], await File.ReadAllBytesAsync(await FetchAsync(), Stop));
    }

    [Fact]
    public async Task The_cache_keeps_the_two_releases_that_were_used_last()
    {
        foreach (var version in new[] { "0.5.0", "0.6.0", "0.5.0", "0.7.0" })
        {
            _site.Publish(TestSite.SetsOf(version));
            await FetchAsync(version);
        }
        var kept = Directory.GetDirectories(_site.PathOf("cache/releases")).Select(Path.GetFileName);
        Assert.Equal(["0.5.0", "0.7.0"], kept.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Another_key_is_refused_before_a_file_is_downloaded()
    {
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        await File.WriteAllTextAsync(_site.KeyFile, other.ExportSubjectPublicKeyInfoPem(), Stop);
        await AssertRefusedAsync("SHA256SUMS is wrong");
        Assert.DoesNotContain(Archive, _site.Requests);
    }

    [Theory]
    [InlineData("0.5.0/SHA256SUMS", "SHA256SUMS is wrong", "has no release 0.5.0")]
    [InlineData("0.5.0/SHA256SUMS.sig", "SHA256SUMS is wrong", "SHA256SUMS.sig is missing")]
    [InlineData(Archive, "does not have its signed checksum", "is missing, although")]
    public async Task A_shortened_or_missing_file_is_refused(string path, string shortened, string missing)
    {
        _site.Files[path] = _site.Files[path][..^9];
        await AssertRefusedAsync(shortened);
        _site.Files.Remove(path, out _);
        await AssertRefusedAsync(missing);
    }

    [Fact]
    public async Task The_signed_list_of_another_release_is_refused()
    {
        _site.Publish(TestSite.SetsOf("0.1.0"));
        foreach (var name in new[] { "SHA256SUMS", "SHA256SUMS.sig" })
            _site.Files[$"0.5.0/{name}"] = _site.Files[$"0.1.0/{name}"];
        await AssertRefusedAsync("does not list orchestrator-0.5.0-linux-arm64.tar.gz");
    }

    [Theory]
    [InlineData(5000, "was cut after")]
    [InlineData(2L << 30, "has more than 1 GiB")]
    public async Task A_download_that_does_not_keep_its_length_is_refused(long announced, string reason)
    {
        _site.Faults[Archive] = context =>
        {
            context.Response.ContentLength = announced;
            return context.Response.WriteAsync("the start", context.RequestAborted);
        };
        await AssertRefusedAsync(reason);
    }

    [Fact]
    public async Task An_endless_list_and_an_error_of_the_server_are_named()
    {
        _site.Files["0.5.0/SHA256SUMS"] = new byte[1 << 20];
        await AssertRefusedAsync("has more than 64 KiB");
        _site.Faults["0.5.0/SHA256SUMS"] = context =>
        {
            context.Response.StatusCode = 503;
            return Task.CompletedTask;
        };
        await AssertRefusedAsync("the server answers with 503");
    }

    [Theory]
    [InlineData(200, 60_000, "has sent nothing for 0.2 s")]
    [InlineData(60_000, 200, "took over 0.2 s")]
    public async Task A_server_that_hangs_is_given_up(int silenceMs, int limitMs, string reason)
    {
        _site.Faults[Archive] = async context =>
        {
            await context.Response.WriteAsync("the start", context.RequestAborted);
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
        };
        var download = new ReleaseDownload(new Uri($"{_site.Address}/"))
        {
            Silence = TimeSpan.FromMilliseconds(silenceMs), Limit = TimeSpan.FromMilliseconds(limitMs),
        };
        var refusal =
            await Assert.ThrowsAsync<RefusedException>(() => download.CopyAsync(Archive, Stream.Null, 100, Stop));
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_full_disk_is_named_and_keeps_no_part_of_the_file()
    {
        using var disk = SmallDisk.Mount();
        disk.Fill("full");
        var settings = _site.Settings with { Cache = disk.Path };
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => FetchAsync(settings: settings));
        Assert.Contains("No space left", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("XDG_CACHE_HOME", refusal.Message, StringComparison.Ordinal);
        Assert.Single(Directory.GetFiles(disk.Path, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task The_files_beside_orc_count_unless_a_variable_is_set_or_orc_is_outside_of_bin()
    {
        var shared = Directory.CreateDirectory(_site.PathOf("prefix/share/orchestrator")).FullName;
        await File.WriteAllTextAsync(Path.Combine(shared, "releases-address"), $"{_site.Address}/\n", Stop);
        File.Copy(_site.KeyFile, Path.Combine(shared, "releases-key.pem"));
        _site.Variables.Clear();
        await FetchAsync();
        Assert.Null((_site.Settings with { Programs = _site.PathOf("prefix/other") }).FindSite(null, TextWriter.Null));
        _site.Variables[ReleaseSettings.AddressVariable] = $"{_site.Address}/other";
        await Assert.ThrowsAsync<RefusedException>(() => FetchAsync());
    }

    [Theory]
    [InlineData(ReleaseSettings.KeyVariable, "", "set ORC_RELEASES_KEY")]
    [InlineData(ReleaseSettings.KeyVariable, "/dev/zero", "too large for a public key")]
    [InlineData(ReleaseSettings.AddressVariable, "/srv/releases", "ORC_RELEASES: expected an address")]
    [InlineData(ReleaseSettings.AddressVariable, "http://me:secret@127.0.0.1:1", "without a login")]
    public async Task A_bad_setting_is_named(string variable, string value, string reason)
    {
        _site.Variables[variable] = value;
        await AssertRefusedAsync(reason);
        Assert.Empty(_site.Requests);
    }

    private async Task AssertRefusedAsync(string reason)
    {
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => FetchAsync());
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.CreateDirectory(_site.Settings.Cache).GetFiles("*", SearchOption.AllDirectories));
    }

    private async Task<string> FetchAsync(string version = "0.5.0", ReleaseSettings? settings = null)
    {
        var site = (settings ?? _site.Settings).FindSite(null, TextWriter.Null)!;
        return (await site.FetchAsync([new PackageSet(PackageKind.Archive, "arm64", version)], Stop)).Files[0];
    }
}

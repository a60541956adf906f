using System.Security.Cryptography;
using System.Text;
using Orchestrator.Model.Upgrading;

namespace Orchestrator.Cli.Packages;

/// <summary>
/// The web server with the releases. Only the publisher's signature is trusted, and neither the server nor the cache.
/// </summary>
internal sealed class ReleaseSite(ReleaseDownload download, ReleaseKey key, string cache, TextWriter progress)
{
    private const string Latest = "latest", Sums = "SHA256SUMS", Signature = "SHA256SUMS.sig";
    private const int LatestBytesMost = 1 << 10, SumsBytesMost = 1 << 16;
    private const long FileBytesMost = 1L << 30;
    private readonly ReleaseCache _cache = new(cache);

    public Uri Address => download.Address;

    /// <summary>Returns the version that the server calls the latest. Nobody has signed this answer.</summary>
    public async Task<string> ReadLatestAsync(CancellationToken cancellation)
    {
        var content = await download.ReadAsync(Latest, LatestBytesMost, cancellation) ?? [];
        return Encoding.UTF8.GetString(content).Trim() is var version && ReleaseVersion.IsValid(version)
            ? version
            : throw new RefusedException(
                $"{download.AddressOf(Latest)} names no version; is {Address} the address of the releases?");
    }

    /// <summary>Returns the first of the sets that the release has, with its verified files.</summary>
    /// <param name="choices">Sets of one version and one architecture.</param>
    /// <param name="cancellation">Ends the download.</param>
    public async Task<(PackageSet Set, IReadOnlyList<string> Files)> FetchAsync(
        IReadOnlyList<PackageSet> choices, CancellationToken cancellation)
    {
        var version = choices[0].Version;
        var sums = await ReadSumsAsync(version, cancellation);
        // Each name contains the version, so a server cannot pass off the signed list of another release.
        var set = choices.FirstOrDefault(choice => choice.Names.All(sums.ContainsKey)) ?? throw new RefusedException(
            $"release {version} at {Address} has no files for {choices[0].Architecture}: its {Sums} does not list "
            + $"{choices[^1]}");
        var files = new List<string>();
        foreach (var name in set.Names)
            files.Add(await _cache.GetAsync(
                version, name, sums[name], file => DownloadAsync($"{version}/{name}", file, cancellation),
                cancellation));
        return (set, files);
    }

    private async Task<Dictionary<string, string>> ReadSumsAsync(string version, CancellationToken cancellation)
    {
        var (sumsPath, signaturePath) = ($"{version}/{Sums}", $"{version}/{Signature}");
        var sums = await download.ReadAsync(sumsPath, SumsBytesMost, cancellation)
            ?? throw new RefusedException(
                $"{Address} has no release {version}; if you have its files, name their directory with --packages, or "
                + "as the argument of `orc upgrade`");
        var signature = await download.ReadAsync(signaturePath, ReleaseKey.SignatureBytesMost, cancellation)
            ?? throw new RefusedException(
                $"{download.AddressOf(signaturePath)} is missing, so nothing proves that the release is genuine");
        if (!key.HasSigned(SHA256.HashData(sums), signature))
            throw new RefusedException(
                $"the signature of {download.AddressOf(sumsPath)} is wrong: the key in {key.Place} has not signed "
                + "this file, so nothing was installed");
        return Encoding.UTF8.GetString(sums).Split('\n', StringSplitOptions.TrimEntries)
            .Select(line => line.Split(' ', 2)).Where(words => words.Length == 2)
            .Select(words => (Name: words[1].TrimStart(' ', '*'), Digest: words[0]))
            .DistinctBy(file => file.Name).ToDictionary();
    }

    private async Task DownloadAsync(string path, Stream file, CancellationToken cancellation)
    {
        progress.WriteLine($"downloading {download.AddressOf(path)}");
        if (!await download.CopyAsync(path, file, FileBytesMost, cancellation))
            throw new RefusedException($"{download.AddressOf(path)} is missing, although {Sums} lists it");
    }
}

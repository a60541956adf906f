using System.Security.Cryptography;
using Orchestrator.Cli.Packages;

namespace Orchestrator.Cli.Upgrading;

/// <summary>The archive of a release for one architecture.</summary>
/// <param name="Path">The path of the file.</param>
/// <param name="Digest">The SHA-256 of the file in hexadecimal digits.</param>
/// <param name="Bytes">The size of the file.</param>
internal sealed record ReleaseFile(string Path, string Digest, long Bytes)
{
    public string Name => System.IO.Path.GetFileName(Path);

    public string Signature => Path + ".sig";

    public static async Task<ReleaseFile> ReadAsync(string path, CancellationToken cancellation)
    {
        await using var file = File.OpenRead(path);
        return new(path, Convert.ToHexStringLower(await SHA256.HashDataAsync(file, cancellation)), file.Length);
    }

    /// <summary>
    /// Checks the signature or the digest of the archive, because its programs will run as root on every machine.
    /// </summary>
    /// <param name="key">The public key of the releases, or null.</param>
    /// <param name="digests">The digests that the user expects, one for each archive.</param>
    /// <exception cref="RefusedException">The archive is not an expected one, or there is no key and no digest.
    /// </exception>
    public void Verify(ReleaseKey? key, params IReadOnlyList<string> digests)
    {
        if (key is null && digests.Count == 0)
            throw new RefusedException(
                $"nothing proves that {Name} is genuine: name the public key of your releases with --key, or compare "
                + $"its SHA-256 with that of the publisher, and add --sha256 {Digest}");
        if (digests.Count > 0 && !digests.Contains(Digest, StringComparer.OrdinalIgnoreCase))
            throw new RefusedException($"--sha256 {string.Join(", ", digests)}: {Name} has the SHA-256 {Digest}");
        if (key is not null && !key.HasSigned(Convert.FromHexString(Digest), ReadSignature()))
            throw new RefusedException(
                $"the signature in {Signature} does not belong to {Name} and the key in {key.Place}");
    }

    private byte[] ReadSignature()
    {
        if (!File.Exists(Signature))
            throw new RefusedException($"{Signature} is missing; it must have the signature of the archive");
        return new FileInfo(Signature).Length <= ReleaseKey.SignatureBytesMost
            ? File.ReadAllBytes(Signature) : throw new RefusedException($"{Signature} is too large for a signature");
    }
}

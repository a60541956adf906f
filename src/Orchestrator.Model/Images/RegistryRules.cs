using System.Text.RegularExpressions;
using Orchestrator.Model.ProjectFiles;

namespace Orchestrator.Model.Images;

/// <summary>The accepted names, sizes and numbers of objects in the cluster's registry. The records are in the memory
/// of each server, so their number is limited.</summary>
public static partial class RegistryRules
{
    public const int ManifestsMost = 20_000, TagsMost = 50_000, TagsOfRepositoryMost = 10_000, ReferencesMost = 1000;
    public const int ManifestBytesMost = 4 << 20, UsersMost = 1000, CopiesMost = 7;

    private const int RepositoryMost = 255, TagMost = 128, TypeMost = 255, UserMost = 64, HashBytes = 32;
    private const int PathMost = 4096;
    private const int TagsOfPushMost = 100;
    private const string DigestAccepted =
        "it must be sha256: or sha512: and the hash in lower-case hexadecimal digits";

    /// <summary>Returns the problem with an image that a client pushes to the registry, or null if there is
    /// none.</summary>
    internal static string? Error(PutManifest put)
    {
        if (put.Manifest is not { } manifest)
            return "the manifest is missing";
        if (manifest is { Repository: FileBlobs.Repository, MediaType: FileBlobs.MediaType })
            return IsDigest(manifest.Digest) ? null : $"the digest of an archive is wrong; {DigestAccepted}";
        if (manifest is { Repository: MadeImages.Repository, MediaType: MadeImages.MediaType })
            return ContentError(manifest);
        if (!RepositoryName().IsMatch(manifest.Repository) || manifest.Repository.Length > RepositoryMost)
            return $"repository '{Short(manifest.Repository)}': it must be 1 to {RepositoryMost} lower-case letters "
                + "and digits, with '.', '_', '__', '-' or '/' between them";
        if (put.Tags.FirstOrDefault(t => !IsTag(t)) is { } tag)
            return $"tag '{Short(tag)}': it must be 1 to {TagMost} letters, digits, '_', '.' or '-', and not begin "
                + "with '.' or '-'";
        return put.Tags.Count > TagsOfPushMost
            ? $"{put.Tags.Count} tags; at most {TagsOfPushMost} are accepted at once" : ContentError(manifest);
    }

    internal static Refusal? Check(PutRegistryUser put)
    {
        if (put.Name.Length is 0 or > UserMost || !put.Name.All(IsWordCharacter))
            return Refuse.Invalid(
                $"user '{Short(put.Name)}': the name must be 1 to {UserMost} letters, digits, '_', '.' or '-'");
        if (put.PasswordHash.Length != HashBytes)
            return Refuse.Invalid($"user {put.Name}: the hash of the password must have {HashBytes} bytes");
        if (!Enum.IsDefined(put.Right))
            return Refuse.Invalid($"user {put.Name}: right {(int)put.Right} is unknown; it must be pull or push");
        return put.LivesMs < 0 ? Refuse.Invalid($"user {put.Name}: the password would expire in the past") : null;
    }

    private static string? ContentError(RegistryManifest manifest)
    {
        var name = $"manifest {manifest.Repository}@{Short(manifest.Digest)}";
        if (!IsDigest(manifest.Digest))
            return $"{name}: the digest is wrong; {DigestAccepted}";
        if (manifest.Size is < 1 or > ManifestBytesMost)
            return $"{name}: it has {manifest.Size} bytes; 1 to {ManifestBytesMost} are accepted";
        if (manifest.References.Count > ReferencesMost)
            return $"{name}: it has {manifest.References.Count} references; at most {ReferencesMost} are accepted";
        if (manifest.References.FirstOrDefault(r => !IsDigest(r.Digest) || r.Size < 0) is { } wrong)
            return $"{name}: reference '{Short(wrong.Digest)}' of {wrong.Size} bytes is no digest with a size";
        if (manifest.Subject.Length > 0 && !IsDigest(manifest.Subject))
            return $"{name}: subject '{Short(manifest.Subject)}' is no digest; {DigestAccepted}";
        if (manifest.Volumes.Count > SharingNode.VolumesMost || manifest.Volumes.Any(v => v.Length > PathMost)
            || manifest.Platform.Length > TypeMost)
            return $"{name}: its config has more than {SharingNode.VolumesMost} volumes, or too long names";
        return IsType(manifest.MediaType) && (manifest.ArtifactType.Length == 0 || IsType(manifest.ArtifactType)) ? null
            : $"{name}: a media type is missing or wrong; it must be up to {TypeMost} visible characters";
    }

    private static bool IsTag(string tag) =>
        tag.Length is > 0 and <= TagMost && tag[0] is not ('.' or '-') && tag.All(IsWordCharacter);

    private static bool IsWordCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' or '-';

    private static bool IsDigest(string digest) =>
        digest.Split(':', 2) is ["sha256" or "sha512", var hex]
        && hex.Length == (digest.StartsWith("sha256", StringComparison.Ordinal) ? 64 : 128)
        && hex.All(char.IsAsciiHexDigitLower);

    private static bool IsType(string type) =>
        type.Length is > 0 and <= TypeMost && type.All(c => c is > ' ' and <= '~');

    private static string Short(string text) => ShortText.Line(text, 100);

    // The OCI distribution specification has this rule for the names of repositories.
    [GeneratedRegex(@"\A[a-z0-9]+((\.|_|__|-+)[a-z0-9]+)*(/[a-z0-9]+((\.|_|__|-+)[a-z0-9]+)*)*\z")]
    private static partial Regex RepositoryName();
}

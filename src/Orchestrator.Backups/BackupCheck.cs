using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Model;

namespace Orchestrator.Backups;

/// <summary>
/// Checks whether a cluster can be restored from a backup. <see cref="BackupFile.Read"/> has already checked that the
/// file is complete and unchanged.
/// </summary>
public static class BackupCheck
{
    /// <summary>Returns the reason why no cluster can be restored from the backup, or null if one can.</summary>
    public static string? Obstacle(Backup backup) =>
        backup.State.Cluster is { } cluster ? ErrorOfAuthority(cluster) : "the backup contains no cluster";

    /// <summary>
    /// Returns the damages that do not prevent a restore, but have effects on the restored cluster, such as secrets
    /// that cannot be decrypted. The backup must have no <see cref="Obstacle"/>.
    /// </summary>
    public static IReadOnlyList<string> Damages(Backup backup) =>
    [
        .. Secrets(backup, backup.State.Cluster!),
        .. backup.State.FindBrokenLaws().Select(law => $"the state contradicts itself: {law.Law}: {law.Details}"),
    ];

    private static string? ErrorOfAuthority(Cluster cluster)
    {
        try
        {
            using var authority = X509Certificate2.CreateFromPem(cluster.CaCertificatePem, cluster.CaKeyPem);
            return null;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            return $"the certificate of the cluster's CA and its key do not match: {e.Message}";
        }
    }

    // Returns an error for each secret that cannot be decrypted. The backup of a locked cluster does not contain the
    // key for the secrets, so they are not checked.
    private static IEnumerable<string> Secrets(Backup backup, Cluster cluster)
    {
        if (backup.Head.DataKey.IsEmpty)
            return !cluster.LockedKey.IsEmpty || backup.State.Secrets.IsEmpty ? []
                : ["the key for the secrets is missing"];
        var key = new DataKey(backup.Head.DataKey.ToByteArray());
        if (cluster.DataKeyId.Length > 0 && cluster.DataKeyId != key.Id)
            return ["the key for the secrets is that of another cluster"];
        return backup.State.Secrets.Values.Concat(cluster.VolumeSchedules.Select(s => s.Secrets).OfType<Secret>())
            .Where(s => key.Open(s) is null)
            .Select(s => $"{s.Kind.ToString().ToLowerInvariant()} {s.Name} cannot be decrypted");
    }
}

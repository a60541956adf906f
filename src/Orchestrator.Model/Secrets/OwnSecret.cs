using Orchestrator.Model.State;

namespace Orchestrator.Model.Secrets;

/// <summary>The use that the servers themselves make of a secret of the cluster.</summary>
/// <param name="User">Such as "the dashboard".</param>
/// <param name="Ending">The way to end this use, if the secret must stay until then.</param>
/// <param name="IsSetElsewhere">True if a setting has made the secret, and only that may change it.</param>
public sealed record OwnSecret(string User, string Ending, bool IsSetElsewhere)
{
    public const string BackupPassword = "cluster-backup-password", BackupKey = "cluster-backup-s3";

    public static string NameOfChannel(string channel) => $"cluster-alert-{channel}";

    /// <summary>Returns null for an ordinary secret.</summary>
    public static OwnSecret? Find(ClusterState state, string name)
    {
        if (name == state.Cluster?.Web?.Certificate)
            return new OwnSecret("the dashboard", "first give it another certificate with `orc api enable`", false);
        if (state.Alerts.Channels.FirstOrDefault(channel => NameOfChannel(channel.Name) == name) is { } user)
            return new OwnSecret(
                $"the alert channel {user.Name}", $"`orc alert channel rm {user.Name}` removes both", true);
        var isScheduled = state.Cluster?.Backups?.Plan is not null;
        if (name is BackupPassword or BackupKey)
            return new OwnSecret("the cluster's backups", isScheduled ? "first end their schedule" : "", isScheduled);
        return IsOfCertificates(name) ? new OwnSecret("the ordering of certificates", "", false) : null;
    }

    /// <summary>Returns whether the servers may come to trust a secret of this name, so that only the cluster's owner
    /// may make it.</summary>
    public static bool IsReserved(string name) => name is BackupPassword or BackupKey || IsOfCertificates(name);

    private static bool IsOfCertificates(string name) => name is "acme-account" or "acme-eab" or "acme-dns"
        || name.StartsWith("acme.", StringComparison.Ordinal) || name.StartsWith("acme-all.", StringComparison.Ordinal);
}

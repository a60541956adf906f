using Orchestrator.Control.Backups;
using Xunit;

namespace Orchestrator.Tests.Control.Backups;

public sealed class BackupNamesTests
{
    private static readonly BackupNames s_cluster = BackupNames.OfCluster;

    private static readonly string[] s_names =
    [
        .. Enumerable.Range(1, 5)
            .Select(day => s_cluster.Of("0123456789ab", new(2026, 12, day, 2, 0, 0, TimeSpan.Zero))),
        "cluster-01234567-notes.txt", "cluster-01234567-before-upgrade.backup", "photos.backup",
    ];

    private static readonly DateTimeOffset s_fifth = new(2026, 12, 5, 2, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Only_older_backups_of_the_same_cluster_are_outdated()
    {
        string[] all = [.. s_names, s_cluster.Of("ffff56789ab", DateTimeOffset.UnixEpoch)];
        Assert.Equal(
            [
                "cluster-01234567-20261203T020000Z.backup", "cluster-01234567-20261202T020000Z.backup",
                "cluster-01234567-20261201T020000Z.backup",
            ],
            s_cluster.Outdated(all, "0123456789ab", keep: 2, s_fifth));
    }

    [Fact]
    public void Backups_of_a_wrong_clock_displace_no_newer_ones()
    {
        string[] all = [.. s_names, s_cluster.Of("0123456789ab", s_fifth.AddYears(3))];
        Assert.Equal(
            ["cluster-01234567-20261201T020000Z.backup", "cluster-01234567-20291205T020000Z.backup"],
            s_cluster.Outdated(all, "0123456789ab", keep: 4, s_fifth));
        Assert.Equal(s_cluster.Of("0123456789ab", s_fifth), s_cluster.Newest(all, "/mnt", s_fifth));
    }

    [Fact]
    public void A_restored_copy_of_a_cluster_leaves_the_backups_of_the_original()
    {
        var copy = BackupNames.IdOf(new() { Id = "0123456789ab", RestoreId = "ba9876543210" });
        Assert.Empty(s_cluster.Outdated(s_names, copy, keep: 1, s_fifth));
    }

    [Fact]
    public void A_restored_cluster_finds_the_earlier_backups_of_its_volume_but_deletes_none()
    {
        static BackupNames Of(string volume, string cluster) =>
            BackupNames.OfVolume(new() { Volume = volume }, new() { Id = cluster });
        var names = Of("data", "0123456789ab");
        var (before, after) = (names.Of("0123456789ab", s_fifth.AddDays(-1)), names.Of("ba9876543210", s_fifth));
        string[] all =
        [
            before, after, Of("data-01234567", "0123456789ab").Of("0123456789ab", s_fifth),
            Of("data", "ffff456789ab").Of("ffff456789ab", s_fifth),
        ];
        Assert.Equal([after, before], names.All(all, s_fifth));
        Assert.Empty(names.Outdated(all, "ba9876543210", keep: 1, s_fifth));
    }

    [Fact]
    public void The_newest_backup_is_found_unless_two_clusters_share_the_place()
    {
        Assert.Equal("cluster-01234567-20261205T020000Z.backup", s_cluster.Newest(s_names, "/mnt", s_fifth));
        string[] two = [.. s_names, s_cluster.Of("ffff56789ab", DateTimeOffset.UnixEpoch)];
        var refusal = Assert.Throws<InvalidDataException>(() => s_cluster.Newest(two, "/mnt", s_fifth));
        Assert.Contains("several clusters", refusal.Message, StringComparison.Ordinal);
        Assert.Throws<InvalidDataException>(() => s_cluster.Newest([], "/mnt", s_fifth));
    }
}

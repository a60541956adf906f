using Orchestrator.Control.Backups;
using Orchestrator.Linux;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Backups;

public sealed class PlaceCheckTests : IDisposable
{
    private readonly string _place = Directory.CreateTempSubdirectory("orc-place-").FullName;

    public void Dispose() => Directory.Delete(_place, recursive: true);

    [Fact]
    public void An_empty_mount_point_gets_no_backup() => Assert.Contains(
        "mount its file system",
        Assert.Throws<IOException>(() => PlaceCheck.BeforeBackup(Record(Environment.MachineName), [])).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Vanished_files_are_reported_and_do_not_prevent_the_next_backup()
    {
        var record = Record(Environment.MachineName);
        Assert.Null(PlaceCheck.BeforeBackup(record, ["last"]));

        Assert.Equal($"{_place} no longer has the backup last", PlaceCheck.BeforeBackup(record, []));
    }

    [Fact]
    public void A_new_leader_with_a_directory_of_its_own_says_where_the_last_backup_is() => Assert.EndsWith(
        "which server other has stored", PlaceCheck.BeforeBackup(Record("other"), []), StringComparison.Ordinal);

    [Fact]
    public void A_private_directory_of_systemd_is_refused()
    {
        var mount = Mounts.Parse(
            "9 1 8:1 /var/tmp/systemd-private-1-orcd-server.service-x/tmp /var/tmp rw - ext4 d rw");

        Assert.Throws<IOException>(() => PlaceCheck.RefusePrivate("/var/tmp/backups", mount));
        PlaceCheck.RefusePrivate("/var/tmp/backups", mount with { Root = "/" });
    }

    private BackupRecord Record(string server) =>
        new() { Plan = new() { Place = _place }, Done = new() { Name = "last", Server = server } };
}

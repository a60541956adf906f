using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Backups;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Backups;

namespace Orchestrator.Cli.Backups;

/// <summary>
/// Implements <c>orc cluster backup verify</c>, which checks that a backup can be restored. The command works without a
/// cluster.
/// </summary>
internal static class VerifyCommand
{
    public static Command Create(Shell shell)
    {
        var file = new Argument<string>("FILE") { Description = "the backup" };
        var password = BackupCommand.PasswordFile();
        var command = new Command(
            "verify", "Prove that a backup can be restored, and show what it contains; this needs no cluster")
        {
            file, password,
        };
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var path = parse.GetRequiredValue(file);
            var secret = await BackupCommand.ReadPasswordAsync(session, parse.GetValue(password), cancellation);
            var backup = Read(path, secret);
            if (BackupCheck.Obstacle(backup) is { } obstacle)
                throw new RefusedException($"{path} cannot be restored: {obstacle}");
            if (BackupCheck.Damages(backup) is { Count: > 0 } damages)
                throw new RefusedException($"{path} can be restored, but it is damaged: {string.Join("; ", damages)}");
            session.Warn(ListUnsaved(backup).Select(name => $"a restore needs another source for {name}"));
            return session.Show(() => Json(backup), () => Describe(backup));
        });
    }

    private static IEnumerable<string> ListUnsaved(Backup backup) =>
        from data in DataBackups.Of(backup.State)
        where data.Kind != SavedKind.Cluster && data.Gap is BackupGap.Unscheduled or BackupGap.Placeholder
        select DataBackups.NameOf(data);

    private static Backup Read(string path, string password)
    {
        try
        {
            using var file = File.OpenRead(path);
            return BackupFile.Read(file, password);
        }
        catch (Exception e) when (e is InvalidDataException or NotSupportedException or IOException
            or UnauthorizedAccessException)
        {
            throw new RefusedException($"{path}: {e.Message}");
        }
    }

    private static JsonObject Json(Backup backup)
    {
        var json = new JsonObject
        {
            ["clusterId"] = backup.Head.ClusterId,
            ["createdMs"] = backup.Head.CreatedMs.ToString(CultureInfo.InvariantCulture),
            ["locked"] = backup.State.Cluster is { LockedKey.IsEmpty: false },
        };
        foreach (var (name, count) in Counts(backup))
            json[name] = count;
        return json;
    }

    private static Table Describe(Backup backup)
    {
        var table = new Table("CONTENT", "VALUE");
        table.Add("cluster", backup.Head.ClusterId);
        table.Add("age", Text.Age(backup.Head.CreatedMs));
        foreach (var (name, count) in Counts(backup))
            table.Add(name, count.ToString(CultureInfo.InvariantCulture));
        table.Add("restorable", backup.State.Cluster is { LockedKey.IsEmpty: false }
            ? "yes; the secrets also need the unlock key" : "yes");
        return table;
    }

    private static IEnumerable<(string Name, int Count)> Counts(Backup backup) =>
    [
        ("stacks", backup.State.Stacks.Count), ("services", backup.State.Services.Count),
        ("replicas", backup.State.Replicas.Values.Count(r => r.IsLive())), ("nodes", backup.State.Nodes.Count),
        ("secrets", backup.State.Secrets.Count), ("volumes", backup.State.Volumes.Count),
        ("images", backup.State.Registry.Repositories.Values.Sum(r => r.Manifests.Count)),
    ];
}

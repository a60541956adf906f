using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Specs;

namespace Orchestrator.Control.Backups;

/// <summary>
/// The names of scheduled backups, such as "cluster-1a2b3c4d-20261224T020000Z.backup". The backups of one cluster sort
/// by time. Several clusters may store backups in one directory or bucket, so a name contains the beginning of the
/// cluster's id.
/// </summary>
/// <param name="Start">The text with which all names begin.</param>
internal sealed record BackupNames(string Start)
{
    // Both ends have the same length.
    private const string End = ".backup", IncrementalEnd = ".restic", Time = "yyyyMMdd'T'HHmmss'Z'";
    private const int IdCharacters = StoredNames.IdCharacters, TimeCharacters = 16, ShownMost = 5, PathCharacters = 100;

    public static BackupNames OfCluster { get; } = new("cluster-");

    /// <summary>The names of the backup that follows each change. It has its own, so it displaces no regular one.
    /// </summary>
    public static BackupNames OfLatest { get; } = new BackupNames("latest-");

    /// <summary>Decides about the end of new names. Backups of both kinds are listed and deleted.</summary>
    public bool Incremental { get; init; }

    public static bool IsIncremental(string name) => name.EndsWith(IncrementalEnd, StringComparison.Ordinal);

    /// <summary>
    /// Returns the names of a volume's backups. They also contain the first id of the cluster, so that a restored
    /// cluster finds its earlier backups, and never those of another cluster.
    /// </summary>
    public static BackupNames OfVolume(VolumeSchedule schedule, Cluster cluster)
    {
        schedule = VolumeSchedules.AsStored(schedule);
        var name = StoredNames.Plain(VolumeSchedules.NameOf(schedule));
        return new BackupNames($"{StoredNames.Start}{Distinct(name, schedule)}-{Short(cluster.Id)}-")
        {
            Incremental = schedule.Incremental,
        };
    }

    /// <summary>Returns the names of the volume's backups to which a file belongs, or null if it is none of them.
    /// </summary>
    public static BackupNames? OfFile(string name, Cluster cluster) =>
        new BackupNames(name[..Math.Max(0, name.Length - (IdCharacters + 1 + TimeCharacters + End.Length))]) is var all
        && all.Start.EndsWith($"-{Short(cluster.Id)}-", StringComparison.Ordinal) && all.IsBackup(name) ? all : null;

    // Different paths may give the same characters, and a long one would not fit into the name of a file.
    private static string Distinct(string name, VolumeSchedule schedule) => !DataPaths.IsPath(schedule.Volume) ? name
        : name[Math.Max(1, name.Length - PathCharacters)..] + "."
            + Short(Convert.ToHexStringLower(
                SHA256.HashData(Encoding.UTF8.GetBytes(VolumeSchedules.NameOf(schedule)))));

    public static DateTimeOffset TimeOf(string name) =>
        DateTimeOffset.ParseExact(TimeIn(name), Time, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);

    /// <summary>Returns the backups among the files, newest first.</summary>
    public IEnumerable<string> All(IEnumerable<string> names, DateTimeOffset now) =>
        NewestFirst(names.Where(IsBackup), now);

    /// <summary>
    /// Returns the id that the names of a cluster's backups contain. A restored cluster has a new id there, because the
    /// original cluster may still run, and its backups must not be deleted.
    /// </summary>
    public static string IdOf(Cluster cluster) => cluster.RestoreId.Length > 0 ? cluster.RestoreId : cluster.Id;

    /// <summary>Returns whether a backup comes from this cluster, or from one before its restore. Others come from a
    /// cluster that has run beside it.</summary>
    public bool IsOfLine(string name, Cluster cluster)
    {
        var madeMs = TimeOf(name).ToUnixTimeMilliseconds();
        return IsOf(name, IdOf(cluster)) || cluster.Ancestors.Any(old => IsOf(name, old.Id) && madeMs <= old.UntilMs);
    }

    public bool IsOf(string name, string id) => name.StartsWith(PrefixOf(id), StringComparison.Ordinal);

    public string Of(string id, DateTimeOffset at) =>
        $"{PrefixOf(id)}{at.UtcDateTime.ToString(Time, CultureInfo.InvariantCulture)}"
        + (Incremental ? IncrementalEnd : End);

    /// <summary>
    /// Returns the backups to delete after a new one was made at <paramref name="madeAt"/>. The new backup is never
    /// deleted.
    /// </summary>
    public IEnumerable<string> Outdated(
        IEnumerable<string> names, string id, int keep, DateTimeOffset madeAt)
    {
        var (prefix, made) = (PrefixOf(id), Of(id, madeAt));
        var others = names.Where(n => n.StartsWith(prefix, StringComparison.Ordinal) && IsBackup(n) && n != made);
        return NewestFirst(others, madeAt).Skip(keep - 1);
    }

    /// <summary>Returns the times of the backups that one cluster has made, newest first.</summary>
    public IReadOnlyList<DateTimeOffset> TimesOf(IEnumerable<string> names, string id, DateTimeOffset now) =>
        [.. All(names, now).Where(name => IsOf(name, id)).Select(TimeOf)];

    /// <summary>Returns the name of the newest backup.</summary>
    /// <exception cref="InvalidDataException">There is none, or there are backups of several clusters.</exception>
    public string Newest(IEnumerable<string> names, string place, DateTimeOffset now)
    {
        var clusters = names.Where(name => IsBackup(name) || OfLatest.IsBackup(name)).GroupBy(IdIn)
            // A trial that was restored from this place counts only from its first regular backup on.
            .Where(ofCluster => ofCluster.Any(IsBackup))
            .Select(c => NewestFirst(c, now).First()).ToList();
        return clusters switch
        {
            [var only] => only,
            [] => throw new InvalidDataException("there is no backup"),
            _ => throw new InvalidDataException(
                "there are backups of several clusters, or from before and after a restore; name one file: "
                + string.Join(
                    ", ", NewestFirst(clusters, now).Take(ShownMost).Select(n => $"{place.TrimEnd('/')}/{n}"))),
        };
    }

    // A server with a wrong clock may have made backups with a time in the future. They are sorted last, because
    // otherwise they would be kept instead of newer backups.
    private IEnumerable<string> NewestFirst(IEnumerable<string> names, DateTimeOffset now)
    {
        var latest = TimeIn(Of("", now.AddDays(1)));
        return names.OrderByDescending(n => string.CompareOrdinal(TimeIn(n), latest) <= 0)
            .ThenByDescending(TimeIn, StringComparer.Ordinal);
    }

    private string PrefixOf(string id) => $"{Start}{Short(id)}-";

    public static string Short(string id) => StoredNames.Shorten(id);

    public static string IdIn(string name) => name[..^(TimeCharacters + End.Length + 1)][^IdCharacters..];

    private static string TimeIn(string name) => name[^(TimeCharacters + End.Length)..^End.Length];

    // Returns whether a file is a scheduled backup. Other files must never be deleted, such as copies with similar
    // names that people made.
    public bool IsBackup(string name) =>
        name.Length == Start.Length + IdCharacters + 1 + TimeCharacters + End.Length
        && name.StartsWith(Start, StringComparison.Ordinal)
        && (name.EndsWith(End, StringComparison.Ordinal) || IsIncremental(name))
        && DateTime.TryParseExact(TimeIn(name), Time, CultureInfo.InvariantCulture, DateTimeStyles.None, out _);
}

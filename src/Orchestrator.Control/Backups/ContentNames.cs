using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Model;

namespace Orchestrator.Control.Backups;

/// <summary>The names of the files that have the blobs of the cluster's registry, and the time for which they stay.
/// All backups of a cluster share them.</summary>
internal sealed class ContentNames(Cluster cluster, string password)
{
    public const string Start = "content-";

    private const string End = ".backup", Unused = ".unused-", Time = "yyyyMMdd'T'HHmmss'Z'";
    private const int Iterations = 600_000, KeyBytes = 32, HashBytes = 16;

    // A digest would tell which public images the cluster runs, and a fast hash would let strangers guess the password.
    private readonly Lazy<byte[]> _key = new Lazy<byte[]>(() => Rfc2898DeriveBytes.Pbkdf2(
        password, Encoding.UTF8.GetBytes(Start + cluster.Id), Iterations, HashAlgorithmName.SHA512, KeyBytes));

    /// <summary>The beginning of the names of this cluster. A restored one neither trusts nor deletes other files.
    /// </summary>
    public string OwnStart => StartOf(BackupNames.IdOf(cluster));

    public string Of(string digest) => OwnStart + EndOf(digest);

    /// <summary>Returns the names under which this cluster or an ancestor has stored a blob, the newest first.
    /// </summary>
    public IEnumerable<string> InLine(string digest) =>
        cluster.Ancestors.Select(each => StartOf(each.Id) + EndOf(digest)).Append(Of(digest)).Reverse();

    /// <summary>Returns the marks to write for blobs that the newest backup is the first to do without.</summary>
    public static IEnumerable<string> NewMarks(IReadOnlyList<string> files, ISet<string> needed, DateTimeOffset now) =>
        files.Where(file => file.EndsWith(End, StringComparison.Ordinal) && !needed.Contains(file))
            .Except(MarksIn(files).Select(mark => mark.Blob))
            .Select(blob => blob + Unused + now.UtcDateTime.ToString(Time, CultureInfo.InvariantCulture));

    /// <summary>Returns the marks of blobs that are needed again.</summary>
    public static IEnumerable<string> WrongMarks(IReadOnlyList<string> files, ISet<string> needed) =>
        MarksIn(files).Where(mark => needed.Contains(mark.Blob)).Select(mark => mark.Name);

    /// <summary>Returns the blobs that no kept backup needs, each followed by its mark.</summary>
    public static IEnumerable<string> Outdated(
        IReadOnlyList<string> files, ISet<string> needed, DateTimeOffset oldestBackup) =>
        MarksIn(files).Where(mark => !needed.Contains(mark.Blob) && mark.Since <= oldestBackup)
            .SelectMany(mark => new[] { mark.Blob, mark.Name });

    private static IEnumerable<(string Name, string Blob, DateTimeOffset Since)> MarksIn(IReadOnlyList<string> files)
    {
        foreach (var file in files)
            if (file.Split(Unused) is [var blob, var time] && DateTimeOffset.TryParseExact(
                time, Time, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var since))
                yield return (file, blob, since);
    }

    private static string StartOf(string id) => $"{Start}{BackupNames.Short(id)}-";

    private string EndOf(string digest) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(_key.Value, Encoding.UTF8.GetBytes(digest)), 0, HashBytes) + End;
}

using System.Globalization;
using Orchestrator.Keeping;
using Orchestrator.Runtime.Containers;

namespace Orchestrator.Runtime.Checkpoints;

/// <summary>An open file that the container has from the keeper. A restore replaces it by a new one.</summary>
/// <param name="Number">0 for stdin, 1 for stdout, and 2 for stderr.</param>
/// <param name="Key">The name by which criu knows the file.</param>
internal sealed record SavedStream(int Number, string Key)
{
    private const string FileName = "streams";

    public bool IsPipe => Key.StartsWith("pipe:", StringComparison.Ordinal);

    /// <summary>Searches all descriptors of a frozen container, because a program may have moved its streams.</summary>
    public static List<SavedStream> Find(ContainerRecord record)
    {
        var ownMounts = File.ReadLines($"/proc/{record.Pid}/mountinfo").Select(line => line.Split(' ')[0]).ToHashSet();
        var found = Container.CgroupOf(record).Processes().SelectMany(pid => FilesOf(pid, record.Id, ownMounts))
            .Distinct().ToList();
        var input = new SavedStream(0, new FileInfo($"/proc/{record.Pid}/fd/0").LinkTarget ?? "");
        return record.Kept is { Input: not (int)InputMode.None } && input.IsPipe ? [.. found, input] : found;
    }

    public static void Write(string checkpoint, IEnumerable<SavedStream> streams) =>
        File.WriteAllLines(Path.Combine(checkpoint, FileName), streams.Select(s => $"{s.Number} {s.Key}"));

    public static IEnumerable<SavedStream> Read(string checkpoint) =>
        File.ReadAllLines(Path.Combine(checkpoint, FileName)).Select(line => line is [>= '0' and <= '2', ' ', ..]
            ? new SavedStream(line[0] - '0', line[2..])
            : throw new RefusedException($"{checkpoint}/{FileName} is damaged; use another checkpoint"));

    private static IEnumerable<SavedStream> FilesOf(int pid, string id, HashSet<string> ownMounts)
    {
        foreach (var info in Directory.GetFiles($"/proc/{pid}/fdinfo"))
        {
            var target = new FileInfo($"/proc/{pid}/fd/{Path.GetFileName(info)}").LinkTarget ?? "";
            if (NumberOf(target, id) is { } number && Field(info, "mnt_id:") is var mount && !ownMounts.Contains(mount))
                yield return new(number, $"file[{Hex(mount)}:{Hex(Field(info, "ino:"))}]");
        }
    }

    private static int? NumberOf(string path, string id) => path == "/dev/null" ? 0
        : path.EndsWith($"/{id}/output", StringComparison.Ordinal) ? 1
        : path.EndsWith($"/{id}/errors", StringComparison.Ordinal) ? 2 : null;

    private static string Field(string info, string name) =>
        File.ReadLines(info).FirstOrDefault(l => l.StartsWith(name, StringComparison.Ordinal))?[name.Length..].Trim()
        ?? throw new RefusedException("checkpoints need Linux 5.14 or later");

    private static string Hex(string number) => $"{ulong.Parse(number, CultureInfo.InvariantCulture):x}";
}

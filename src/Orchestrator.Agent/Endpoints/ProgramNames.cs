using System.Globalization;

namespace Orchestrator.Agent.Endpoints;

/// <summary>Finds the program that owns a socket. For this it must read the file descriptors of all processes, which is
/// slow. So it does that only for new sockets.</summary>
/// <param name="processes">The directory /proc, or another one in tests.</param>
internal sealed class ProgramNames(string processes = "/proc")
{
    private const string SocketPrefix = "socket:[";

    private Dictionary<uint, string> _names = [];

    /// <summary>Returns the program's name, or an empty string if it is unknown, for example because the process has
    /// ended.</summary>
    public string Of(uint inode) => inode == 0 ? "the kernel" : _names.GetValueOrDefault(inode, "");

    /// <summary>Looks up which programs have these sockets, and forgets the programs of all other sockets.</summary>
    public void Learn(IEnumerable<uint> inodes)
    {
        var names = inodes.Where(i => i != 0).Distinct().ToDictionary(i => i, i => _names.GetValueOrDefault(i));
        if (names.ContainsValue(null))
            foreach (var process in Processes().TakeWhile(_ => names.ContainsValue(null)))
                Look(process, names);
        _names = names.ToDictionary(n => n.Key, n => n.Value ?? "");
    }

    // Process 1 comes last. It is systemd, which keeps the sockets that it has opened for other programs. Those
    // programs must be found first.
    private IEnumerable<string> Processes() => Directory.EnumerateDirectories(processes)
        .Select(d => (Path: d, Id: int.TryParse(Path.GetFileName(d), NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : 0))
        .Where(p => p.Id > 0).OrderBy(p => p.Id == 1).ThenBy(p => p.Id).Select(p => p.Path);

    private static void Look(string process, Dictionary<uint, string?> names)
    {
        try
        {
            foreach (var descriptor in new DirectoryInfo(Path.Combine(process, "fd")).EnumerateFiles())
                if (descriptor.LinkTarget is { } target && InodeOf(target) is { } inode && names.TryGetValue(inode, out var name) && name is null)
                    names[inode] = File.ReadAllText(Path.Combine(process, "comm")).TrimEnd('\n');
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Skip this process, because it has ended meanwhile.
        }
    }

    private static uint? InodeOf(string target) => target.StartsWith(SocketPrefix, StringComparison.Ordinal)
        && uint.TryParse(target.AsSpan(SocketPrefix.Length).TrimEnd(']'), NumberStyles.None, CultureInfo.InvariantCulture, out var inode) ? inode : null;
}

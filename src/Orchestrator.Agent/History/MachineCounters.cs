using System.Net.NetworkInformation;
using Orchestrator.Model;

namespace Orchestrator.Agent.History;

/// <summary>Reads the totals of the whole machine from /proc.</summary>
/// <param name="address">The address by which other nodes reach this one.</param>
internal sealed class MachineCounters(string address)
{
    private const double TicksInSecond = 100, Kilobyte = 1024;

    // Bridges, bonds and tunnels would count a packet again. A machine that is itself a container has no real device.
    private readonly Lazy<string[]> _links = new(() =>
    {
        var all = NetworkInterface.GetAllNetworkInterfaces();
        var real = all.Where(link => Directory.Exists($"/sys/class/net/{link.Name}/device")).ToList();
        var own = all.Where(link => link.GetIPProperties().UnicastAddresses.Any(a => $"{a.Address}" == address));
        return [.. (real.Count > 0 ? real : own).Select(link => link.Name)];
    });

    public Counters Read()
    {
        var (memory, links) = (Rows("meminfo", "MemTotal", "MemAvailable"), Rows("net/dev", _links.Value));
        var (cpu, disk) = (Rows("stat", "cpu")[0], Rows("vmstat", "pgpgin", "pgpgout"));
        return new()
        {
            Totals =
            {
                // The fourth and the fifth number are idle times.
                (cpu[..3].Sum() + cpu[5..7].Sum()) / TicksInSecond, (memory[0][0] - memory[1][0]) * Kilobyte,
                links.Sum(link => link[0]), links.Sum(link => link[8]), disk.Select(row => row[0] * Kilobyte),
            },
        };
    }

    private static List<double[]> Rows(string file, params string[] names) =>
    [
        .. from line in File.ReadLines($"/proc/{file}")
           let words = line.Split([' ', ':'], 12, StringSplitOptions.RemoveEmptyEntries)
           where words.Length > 1 && names.Contains(words[0])
           select words.Skip(1).Select(word => ulong.TryParse(word, out var number) ? (double)number : 0).ToArray(),
    ];
}

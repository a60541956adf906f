using System.Text;

namespace Orchestrator.Integration.DataSearch;

/// <summary>
/// The file in which all writers note their starts and acknowledge their records. Each worker has a hard link to it, so
/// its lines are in their true order, and no fault rolls it back.
/// </summary>
internal sealed class Journal(Lab lab, Action<string> trace)
{
    /// <summary>The directory on each worker that the writers mount at /journal.</summary>
    public const string Mount = "/srv/journal";

    /// <summary>The mount in a compose file. A restore would replace the link to the one file of all workers.</summary>
    public const string Volume =
        $"{{type: bind, source: {Mount}, target: /journal, x-orc-shared: true, x-orc-backup: false}}";

    private const long SilenceMsMost = 2000;

    // The writer adds a last record after its stop signal, as a database does.
    private const string Writer = """
        read -r node </journal/node
        run=$(cut -c1-8 /proc/sys/kernel/random/uuid) data=$1
        note() { read -r now _ </proc/uptime; echo "$1 $data $run $node $now $2" >>/journal/lines; }
        trap 'stopped=1' TERM
        set -- $(cat /data/records 2>/dev/null)
        note start "$*"
        number=$#
        while :; do
          number=$((number + 1))
          echo "$number-$run" >>/data/records && sync /data/records /data || exit 1
          note ack "$number-$run"
          [ -z "$stopped" ] || exit 0
          sleep 0.5 & wait
        done
        """;

    private readonly Lock _lock = new();
    private readonly List<Entry> _entries = [];
    private int _readBytes, _taken;

    public static long NowMs => Entry.ParseMs(File.ReadAllText("/proc/uptime").Split(' ')[0]);

    public string FilePath => Path.Combine(lab.Directory, "journal");

    public async Task CreateAsync(IEnumerable<string> workers)
    {
        await File.WriteAllTextAsync(FilePath, "");
        foreach (var worker in workers)
        {
            var directory = Directory.CreateDirectory(Machines.PathOn(lab, worker, Mount)).FullName;
            await File.WriteAllTextAsync(Path.Combine(directory, "node"), worker + "\n");
            await File.WriteAllTextAsync(Path.Combine(directory, "writer"), Writer);
            (await TestCommands.RunAsync("ln", [FilePath, Path.Combine(directory, "lines")])).Succeeded();
        }
    }

    /// <summary>Gives a worker a directory with a record, as if the service had run there with Docker.</summary>
    public void Fill(string worker, string path)
    {
        var directory = Directory.CreateDirectory(Machines.PathOn(lab, worker, path)).FullName;
        File.WriteAllText(Path.Combine(directory, "records"), "1-docker\n");
        File.AppendAllLines(
            FilePath, [$"start Directory docker {worker} 0", $"ack Directory docker {worker} 0 1-docker"]);
    }

    /// <summary>Returns the entries that no earlier call has returned.</summary>
    public IReadOnlyList<Entry> Take()
    {
        lock (_lock)
        {
            Read();
            var entries = _entries[_taken..];
            _taken = _entries.Count;
            return entries;
        }
    }

    /// <summary>Returns the node on which a writer is at work, and has written since the given time.</summary>
    public string? WriterOf(DataKind data, long sinceMs)
    {
        lock (_lock)
        {
            Read();
            return _entries.FindLast(entry => entry.Data == data) is { IsStart: false } ack
                && ack.AtMs > Math.Max(sinceMs, NowMs - SilenceMsMost) ? ack.Node : null;
        }
    }

    private void Read()
    {
        var fresh = File.ReadAllBytes(FilePath).AsSpan(_readBytes);
        var whole = fresh[..(fresh.LastIndexOf((byte)'\n') + 1)];
        _readBytes += whole.Length;
        foreach (var line in Encoding.ASCII.GetString(whole).Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var entry = Entry.Parse(line);
            _entries.Add(entry);
            if (entry.IsStart)
                trace($"{entry.Data}: writer {entry.Run} has found {entry.Records.Count} records on {entry.Node}, "
                    + $"{NowMs - entry.AtMs} ms ago");
        }
    }
}

using Microsoft.Data.Sqlite;

namespace Orchestrator.Control.History;

/// <summary>Holds the connection to the SQLite file with metrics and events. It is not thread-safe.</summary>
internal sealed class HistoryDatabase(string path) : IDisposable
{
    // The page count limits the file to 1 GiB.
    private const string Setup = """
        PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA journal_size_limit = 4194304;
        PRAGMA cache_size = -512; PRAGMA max_page_count = 262144; PRAGMA temp_store = MEMORY;
        CREATE TABLE IF NOT EXISTS subjects (id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT UNIQUE, seen INTEGER);
        CREATE TABLE IF NOT EXISTS events (at INTEGER, stack TEXT, kind INTEGER, event BLOB);
        CREATE INDEX IF NOT EXISTS events_by_time ON events (at);
        """;

    private readonly SqliteConnection _connection = Connect(path);
    private readonly Dictionary<string, SqliteCommand> _commands = [];

    public MetricTables Metrics => field ??= new(this);

    public EventTable Events => field ??= new(this);

    public void Open()
    {
        _connection.Open();
        Run(Setup);
        foreach (var tier in HistoryTier.All)
            Run($"CREATE TABLE IF NOT EXISTS {tier.Table} (key INTEGER PRIMARY KEY, point BLOB)");
    }

    public void Run(string sql, params ReadOnlySpan<object> values) => Prepare(sql, values).ExecuteNonQuery();

    public object? Get(string sql, params ReadOnlySpan<object> values) => Prepare(sql, values).ExecuteScalar();

    /// <summary>Reads rows that consist of a number and bytes.</summary>
    public List<(long Number, byte[] Bytes)> List(string sql, params ReadOnlySpan<object> values)
    {
        using var reader = Prepare(sql, values).ExecuteReader();
        List<(long, byte[])> rows = [];
        while (reader.Read())
            rows.Add((reader.GetInt64(0), reader.GetValue(1) as byte[] ?? []));
        return rows;
    }

    public void Dispose() => _connection.Dispose();

    private static SqliteConnection Connect(string path)
    {
        SQLitePCL.raw.SetProvider(new SQLitePCL.SQLite3Provider_sqlite3());
        return new($"{new SqliteConnectionStringBuilder { DataSource = path, Pooling = false, DefaultTimeout = 1 }}");
    }

    private SqliteCommand Prepare(string sql, ReadOnlySpan<object> values)
    {
        if (!_commands.TryGetValue(sql, out var command))
            _commands[sql] = command = new(sql, _connection);
        command.Parameters.Clear();
        for (var i = 0; i < values.Length; i++)
            command.Parameters.AddWithValue($"?{i + 1}", values[i]);
        return command;
    }
}

using Xunit;

namespace Orchestrator.Integration;

/// <summary>Writes numbered rows into a database of the lab without a pause, and keeps the numbers that the server has
/// acknowledged.</summary>
internal sealed class DatabaseWriter(Lab lab, string service, int port)
{
    private readonly string _file = Path.Combine(lab.Laptop, $"rows-{service}"),
        _stop = Path.Combine(lab.Laptop, $"stop-{service}");
    private Task<CommandResult>? _writing;

    public string Service => service;

    public int Acknowledged => File.Exists(_file) ? AcknowledgedRows().Count : 0;

    /// <summary>The connection string with the addresses of all nodes, because every node answers for the port. If a
    /// node does not answer, psql tries the next one.</summary>
    private string Server => $"host={string.Join(',', Lab.Agents.Select(Lab.Address))} port={port} user=postgres dbname=postgres connect_timeout=2";

    public async Task StartAsync()
    {
        await Wait.UntilAsync($"a table in {service}", async () =>
            (await AskAsync("create table if not exists written (n int primary key)")).ExitCode == 0);
        const string Write = """
            n=0
            until [ -e "$2" ]; do
              n=$((n + 1))
              timeout 5 psql -qAt "$1" -c "insert into written values ($n)" >/dev/null 2>&1 && echo $n >>"$3"
            done
            """;
        _writing = lab.ScriptAsync("run", "client", "bash", "-c", Write, "writer", Server, _stop, _file);
    }

    public async Task StopAsync()
    {
        await File.WriteAllTextAsync(_stop, "");
        if (_writing is not null)
            await _writing;
    }

    public IReadOnlySet<string> AcknowledgedRows()
    {
        using var file = new StreamReader(new FileStream(_file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return file.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries).ToHashSet();
    }

    public async Task<string> QueryAsync(string statement)
    {
        var result = await AskAsync(statement);
        Assert.True(result.ExitCode == 0, result.Error);
        return result.Output;
    }

    private Task<CommandResult> AskAsync(string statement) => lab.ScriptAsync("run", "client", "timeout", "10", "psql", "-qAt", Server, "-c", statement);
}

using System.Text;
using Orchestrator.Model.Sources;

namespace Orchestrator.Agent.Sources;

/// <summary>Passes the output of a step on in whole lines. Beyond the limit, it keeps only the last lines, because
/// they explain a failure.</summary>
internal sealed class StepLog(Func<string, Task> send, int charsMost)
{
    private const int LineCharsMost = 2000, LastLinesMost = 100;

    private readonly StringBuilder _line = new StringBuilder(), _ready = new StringBuilder();
    private readonly Queue<string> _last = [];
    private long _chars, _dropped;

    /// <summary>True if the step has greeted, so that the program works.</summary>
    public bool HasBegun { get; private set; }

    public async Task ReadAsync(Stream output, CancellationToken stop)
    {
        using var reader = new StreamReader(output, Encoding.UTF8, false, 16_384, leaveOpen: true);
        var chunk = new char[16_384];
        while (await reader.ReadAsync(chunk, stop) is > 0 and var count)
        {
            foreach (var character in chunk.AsSpan(0, count))
                Add(character);
            await FlushAsync();
        }
    }

    public Task FinishAsync()
    {
        if (_line.Length > 0)
            Add('\n');
        if (_dropped > 0)
            _ready.Append("(the log is too long, so ").Append(_dropped).Append(" lines are left out here)\n");
        _ready.AppendJoin("", _last);
        return FlushAsync();
    }

    private void Add(char character)
    {
        if (character != '\n')
        {
            _line.Append(character, _line.Length < LineCharsMost ? 1 : 0);
            return;
        }
        var line = _line.Append('\n').ToString();
        _line.Clear();
        if (!HasBegun)
            HasBegun = line == StepProtocol.Greeting + "\n";
        else if ((_chars += line.Length) <= charsMost)
            _ready.Append(line);
        else
            _last.Enqueue(line);
        if (_last.Count > LastLinesMost && _last.TryDequeue(out _))
            _dropped++;
    }

    private Task FlushAsync()
    {
        var lines = _ready.ToString();
        _ready.Clear();
        return lines.Length > 0 ? send(lines) : Task.CompletedTask;
    }
}

using System.CommandLine;
using Orchestrator.Cli.Options;
using Orchestrator.Model;

namespace Orchestrator.Cli.Containers;

/// <summary>The options that say how a container of this machine is stopped.</summary>
internal sealed class StopOptions
{
    private readonly Option<long?> _timeout = Flag.Number(
        "--time", "seconds until SIGKILL [the container's own, 10]; -1 waits without limit", "-t", "--timeout");
    private readonly Option<string?> _signal = Flag.Text("--signal", "SIGNAL", "signal [the container's own]", "-s");

    public void AddTo(Command command)
    {
        command.Add(_timeout);
        command.Add(_signal);
    }

    public bool HasSignal(ParseResult parse) => parse.GetValue(_signal) is not null;

    public long? SecondsOf(ParseResult parse) => parse.GetValue(_timeout);

    public StopLocalRequest Read(ParseResult parse, string name)
    {
        var request = new StopLocalRequest { Name = name, Signal = parse.GetValue(_signal) ?? "" };
        if (parse.GetValue(_timeout) is { } seconds)
            request.TimeoutMs = seconds < 0 ? -1 : seconds * 1000;
        return request;
    }
}

using System.CommandLine;
using Orchestrator.Cli.Options;

namespace Orchestrator.Cli.Composing;

/// <summary>The flags with which <c>up</c> and <c>start</c> wait for healthy services.</summary>
internal sealed class HealthWait
{
    private readonly Option<bool> _wait = Flag.Switch("--wait", "return when all services are healthy");
    private readonly Option<long?> _limit = Flag.Number("--wait-timeout", "seconds for --wait [300]");

    public void AddTo(Command command)
    {
        command.Add(_wait);
        command.Add(_limit);
    }

    public bool IsAsked(ParseResult parse) => parse.GetValue(_wait);

    /// <returns>Null means the usual limit.</returns>
    public TimeSpan? ReadLimit(ParseResult parse) => parse.GetValue(_limit) switch
    {
        null or 0 => null,
        > 0 and <= int.MaxValue and var seconds => TimeSpan.FromSeconds(seconds),
        _ => throw new RefusedException($"--wait-timeout: expected 0 to {int.MaxValue} seconds", ExitCode.Usage),
    };
}

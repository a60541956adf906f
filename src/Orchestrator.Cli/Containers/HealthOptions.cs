using System.CommandLine;
using Orchestrator.Cli.Options;
using Orchestrator.Model;

namespace Orchestrator.Cli.Containers;

/// <summary>The options for the health check of a container.</summary>
internal sealed class HealthOptions
{
    private readonly Option<string?> _command =
        Flag.Text("--health-cmd", "COMMAND", "command that exits with 0 if the container is healthy");
    private readonly Option<long?> _interval = Flag.Milliseconds("--health-interval", "interval between probes [30s]");
    private readonly Option<long?> _timeout = Flag.Milliseconds("--health-timeout", "time limit for a probe [30s]");
    private readonly Option<long?> _retries =
        Flag.Number("--health-retries", "consecutive failures until the container is unhealthy [3]");
    private readonly Option<long?> _startPeriod =
        Flag.Milliseconds("--health-start-period", "time after the start in which failures do not count [0s]");
    private readonly Option<long?> _startInterval =
        Flag.Milliseconds("--health-start-interval", "interval between probes during that time [5s]");
    private readonly Option<bool> _none = Flag.Switch("--no-healthcheck", "disable the image's health check");

    public void AddTo(Command command)
    {
        foreach (var option in new Option[] { _command, _interval, _timeout, _retries, _startPeriod, _startInterval, _none })
            command.Add(option);
    }

    /// <summary>Returns the health check, or null if the user gave none of the options. The container then uses the
    /// check of its image.</summary>
    public Healthcheck? Read(ParseResult parse)
    {
        var check = new Healthcheck
        {
            IntervalMs = parse.GetValue(_interval) ?? 0,
            TimeoutMs = parse.GetValue(_timeout) ?? 0,
            Retries = (int)(parse.GetValue(_retries) ?? 0),
            StartPeriodMs = parse.GetValue(_startPeriod) ?? 0,
            StartIntervalMs = parse.GetValue(_startInterval) ?? 0,
        };
        var untouched = check.Equals(new Healthcheck());
        if (parse.GetValue(_none))
        {
            if (!untouched || parse.GetValue(_command) is not null)
                throw new RefusedException(
                    "--no-healthcheck and --health-... cannot be used together", Cli.ExitCode.Usage);
            check.Test.Add("NONE");
            return check;
        }
        if (parse.GetValue(_command) is { Length: > 0 } command)
            check.Test.AddRange(["CMD-SHELL", command]);
        return untouched && check.Test.Count == 0 ? null : check;
    }
}

using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Waiting;

/// <summary>The options that decide whether a command waits until its change is complete, and for how long.</summary>
internal sealed class WaitOptions(bool waitsByDefault)
{
    private readonly Option<bool> _wait = new("--wait") { Description = $"wait until all services are up and all jobs are done{(waitsByDefault ? " (the default)" : "")}" };
    private readonly Option<bool> _detach = new("--detach", "-d") { Description = "do not wait" };
    private readonly Option<TimeSpan> _timeout = OptionParsing.Duration(
        "--timeout", StackJudge.UsualLimit, "time limit for the wait [5m for services, none for jobs]");
    private readonly Option<TimeSpan> _settle = OptionParsing.Duration(
        "--settle", StackJudge.UsualSettle, "time for which all services must stay up [500ms]");

    /// <inheritdoc cref="StackWait.ListsAddresses"/>
    public bool ListsAddresses { get; init; }

    public void AddTo(Command command)
    {
        command.Add(_wait);
        command.Add(_timeout);
        command.Add(_settle);
        if (waitsByDefault)
            command.Add(_detach);
        command.Validators.Add(result =>
        {
            if (result.GetValue(_wait) && waitsByDefault && result.GetValue(_detach))
                result.AddError("--wait and --detach cannot be used together; leave one of them out");
        });
    }

    public bool Waits(ParseResult parse) => waitsByDefault ? !parse.GetValue(_detach) : parse.GetValue(_wait);

    /// <summary>Returns null without --timeout.</summary>
    public TimeSpan? LimitOf(ParseResult parse) =>
        parse.GetResult(_timeout) is { Implicit: false } ? parse.GetValue(_timeout) : null;

    public Task<int> WaitAsync(
        Session session, ParseResult parse, string stack, AppliedChange change, CancellationToken cancellation,
        Func<Verdict, CancellationToken, Task>? afterFailure = null)
    {
        return !Waits(parse) ? Task.FromResult(ExitCode.Done)
            : new StackWait(session, stack, change, LimitOf(parse), parse.GetValue(_settle))
            {
                ListsAddresses = ListsAddresses, AfterFailure = afterFailure,
            }.RunAsync(cancellation);
    }
}

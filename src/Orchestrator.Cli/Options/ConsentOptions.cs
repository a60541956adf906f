using System.CommandLine;
using Google.Protobuf.Collections;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Output;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;

namespace Orchestrator.Cli.Options;

/// <summary>Lets the author of a change accept its findings: by <c>--accept</c>, or at a prompt.</summary>
internal sealed class ConsentOptions
{
    private readonly Option<bool> _yes =
        Flag.Switch("--yes", "ask nothing, and stop at a risk that is not accepted", "-y");

    public Option<string[]> Accept { get; init; } =
        Flag.Many("--accept", "ID|KIND", "go on despite the finding with this id, or all findings of this kind");

    public void AddTo(Command command)
    {
        command.Add(Accept);
        command.Add(_yes);
    }

    public IEnumerable<string> Read(ParseResult parse) => (parse.GetValue(Accept) ?? []).SelectMany(RiskTrailer.Split);

    /// <summary>Returns whether a person gives the command. A CI job may have a terminal, too.</summary>
    public bool Asks(Session session, ParseResult parse) =>
        session.Streams is { CanAsk: true, IsInCi: false } && !parse.GetValue(_yes);

    /// <summary>Makes a call, and repeats it if the user accepts the findings for which it was refused.</summary>
    /// <param name="accepted">The field of the request.</param>
    public async Task<T> CallAsync<T>(
        Session session, ParseResult parse, RepeatedField<string> accepted, Func<Task<T>> call, CancellationToken stop)
    {
        accepted.Add(Read(parse));
        while (true)
        {
            try
            {
                return await call();
            }
            catch (RpcException e) when (Asks(session, parse) && RiskTrailer.Read(e).Except(accepted).Any())
            {
                await AskAsync(session, e.Status.Detail, stop);
                accepted.Add(RiskTrailer.Read(e));
            }
        }
    }

    /// <summary>Weighs the findings that this program has made itself, as the servers weigh theirs.</summary>
    /// <exception cref="RefusedException">A finding lacks its consent.</exception>
    public async Task PassAsync(
        Session session, ParseResult parse, IEnumerable<ChangeFinding> findings, CancellationToken stop)
    {
        var accepted = Read(parse).ToHashSet();
        var byWeight = findings.Where(each => !accepted.Contains(each.Id) && !each.Kind.IsNamedIn(accepted))
            .ToLookup(each => each.Weight == FindingWeight.Note);
        session.Warn(byWeight[true].Select(each => each.Describe()));
        var lines = byWeight[false].Select(each => each.Describe($"add --accept {each.Id}"));
        if (string.Join('\n', lines.Select(Text.OneLine)) is not [_, ..] text)
            return;
        await (Asks(session, parse) ? AskAsync(session, text, stop) : throw new RefusedException(text));
    }

    private static async Task AskAsync(Session session, string findings, CancellationToken stop)
    {
        foreach (var finding in findings.Split('\n').Select(Text.OneLine))
            foreach (var line in MessageLayout.Lines("warning: ", finding, session.Streams.WidthOfMessages))
                session.Error.WriteLine(line);
        await ConfirmAsync(session, "Accept and go on?", stop);
    }

    /// <exception cref="RefusedException">The user has not agreed.</exception>
    public static async Task ConfirmAsync(Session session, string question, CancellationToken stop)
    {
        if (!await IsAgreedAsync(session, question, isUsual: false, stop))
            throw new RefusedException("nothing was changed");
    }

    /// <summary>Asks before a prune whose words do not tell that it reaches all nodes.</summary>
    public static Task ConfirmPruneAsync(Session session, bool isMeant, CancellationToken stop) =>
        isMeant || !session.IsLaptop ? Task.CompletedTask
            : ConfirmAsync(session, "This machine has no agent. Prune all nodes of the cluster?", stop);

    /// <param name="isUsual">True if Enter alone agrees. The end of the input never does.</param>
    public static async Task<bool> IsAgreedAsync(Session session, string question, bool isUsual, CancellationToken stop)
    {
        session.Error.Write($"{question} {(isUsual ? "[Y/n]" : "[y/N]")} ");
        var answer = (await Task.Run(session.Streams.Lines.ReadLine, stop).WaitAsync(stop))?.Trim();
        return answer is "y" or "Y" or "yes" || (isUsual && answer is "");
    }
}

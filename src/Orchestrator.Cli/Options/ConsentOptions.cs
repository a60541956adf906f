using System.CommandLine;
using Google.Protobuf.Collections;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Model.Checks;

namespace Orchestrator.Cli.Options;

/// <summary>Lets a person accept the risks of a change: by <c>--accept</c>, or at a prompt.</summary>
internal sealed class ConsentOptions
{
    public Option<string[]> Option { get; } =
        Flag.Many("--accept", "RISK", "go on despite the risk with this id, which a refusal has named");

    public IEnumerable<string> Read(ParseResult parse) => (parse.GetValue(Option) ?? []).SelectMany(RiskTrailer.Split);

    /// <summary>Makes a call, and repeats it if the user accepts the risks for which it was refused.</summary>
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
            catch (RpcException e) when (session.Streams.CanAsk && RiskTrailer.Read(e).Except(accepted).Any())
            {
                await AskAsync(session, e.Status.Detail, stop);
                accepted.Add(RiskTrailer.Read(e));
            }
        }
    }

    private static async Task AskAsync(Session session, string risks, CancellationToken stop)
    {
        foreach (var line in risks.Split('\n'))
            session.Error.WriteLine($"risk: {Text.OneLine(line)}");
        await ConfirmAsync(session, "Accept and go on?", stop);
    }

    /// <exception cref="RefusedException">The user has not agreed.</exception>
    public static async Task ConfirmAsync(Session session, string question, CancellationToken stop)
    {
        session.Error.Write($"{question} [y/N] ");
        var answer = await Task.Run(session.Streams.Lines.ReadLine, stop).WaitAsync(stop);
        if (answer?.Trim() is not ("y" or "Y" or "yes"))
            throw new RefusedException("nothing was changed");
    }
}

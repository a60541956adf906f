using System.CommandLine;
using Orchestrator.Cli.Backups;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Model;

namespace Orchestrator.Cli.Setup;

/// <summary>The options with which <c>orc cluster init</c> begins with a backup.</summary>
internal sealed class RestoreSourceOptions
{
    private readonly Option<string?> _place = Flag.Text(
        "--restore", "PLACE",
        "begin with the newest backup in this directory of the machine or at s3://BUCKET/PREFIX, or with one file");

    private readonly Option<bool> _drill = Flag.Switch("--drill", "with --restore: the real cluster still runs");
    private readonly Option<bool> _real = Flag.Switch("--no-drill", "with --restore: all machines are lost");
    private readonly PlaceOptions _reach = new PlaceOptions();

    public void AddTo(Command command)
    {
        foreach (var option in new Option[] { _place, _drill, _real })
            command.Add(option);
        _reach.AddTo(command);
    }

    /// <returns>Null if the cluster begins empty.</returns>
    public async Task<RestoreSource?> ReadAsync(Session session, ParseResult parse, CancellationToken cancellation)
    {
        var (isDrill, isReal) = (parse.GetValue(_drill), parse.GetValue(_real));
        if (parse.GetValue(_place) is not { } place)
            return isDrill || isReal || _reach.IsUsed(parse)
                ? throw Usage("the options for a backup need --restore PLACE") : null;
        if (!place.StartsWith('/') && !place.StartsWith("s3://", StringComparison.Ordinal))
            throw Usage($"--restore: got \"{place}\"; expected an absolute path on the machine, or s3://BUCKET/PREFIX");
        if (isDrill == isReal && (isDrill || !session.Streams.CanAsk))
            throw Usage("add either --drill, if the real cluster still runs, or --no-drill, if its machines are lost");
        isDrill = isDrill || (!isReal && await AskAsync(session, cancellation));
        return new RestoreSource(await _reach.ReadAsync(session, parse, place, cancellation)) { IsDrill = isDrill };
    }

    private static async Task<bool> AskAsync(Session session, CancellationToken cancellation)
    {
        session.Error.WriteLine("A drill runs beside the real cluster. It makes no backups, sends no alerts and runs "
            + "no schedules.");
        session.Error.Write("Is this a drill? [yes/no] ");
        var answer = await Task.Run(session.Streams.Lines.ReadLine, cancellation).WaitAsync(cancellation);
        return answer?.Trim().ToUpperInvariant() switch
        {
            "Y" or "YES" => true,
            "N" or "NO" => false,
            _ => throw new RefusedException("nothing was changed; answer yes or no"),
        };
    }

    private static RefusedException Usage(string message) => new RefusedException(message, ExitCode.Usage);
}

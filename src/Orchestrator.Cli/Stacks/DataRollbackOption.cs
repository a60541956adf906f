using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Model;
using Orchestrator.Model.Rehearsals;

namespace Orchestrator.Cli.Stacks;

/// <summary>The option --with-data of a rollback. It is the consent of a script, and a person is asked.</summary>
internal sealed class DataRollbackOption(ConsentOptions consent)
{
    public Option<bool> Option { get; } = Flag.Switch(
        "--with-data", "also return the volumes to the moment before the release; the trash keeps the newer files");

    public async Task ReadAsync(Session session, ParseResult parse, RevertStackRequest request, CancellationToken stop)
    {
        request.WithData = parse.GetValue(Option);
        if (!request.WithData || !consent.Asks(session, parse))
            return;
        var history = await session.Api.ListAppliesAsync(
            new ListAppliesRequest { Stack = request.Stack }, cancellationToken: stop);
        // Without a moment, the servers name the reason.
        if (SavedMoment.Choose(history.Applies, request.Number).Moment is not { } moment)
            return;
        session.Warn([moment.Describe(session.Time.GetUtcNow().ToUnixTimeMilliseconds())]);
        await ConsentOptions.ConfirmAsync(session, $"Stop stack {request.Stack}, and return it to that moment?", stop);
        request.Number = moment.Programs.Number;
    }
}

using System.Text.RegularExpressions;

namespace Orchestrator.Integration.DataSearch;

/// <summary>Plays a story of edits. The person runs the commands that a refusal names, and otherwise gives the edit
/// up. So no record may ever be lost.</summary>
internal sealed partial class EditRun(Lab lab, EditStory story, Action<string> trace) : IStoryRun
{
    private const int SettleSeconds = 90, AttemptsMost = 3;

    private readonly Client _orc = new Client(lab, trace);
    private readonly Machines _machines = new Machines(lab, trace);
    private readonly Journal _journal = new Journal(lab, trace);
    private readonly Judge _judge = new Judge();
    private Edition _edition = new Edition();

    public int StepNumber { get; private set; }

    public async Task RunAsync()
    {
        await _machines.CreateAsync();
        await _journal.CreateAsync(_machines.Workers);
        using var deliveries = new Deliveries(lab, _orc);
        // The agents have just been restarted, and an apply refuses a new path until all of them answer.
        await Client.WithinAsync(SettleSeconds, async () =>
            (await deliveries.SendAsync(_edition, Way.Laptop, isRepeated: false)).ExitCode == 0);
        await SettleAsync();
        foreach (var step in story.Steps)
        {
            trace($"== step {++StepNumber}: {step}");
            await PlayAsync(step, deliveries);
            await SettleAsync();
        }
    }

    private Task PlayAsync(EditStep step, Deliveries deliveries) => step.Edit switch
    {
        Edit.Undo => TryAsync(step, _ =>
            _orc.RunAsync("rollout", "undo", $"{_edition.Stack}/{_edition.ServiceOf(step.Data)}", "--wait")),
        Edit.RollBack => RollBackAsync(step, deliveries),
        Edit.Drain => DrainAsync(step),
        Edit.Prune => _orc.RunAsync("volume", "prune", "--cluster", "--force"),
        _ => EditAsync(step, deliveries),
    };

    private async Task EditAsync(EditStep step, Deliveries deliveries)
    {
        var (next, way) = (_edition.After(step, StepNumber), step.Way);
        if (step.Edit is Edit.RenameStack or Edit.RemoveAndApply)
        {
            way = way == Way.Commit ? Way.SecondDirectory : way;
            await deliveries.UnfollowAsync();
        }
        if (step.Edit == Edit.RemoveAndApply)
            await _orc.RunAsync("stack", "rm", _edition.Stack, "--wait");
        // From another directory, nothing tells the cluster that a new stack is the old one under another name.
        if (step.Edit == Edit.RenameStack && way != Way.Laptop)
            await _orc.RunAsync("stack", "rename", _edition.Stack, next.Stack);
        if (await TryAsync(step, isRepeated => deliveries.SendAsync(next, way, isRepeated)))
            _edition = next;
    }

    private async Task RollBackAsync(EditStep step, Deliveries deliveries)
    {
        if (!await TryAsync(step, _ => _orc.RunAsync("stack", "rollback", _edition.Stack)))
            return;
        await SettleAsync();
        await TryAsync(step, isRepeated => deliveries.SendAsync(_edition, Way.Laptop, isRepeated));
    }

    private async Task DrainAsync(EditStep step)
    {
        var worker = _journal.WriterOf(DataKind.Unnamed, 0) ?? _machines.Workers[0];
        if (await TryAsync(step, _ => _orc.DeclineAsync("node", "drain", worker)))
            await Client.WithinAsync(SettleSeconds, async () => (await _orc.ListAsync("ps", "--node", worker))
                .All(replica => Lab.State(replica!) != "RUNNING" || Lab.Text(replica!, "service")[0] == 'm'));
        await _orc.RunAsync("node", "activate", worker);
    }

    /// <returns>False if the change was refused, and no command was named.</returns>
    private async Task<bool> TryAsync(EditStep step, Func<bool, Task<CommandResult>> change)
    {
        for (var attempt = 0; attempt < AttemptsMost; attempt++)
        {
            var result = await change(attempt > 0);
            Enforce(_judge.Check(_journal.Take(), new Excuses()));
            var commands = Command().Matches(result.Output + result.Error).Select(match => match.Groups[1].Value);
            if (result.ExitCode != 0 && !commands.Any() && attempt > 0)
                throw Failure("the advice has not helped", result);
            if (result.ExitCode == 0 || !commands.Any())
                return result.ExitCode == 0;
            foreach (var command in commands.Distinct())
                if (await _orc.RunAsync(command.Split(' ')) is { ExitCode: not 0 } refused)
                    throw Failure($"the advice `orc {command}` does not work", refused);
            if (step.RestartsServer)
                await RestartServerAsync();
        }
        throw new FindingException("the change is still refused after its advice");
    }

    private async Task RestartServerAsync()
    {
        await _machines.PowerOffAsync(Machines.Server);
        await _machines.RepairAsync(Machines.Server);
        // Only a connected node can tell the size of a volume.
        await Client.WithinAsync(SettleSeconds, async () =>
            await _orc.ListAsync("volume", "ls", "--size") is [_, ..] all
            && all.All(volume => Lab.Text(volume!, "problem") == "") && await HasStandbyAsync());
    }

    private async Task SettleAsync()
    {
        var sinceMs = Journal.NowMs;
        var isSettled = await Client.WithinAsync(SettleSeconds, async () =>
        {
            Enforce(_judge.Check(_journal.Take(), new Excuses()));
            return EditStory.Kinds.All(data => _journal.WriterOf(data, sinceMs) is not null)
                && await HasStandbyAsync() && await _orc.ListAsync("ps") is { Count: 3 } replicas
                && replicas.All(replica => Lab.State(replica!) == "RUNNING");
        });
        Enforce(_judge.Check(_journal.Take(), new Excuses()));
        if (!isSettled)
            throw Failure("not all services write with their standby", await _orc.AskAsync("ps"));
    }

    private async Task<bool> HasStandbyAsync() => (await _orc.ListAsync("volume", "ls"))
        .Any(volume => volume!["usedBy"]?.AsArray().Count > 0 && volume["standby"]?["lagMs"] is not null);

    private static FindingException Failure(string problem, CommandResult result) =>
        new FindingException($"{problem}: {Client.Summary(result)}");

    private static void Enforce(string? brokenLaw)
    {
        if (brokenLaw is not null)
            throw new FindingException(brokenLaw);
    }

    [GeneratedRegex("first run `orc ([^`]+)`")]
    private static partial Regex Command();
}

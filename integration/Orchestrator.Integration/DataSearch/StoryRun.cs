namespace Orchestrator.Integration.DataSearch;

/// <summary>Plays a story of faults and commands.</summary>
internal sealed class StoryRun(Lab lab, Story story, Action<string> trace) : IStoryRun
{
    private const int CopySeconds = 150;
    private static readonly Step s_quiet = new([], Outage.Short, Saves: false, Dice: 0);

    private readonly World _world = new(lab, story, trace);
    private readonly Judge _judge = new();
    private readonly Dictionary<DataKind, Placement> _healthy = [];
    private long _copiedMs;

    public int StepNumber { get; private set; }

    public async Task RunAsync()
    {
        trace($"{story.Workers} workers with {string.Join(" and ", story.Kinds)}");
        await _world.Machines.CreateAsync();
        await _world.Journal.CreateAsync(_world.Machines.Workers);
        if (story.FilledWorker is { } worker)
            _world.Journal.Fill(worker, _world.Project.VolumeOf(DataKind.Directory));
        await PlayAsync(s_quiet, new Excuses());
        foreach (var step in story.Steps)
        {
            trace($"== step {++StepNumber}: {step}");
            if (step.Saves)
                await SaveAsync();
            await PlayAsync(step, new Excuses());
        }
    }

    private async Task SaveAsync()
    {
        await _world.Backups.SaveAsync();
        if (!story.Has(Act.OlderDisk))
            return;
        // An image pauses its agent, which is a failure if the disk is slow. The step also gives the standby a newer
        // copy, without which nobody could tell the image from the right disk.
        var excuses = new Excuses();
        excuses.Fail(null);
        await PlayAsync(s_quiet, excuses);
    }

    private async Task PlayAsync(Step step, Excuses excuses)
    {
        var person = new Operator(_world, step, excuses, _healthy, _copiedMs);
        try
        {
            await new Incidents(_world, step, excuses, person, _healthy).RunAsync();
            if (step.Outage == Outage.Decided)
                await person.DecideAsync();
            await person.RepairAsync();
            foreach (var data in story.Kinds)
                await person.RecoverAsync(data);
            Enforce(_judge.Check(_world.Journal.Take(), excuses));
            await AwaitCopyAsync(Journal.NowMs);
            foreach (var data in story.Kinds)
                await CheckFilesAsync(data, person, excuses);
        }
        catch (FindingException)
        {
            // A loss is often the cause of a later wait, and it matters more.
            Enforce(_judge.Check(_world.Journal.Take(), excuses));
            throw;
        }
    }

    private async Task AwaitCopyAsync(long ofMs)
    {
        var data = story.Kinds.Single(Project.HasStandby);
        if (!await Client.WithinAsync(CopySeconds, () => _world.HasCopyAsync(data, ofMs)))
            throw new FindingException(
                $"{data} gets no copy: {Client.Summary(await _world.Orc.AskAsync("volume", "ls"))}");
        _copiedMs = ofMs;
    }

    /// <summary>Reads the files through the running replica, because they could change without a new start.</summary>
    private async Task CheckFilesAsync(DataKind data, Operator person, Excuses excuses)
    {
        var isRead = await Client.WithinAsync(CopySeconds, async () =>
        {
            Enforce(_judge.Check(_world.Journal.Take(), excuses));
            var read = await _world.Orc.AskAsync(
                "exec", $"{Project.Stack}/{_world.Project.ServiceOf(data)}", "cat", "/journal/node", "/data/records");
            if (read.ExitCode != 0 || read.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries) is not
                [var node, .. var records] || await _world.PlacementAsync(data) is not { } placement)
            {
                await person.RecoverAsync(data);
                return false;
            }
            Enforce(_judge.CheckFiles(data, node, records, excuses));
            _healthy[data] = placement;
            return true;
        });
        Enforce(isRead ? null : $"{data} is written, but its records cannot be read, or it is not listed");
    }

    private static void Enforce(string? brokenLaw)
    {
        if (brokenLaw is not null)
            throw new FindingException(brokenLaw);
    }
}

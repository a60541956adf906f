using System.Globalization;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Jobs;
using Orchestrator.Model.Networks;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Validation;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Services;

/// <summary>Changes of the runs of jobs. Each run is a service of its own, with a name such as "backup@17". So it is
/// placed, restarted, shown and stopped like any service.</summary>
internal static class Runs
{
    /// <summary>The number of ended runs that a job keeps if its spec does not set this number.</summary>
    public const int KeptUsually = 3;

    /// <summary>Starts a run of a job. If the scheduled time has had its run, the operation is ignored, because an
    /// earlier leader may have started that run. A time in the future is also ignored, because only a wrong clock can
    /// cause it.</summary>
    public static Refusal? Start(Draft draft, StartRun start)
    {
        var job = draft.Service(start.ServiceId);
        if (start.ServiceId.Length > 0 && job is not { Removing: false, Run: null })
            return Refuse.NotFound($"service {start.ServiceId}: there is no such job");
        var isEarly = draft.Level >= FormatLevel.Second && start.ScheduledMs > draft.NowMs;
        if (start.ScheduledMs != 0 && (isEarly || job?.Cron?.NextMs != start.ScheduledMs))
            return null;
        // The leader may have decided on the run before the job got its current spec. Such a run is refused, because
        // the current spec may not allow runs to overlap.
        if (start.SpecRevision != 0 && job!.SpecRevision != start.SpecRevision)
            return Refuse.Conflict($"service {job.Id}: the run was decided for its spec of revision {start.SpecRevision}, which is {job.SpecRevision} by now");
        if ((job is null ? Prepare(draft, start) : CheckJob(job)) is { } refusal)
            return refusal;
        if (job is not null && start.Suffix.Length > 0 && MakeWay(draft, job) is { } overlap)
            return overlap;
        var number = start.Suffix.Length > 0 ? 0 : NextNumber(draft, job!);
        var run = Of(job, start, number > 0 ? number.ToString(CultureInfo.InvariantCulture) : start.Suffix);
        if (draft.Service(run.Id) is not null)
            return Refuse.Conflict($"run {run.Id}: another run already has this name");
        run.Spec = StackDemands.Raise(draft, run.Stack, run.Spec);
        run.CreatedMs = draft.NowMs;
        draft.Put(run);
        if (job is not null)
            Note(draft, job, run, number);
        return null;
    }

    public static Refusal? Stop(Draft draft, string id)
    {
        if (draft.Service(id) is not { Run: not null } run)
            return Unknown(id);
        if (run.Run.State != RunState.RunActive)
            return null;
        var next = run.Clone();
        next.Run.State = RunState.RunStopping;
        draft.Put(next);
        return null;
    }

    /// <summary>Stops the scheduled runs that wait for a retry, or with an image which their job has left. They would
    /// start beside another release, or keep all later runs from starting.</summary>
    public static void StopOutdated(Draft draft, Service job)
    {
        static (string, string) ImageOf(Service each) => (each.Spec.Container.Image, each.Spec.Container.ImageDigest);
        foreach (var run in draft.Level >= FormatLevel.Fifth ? job.Runs.Select(draft.Service).OfType<Service>() : [])
            if (run.Run.ScheduledMs != 0 && draft.ReplicasOf(run.Id).All.ToList() is var all
                && (WaitsToRetry(all) || (ImageOf(run) != ImageOf(job) && !all.Exists(each => each.IsPlaced()))))
                Stop(draft, run.Id);
    }

    public static Refusal? Finish(Draft draft, FinishRun finish)
    {
        if (draft.Service(finish.RunId) is not { Run: not null } run)
            return Unknown(finish.RunId);
        if (run.IsEndedRun() || !finish.State.IsOver() || draft.ReplicasOf(run.Id).All.Any(r => r.IsLive()))
            return Refuse.Conflict($"run {run.Id}: it is over already, or something of it still runs");
        var next = run.Clone();
        (next.Run.State, next.Run.Message, next.Run.ExitCode, next.Run.FinishedMs) = (finish.State, finish.Message, finish.ExitCode, draft.NowMs);
        draft.Put(next);
        if (draft.Service(run.Run.ServiceId) is { } job)
            Prune(draft, job);
        return null;
    }

    /// <summary>Removes an ended run at once, with the records of its replicas.</summary>
    public static void Remove(Draft draft, Service run)
    {
        foreach (var replica in draft.ReplicasOf(run.Id).All.ToList())
            draft.Remove(replica);
        draft.Remove(run);
        Forget(draft, run);
    }

    /// <summary>Removes the remaining references to a run whose record was removed. They are in its job's list of runs,
    /// and in the lists of users of its volumes.</summary>
    public static void Forget(Draft draft, Service run)
    {
        if (run.Run is null)
            return;
        VolumeChanges.ForgetRun(draft, run.Id);
        if (draft.Service(run.Run.ServiceId) is not { } job)
            return;
        var next = job.Clone();
        next.Runs.Remove(run.Id);
        draft.Put(next);
    }

    public static Refusal NotOfRun(Service run) => Refuse.Invalid($"service {run.Id}: it is a run, which stays as it began; stop it or start another one");

    // The leader decides this for scheduled runs. Two users can start runs at once, so only the log can order them.
    private static Refusal? MakeWay(Draft draft, Service job)
    {
        if (draft.Level < FormatLevel.Eighth
            || job.Spec.Job?.Cron is not { Overlap: Overlap.Forbid or Overlap.Replace } cron)
            return null;
        var active = job.Runs.Where(id => draft.Service(id) is { Removing: false } run && !run.IsEndedRun()).ToList();
        if (cron.Overlap == Overlap.Forbid && active is [var first, ..])
            return Refuse.Conflict(
                $"service {job.Id}: {first} has not ended, and the job has `overlap: forbid`; wait for its end, or "
                + "write `overlap: replace` or `overlap: allow`");
        active.ForEach(id => Stop(draft, id));
        return null;
    }

    private static Service Of(Service? job, StartRun start, string suffix)
    {
        var spec = (job?.Spec ?? start.Spec).Clone();
        var (stack, name) = (job?.Stack ?? start.Stack, $"{spec.Name}@{suffix}");
        Rename(spec, name);
        spec.Ports.Clear();
        spec.Update = spec.Rollback = null;
        if (spec.Job is { } settings)
            settings.Cron = null;
        if (spec.Mode == ServiceMode.Replicated)
            spec.Replicas = Math.Max(1, spec.Replicas);
        if (!spec.IsJob())
            (spec.Restart ??= new()).Condition = RestartCondition.OnFailure;
        // The run gets the revision of the job's current spec. The leader may have planned the run's replicas by an
        // earlier spec. They have its revision, so they are refused.
        return new()
        {
            Id = ServiceIds.Of(stack, name), Stack = stack, Name = name, Spec = spec,
            SpecRevision = job?.SpecRevision ?? 1, Version = 1, LastVersion = 1,
            Run = new Run
            {
                ServiceId = job?.Id ?? "", ScheduledMs = start.ScheduledMs, Remove = start.Remove,
                Attached = start.Attached,
            },
        };
    }

    // Returns the number of the next run. It skips numbers in use: if a job was removed and created again, its earlier
    // runs may still be stopping.
    private static int NextNumber(Draft draft, Service job)
    {
        var number = job.LastRun + 1;
        while (draft.Service(string.Create(CultureInfo.InvariantCulture, $"{job.Id}@{number}")) is not null)
            number++;
        return number;
    }

    private static void Note(Draft draft, Service job, Service run, int number)
    {
        var next = job.Clone();
        next.Runs.Add(run.Id);
        next.LastRun = Math.Max(next.LastRun, number);
        if (run.Run.ScheduledMs != 0)
            CronTimes.Pass(next, run.Run.ScheduledMs, "", draft.NowMs, draft.Level);
        draft.Put(next);
    }

    private static void Prune(Draft draft, Service job)
    {
        var keep = job.Spec.Job?.Cron is { Keep: > 0 } cron ? cron.Keep : KeptUsually;
        foreach (var old in job.Runs.Select(draft.Service).OfType<Service>().Where(r => r.IsEndedRun()).SkipLast(keep).ToList())
            Remove(draft, old);
    }

    private static Refusal? CheckJob(Service job) => job.Spec.IsJob()
        ? null
        : Refuse.Invalid($"service {job.Id}: it runs all the time and is no job; orc run --service {job.Id} COMMAND runs a command as it would");

    /// <summary>Prepares a run that belongs to no job: checks its spec, and creates its networks.</summary>
    private static Refusal? Prepare(Draft draft, StartRun start)
    {
        if (start.Spec is not { } spec || start.Suffix.Length == 0 || !Names.IsGood($"{spec.Name}-{start.Suffix}")
            || !PreviewNames.IsStack(start.Stack))
            return Refuse.Invalid("run: it needs a spec, a stack and a name");
        if (start.Project is { } project && TakeProject(draft, project) is { } lacking)
            return lacking;
        var stack = (start.Project?.Spec ?? draft.Stack(start.Stack)?.Spec)?.Clone()
            ?? new StackSpec { Name = start.Stack };
        foreach (var network in spec.Networks.Where(n => (draft.Stack(start.Stack) is null || n.NetworkId.Length > 0) && stack.Networks.All(s => s.Name != n.Network)))
            stack.Networks.Add(new NetworkSpec { Name = network.Network, Id = network.NetworkId, External = network.NetworkId.Length > 0 });
        var errors = new List<string>();
        new ServiceRules(stack, spec, errors).Check();
        if (errors.Count > 0)
            return Refuse.Invalid(string.Join("; ", errors));
        if (StackDemands.Check(draft, start.Stack, [spec], stack.Services) is { } conflict)
            return conflict;
        return spec.Networks.Select(n => draft.Network(NetworkNames.IdOf(start.Stack, n)) is null
            ? NetworkChanges.Put(draft, start.Stack, stack.Networks.First(s => s.Name == n.Network))
            : null).FirstOrDefault(r => r is not null);
    }

    private static Refusal? TakeProject(Draft draft, PutStack project)
    {
        PathFindings.Put(draft, project);
        return SecretChanges.PutOf(draft, project);
    }

    // The affinity rules of a job may name the job itself, for example to keep its replicas apart. In the spec of a run
    // they must name the run instead.
    private static void Rename(ServiceSpec spec, string name)
    {
        foreach (var names in new[] { spec.Affinity, spec.AntiAffinity })
            if (names.IndexOf(spec.Name) is >= 0 and var at)
                names[at] = name;
        spec.Name = name;
    }

    private static Refusal Unknown(string id) => Refuse.NotFound($"run {id}: there is no such run");

    private static bool WaitsToRetry(List<Replica> all) => all.FindAll(replica => replica.IsLive()) is [_, ..] live
        && live.TrueForAll(replica => !replica.IsPlaced() && replica.FailuresInRow > 0);
}

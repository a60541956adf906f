using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.Backups;

/// <summary>Finds out whether the other servers reach a destination. Each one may become the leader, and a directory
/// of the same name on its own disk would scatter the backups.</summary>
internal sealed class PlaceTrials(Identity identity)
{
    private const int MaxPlaces = 8;
    private const string ProbeStart = ".orchestrator-probe-";

    /// <returns>A warning for each server that does not answer.</returns>
    /// <exception cref="RpcException">A server does not reach the destination.</exception>
    public async Task<List<string>> CheckAsync(
        Cluster cluster, BackupPlan plan, BackupSecrets secrets, CancellationToken cancellation)
    {
        if (cluster.Servers.Where(server => server.Id != identity.Current.Id).ToList() is not [_, ..] others)
            return [];
        var trial = TrialOf(plan, secrets, ProbeStart + Guid.NewGuid().ToString("N"));
        await UseProbeAsync(trial, (place, stop) => place.PutAsync(trial.Name, new byte[1], stop), cancellation);
        var answers = await Task.WhenAll(others.Select(server => AskAsync(server, trial)));
        await UseProbeAsync(trial, (place, stop) => place.DeleteAsync(trial.Name, stop), CancellationToken.None);
        if (others.Zip(answers).FirstOrDefault(each => each.Second is [_, ..]) is (var refusing, [var problem, ..]))
            throw Refusals.Precondition(
                $"the backups were not scheduled, because they would fail on server {refusing.Hostname}: {problem}");
        return
        [
            .. others.Where((_, index) => answers[index] is null).Select(server =>
                $"server {server.Hostname} does not answer; `orc doctor` tells later whether it reaches {plan.Place}"),
        ];
    }

    /// <summary>Returns a trial for each destination of the state's schedules.</summary>
    public static IEnumerable<PlaceTrial> Of(ClusterState state, DataKey? key)
    {
        var ofVolumes = state.Cluster!.VolumeSchedules.Where(each => !each.OfCluster);
        var all = ofVolumes.Select(each => (each.Record, Schedule: (VolumeSchedule?)each))
            .Prepend((Record: state.Cluster.Backups ?? new BackupRecord(), Schedule: null));
        return from each in all.Where(each => key is not null && each.Record is { Plan: not null, Done.Name: not "" })
                   .DistinctBy(each => each.Record.Plan.Place).Take(MaxPlaces)
               let secrets = TryOpen(state, each.Schedule, key)
               where secrets is not null && !state.Cluster.IsDrill
               select TrialOf(each.Record.Plan, secrets, each.Record.Done.Name);
    }

    /// <summary>Runs the trials on this server, and returns their problems.</summary>
    public static async Task<IEnumerable<string>> RunAsync(
        IEnumerable<PlaceTrial> trials, CancellationToken cancellation) =>
        (await Task.WhenAll(trials.Take(MaxPlaces).Select(trial => TryAsync(trial, cancellation)))).OfType<string>();

    private static PlaceTrial TrialOf(BackupPlan plan, BackupSecrets secrets, string name) =>
        Path.IsPathRooted(plan.Place) ? new PlaceTrial { Plan = plan, Name = name } : new PlaceTrial
        {
            Plan = plan, AccessKey = secrets.AccessKey, SecretKey = secrets.SecretKey,
            SessionToken = secrets.SessionToken,
        };

    // The backups report unreadable secrets themselves.
    private static BackupSecrets? TryOpen(ClusterState state, VolumeSchedule? schedule, DataKey? key)
    {
        try
        {
            return schedule is null ? BackupSecrets.Of(state, key) : BackupSecrets.Of(schedule, key);
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    private static Task<bool> UseProbeAsync(
        PlaceTrial trial, Func<IBackupPlace, CancellationToken, Task> use, CancellationToken cancellation) =>
        trial.Name.Length == 0 ? Task.FromResult(false) : PlaceCalls.RunAsync(
            $"the backups were not scheduled: {trial.Plan.Place}",
            async stop =>
            {
                using var place = new DirectoryPlace(trial.Plan.Place);
                await use(place, stop);
                return true;
            },
            cancellation, PlaceCalls.FirstAnswer);

    private static async Task<string?> TryAsync(PlaceTrial trial, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            return await PlaceCalls.RunAsync(
                trial.Plan.Place, token => LookAsync(trial, token), stop.Token, NodeTimeouts.Examination.Work);
        }
        catch (RpcException e)
        {
            // The client of a bucket would otherwise repeat its request for minutes.
            await stop.CancelAsync();
            return e.Status.Detail;
        }
    }

    // NFS caches the list of a directory for up to a minute, but looks a new name up at once.
    private static async Task<string?> LookAsync(PlaceTrial trial, CancellationToken cancellation)
    {
        var secrets = new BackupSecrets("", trial.AccessKey, trial.SecretKey) { SessionToken = trial.SessionToken };
        using var place = BackupPlaces.Open(trial.Plan, secrets);
        if (trial.Name.Length == 0)
        {
            await place.ListAsync(ProbeStart, cancellation);
            return null;
        }
        PlaceCheck.RefuseReadOnly(trial.Plan.Place);
        return File.Exists(Path.Combine(trial.Plan.Place, trial.Name)) ? null
            : $"its {trial.Plan.Place} lacks the leader's files; mount the same file server there, or use a bucket";
    }

    private async Task<IReadOnlyList<string>?> AskAsync(ServerMember server, PlaceTrial trial)
    {
        try
        {
            using var channel = new ServerChannel([server.ApiAddress], identity) { Patience = TimeSpan.Zero };
            var facts = await new Model.Membership.MembershipClient(channel).ExamineServerAsync(
                new ExamineServerRequest { Places = { trial } },
                deadline: DateTime.UtcNow + NodeTimeouts.Examination.Wait);
            return facts.PlaceProblems;
        }
        catch (RpcException)
        {
            return null;
        }
    }
}

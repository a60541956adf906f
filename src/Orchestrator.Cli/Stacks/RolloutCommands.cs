using System.CommandLine;
using System.Globalization;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Operating;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Terminal;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Stacks;

/// <summary>Implements `orc rollout`, which shows and controls the rollouts of a service.</summary>
internal static class RolloutCommands
{
    private const int ShortDigest = 12;

    public static Command Create(Shell shell) => new("rollout", "Show and control the rollouts of a service")
    {
        Status(shell),
        History(shell),
        Steering(
            shell, "pause", "Pause a rollout: replace no further replicas until it is resumed",
            RolloutVerb.RolloutPause),
        Steering(shell, "resume", "Resume a paused rollout", RolloutVerb.RolloutResume),
        Steering(
            shell, "promote", "Accept the canaries or the new version, and continue the rollout",
            RolloutVerb.RolloutPromote),
        Abort(shell),
        Undo(shell),
        Steering(
            shell, "restart", "Restart all replicas of a service, one after the other", RolloutVerb.RolloutRestart),
    };

    public static Option<bool> OpenRoutes() =>
        Flag.Switch("--open-routes", "also take back the protections that routes and ports have got since");

    private static Argument<string> Service() => new("SERVICE") { Description = ServiceCommands.Names };

    private static Command Steering(Shell shell, string name, string description, RolloutVerb verb)
    {
        var (service, waiting) = (Service(), new WaitOptions(waitsByDefault: false));
        var command = new Command(name, description) { service };
        waiting.AddTo(command);
        return shell.On(command, (session, parse, cancellation) => SteerAsync(
            session, parse, (waiting, new ConsentOptions()),
            new SteerRolloutRequest { Service = parse.GetRequiredValue(service), Verb = verb }, cancellation));
    }

    private static Command Abort(Shell shell)
    {
        var (service, waiting) = (Service(), new WaitOptions(waitsByDefault: false));
        var (consent, opens) = (new ConsentOptions(), OpenRoutes());
        var command = new Command("abort", "Cancel a rollout and return to the last good version") { service, opens };
        consent.AddTo(command);
        waiting.AddTo(command);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var found = (await ServiceCommands.FindAsync(session, parse.GetRequiredValue(service), cancellation)).Service;
            var request = new SteerRolloutRequest
            {
                Service = found.Id, Verb = RolloutVerb.RolloutUndo, OpensRoutes = parse.GetValue(opens),
            };
            // A script that aborts after a failed apply finds that the automatic rollback has done its work.
            return found.IsUnderWay() || found.FindRolledBackVersion() is not null
                ? await SteerAsync(session, parse, (waiting, consent), request, cancellation)
                : throw new RefusedException(
                    $"service {found.Id} has no rollout that could be cancelled; to return to an earlier version, use "
                    + "`orc rollback`");
        });
    }

    private static Command Undo(Shell shell)
    {
        var (service, waiting) = (Service(), new WaitOptions(waitsByDefault: false) { ListsAddresses = true });
        var to = new Option<int>("--to")
        {
            Description = "version from `orc rollout history` [the last good one]",
            HelpName = "VERSION",
        };
        var (consent, opens) = (new ConsentOptions(), OpenRoutes());
        var command = new Command("undo", "Roll back to an earlier version") { service, to, opens };
        consent.AddTo(command);
        waiting.AddTo(command);
        SteerRolloutRequest RequestOf(ParseResult parse) => new SteerRolloutRequest
        {
            Service = parse.GetRequiredValue(service), Verb = RolloutVerb.RolloutUndo, ToVersion = parse.GetValue(to),
            OpensRoutes = parse.GetValue(opens),
        };
        return shell.On(command, (session, parse, cancellation) =>
            SteerAsync(session, parse, (waiting, consent), RequestOf(parse), cancellation));
    }

    private static async Task<int> SteerAsync(
        Session session, ParseResult parse, (WaitOptions, ConsentOptions) options, SteerRolloutRequest request,
        CancellationToken cancellation)
    {
        var (waiting, consent) = options;
        var found = (await ServiceCommands.FindAsync(session, request.Service, cancellation)).Service;
        request.Service = found.Id;
        var revision = await SteerAsync(session, parse, consent, request, cancellation);
        return await waiting.WaitAsync(session, parse, found.Stack, new AppliedChange(revision), cancellation);
    }

    /// <param name="request">It names the service by its id.</param>
    /// <returns>The revision of the change.</returns>
    public static async Task<ulong> SteerAsync(
        Session session, ParseResult parse, ConsentOptions consent, SteerRolloutRequest request,
        CancellationToken cancellation)
    {
        request.RequestId = Session.NewRequestId();
        var answer = await consent.CallAsync(
            session, parse, request.Accept,
            () => session.Api.SteerRolloutAsync(request, cancellationToken: cancellation).ResponseAsync, cancellation);
        session.Warn(answer.Warnings);
        session.Error.WriteLine($"{request.Service}: {Sentence(answer.Service)}");
        return answer.Revision;
    }

    private static Command Status(Shell shell)
    {
        var service = Service();
        return shell.On(
            new Command("status", "Show the progress of the newest rollout, and why it stopped") { service },
            async (session, parse, cancellation) =>
        {
            var status = await ServiceCommands.FindAsync(session, parse.GetRequiredValue(service), cancellation);
            var exitCode = status.Service.Rollout?.State == RolloutState.RolloutPaused ? ExitCode.Failed : ExitCode.Done;
            if (session.Json)
            {
                session.Out.Write(JsonOutput.Text(JsonOutput.Of(status)));
                return exitCode;
            }
            var request = new ListReplicasRequest { Stack = status.Service.Stack, Service = status.Service.Name, All = true };
            var replicas = (await session.Api.ListReplicasAsync(request, cancellationToken: cancellation)).Replicas;
            await ShowAsync(session, status, replicas, cancellation);
            return exitCode;
        });
    }

    private static async Task ShowAsync(Session session, ServiceStatus status, IReadOnlyList<Replica> replicas, CancellationToken cancellation)
    {
        var service = status.Service;
        session.Out.WriteLine($"{service.Id}: {Sentence(service)}");
        session.Out.WriteLine(string.Create(CultureInfo.InvariantCulture, $"replicas: {status.Running} of {status.Asked} run version {service.Version}"));
        session.Out.WriteLine();
        var hostnames = await NodeCommands.HostnamesAsync(session, cancellation);
        var culprit = Culprit(service, replicas);
        var shown = replicas.Where(r => r.IsLive()).Concat(culprit is null ? [] : [culprit]).OrderBy(r => r.Slot).ThenBy(r => r.CreatedRevision).ToList();
        session.Out.Write(Table(service, shown, hostnames).Render(session.Streams.Width()));
        if (culprit is not null)
            await LastLines.ShowAsync(session, session.Out, culprit, cancellation);
    }

    /// <summary>Returns a failed replica that explains why the last rollout failed. It is a replica of the version that
    /// was rolled back, or whose rollout is paused. Returns null if there is none.</summary>
    private static Replica? Culprit(Service service, IEnumerable<Replica> replicas)
    {
        var rolledBack = service.History.FirstOrDefault(v => service.IsRollback() && v.Version == service.Rollout.RolledBack);
        if (rolledBack is null && service.Rollout?.State != RolloutState.RolloutPaused)
            return null;
        var revision = rolledBack?.SpecRevision ?? service.SpecRevision;
        return replicas.Where(r => r.SpecRevision == revision && r.State() is ReplicaState.Failed or ReplicaState.Rejected).MaxBy(r => r.CreatedRevision);
    }

    private static Table Table(Service service, IEnumerable<Replica> replicas, IReadOnlyDictionary<string, string> hostnames)
    {
        var versions = service.History.ToDictionary(v => v.SpecRevision, v => v.Version);
        versions[service.SpecRevision] = service.Version;
        var table = new Table("REPLICA", "VERSION", "NODE", "STATE", "WHY");
        foreach (var replica in replicas)
            table.Add(
                Text.Name(replica), versions.TryGetValue(replica.SpecRevision, out var version) ? Number(version) : "", hostnames.GetValueOrDefault(replica.NodeId, replica.NodeId),
                Text.State(replica) + Leaving(service, replica), Text.Reason(replica));
        return table;
    }

    private static string Leaving(Service service, Replica replica) => replica switch
    {
        _ when !replica.IsLive() => "",
        { Desired: DesiredState.DesiredShutdown } => ", stopping",
        _ => service.HasNoTraffic(replica.SpecRevision) ? ", no traffic" : "",
    };

    private static Command History(Shell shell)
    {
        var service = Service();
        return shell.On(
            new Command("history", "List the stored versions of a service's spec") { service },
            async (session, parse, cancellation) =>
        {
            var found = (await ServiceCommands.FindAsync(session, parse.GetRequiredValue(service), cancellation)).Service;
            return session.Show(() => JsonOutput.List(found.History.OrderBy(v => v.Version), JsonOutput.Of), () => Versions(found));
        });
    }

    private static Table Versions(Service service)
    {
        var table = new Table("VERSION", "STATE", "IMAGE", "DIGEST", "REPLACED", "WHY");
        var rows = service.History.Select(v => (v.Version, Cells: new[]
            {
                StateOf(v), Text.Image(v.Spec?.Container), DigestOf(v.Spec), Text.Age(v.ReplacedMs), v.Message,
            }))
            .Append((service.Version,
                ["current", Text.Image(service.Spec?.Container), DigestOf(service.Spec), "", Why(service)]));
        foreach (var (version, cells) in rows.OrderBy(r => r.Item1))
            table.Add([Number(version), .. cells]);
        return table;
    }

    private static string DigestOf(ServiceSpec? spec) =>
        string.Concat((spec?.Container?.ImageDigest ?? "").Split(':')[^1].Take(ShortDigest));

    private static string StateOf(ServiceVersion version) => Model.Versions.FateOf(version) switch
    {
        VersionFate.Failed => "failed",
        VersionFate.Good => "good",
        _ => version.WasUndone() ? "undone" : "never complete",
    };

    /// <summary>Returns text such as "version 3 is being rolled out" or "version 2 is complete: version 3 was rolled
    /// back: web.1 failed: exit code 1".</summary>
    private static string Sentence(Service service)
    {
        var rollout = service.Rollout ?? new Rollout { State = RolloutState.RolloutComplete };
        var state = rollout switch
        {
            { State: RolloutState.RolloutComplete } => "is complete",
            { Held: true } => "is being rolled out, paused by hand",
            { State: RolloutState.RolloutPaused } => "is being rolled out, paused",
            { State: RolloutState.RolloutCanary } => "waits to be promoted",
            _ => "is being rolled out",
        };
        var why = Why(service);
        return $"version {Number(service.Version)} {state}{(why.Length > 0 ? "; " + Text.OneLine(why) : "")}";
    }

    private static string Why(Service service)
    {
        var message = service.Rollout?.Message ?? "";
        if (!service.IsRollback())
            return message;
        var colon = message.Length > 0 ? ": " : "";
        return $"rolled back from version {Number(service.Rollout!.RolledBack)}{colon}{message}";
    }

    private static string Number(int number) => number.ToString(CultureInfo.InvariantCulture);
}

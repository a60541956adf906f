using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.Operating;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Stacks;

internal static class ServiceCommands
{
    public const string Names = "STACK/SERVICE; the name alone is enough if only one stack has it";

    public static Command Create(Shell shell) =>
        new Command("service", "List, inspect, scale, wake and remove services; run jobs")
        {
            List(shell, "ls"), Inspect(shell), Scale(shell), Wake(shell), Run(shell), Remove(shell),
            PsCommand.CreateFor(shell, "SERVICE"), LogsCommand.CreateAsSwarm(shell),
        };

    public static Command List(Shell shell, string verb)
    {
        var stack = new Argument<string?>("STACK")
        {
            Description = "show only this stack",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command(verb, "List services") { stack };
        command.Hidden = verb != "ls";
        return shell.OnList(command, async (session, parse, cancellation) =>
        {
            var request = new ListServicesRequest { Stack = parse.GetValue(stack) ?? "" };
            var services = (await session.Api.ListServicesAsync(request, cancellationToken: cancellation)).Services
                .OrderBy(s => s.Service.Stack, StringComparer.Ordinal).ThenBy(s => s.Service.Name, StringComparer.Ordinal).ToList();
            foreach (var status in services)
                foreach (var trouble in status.Troubles.Concat(Describe(status.EgressRefusals)))
                    session.Error.WriteLine($"{status.Service.Id}: {Text.OneLine(trouble)}");
            return session.Show(() => JsonOutput.List(services, Json), () => Table(services));
        });
    }

    private static string[] Describe(EgressRefusals? refused) => refused is null ? [] :
    [
        $"refused egress: packets {refused.Packets}, DNS questions {refused.Questions}"
            + (refused.Targets.Count > 0 ? $"; lately {string.Join(", ", refused.Targets)}" : ""),
    ];

    private static Command Inspect(Shell shell)
    {
        var name = new Argument<string>("SERVICE") { Description = Names };
        return shell.On(new Command("inspect", "Show everything about a service, as JSON") { name }, async (session, parse, cancellation) =>
        {
            var status = await FindAsync(session, parse.GetRequiredValue(name), cancellation);
            session.Out.Write(JsonOutput.Text(await InspectAsync(session, status, cancellation)));
            return ExitCode.Done;
        });
    }

    /// <summary>Returns the JSON of a service with all its replicas.</summary>
    public static async Task<JsonObject> InspectAsync(
        Session session, ServiceStatus status, CancellationToken cancellation)
    {
        var request = new ListReplicasRequest
        {
            Stack = status.Service.Stack, Service = status.Service.Name, All = true,
        };
        var replicas = (await session.Api.ListReplicasAsync(request, cancellationToken: cancellation)).Replicas;
        var hostnames = await NodeCommands.HostnamesAsync(session, cancellation);
        var json = Json(status);
        json["replicas"] = JsonOutput.List(
            replicas.OrderBy(r => r.Slot).ThenByDescending(r => r.CreatedMs), r => PsCommand.Json(r, hostnames));
        return json;
    }

    private static Command Scale(Shell shell)
    {
        var name = new Argument<string>("SERVICE") { Description = Names };
        var replicas = new Argument<int?>("REPLICAS")
        {
            Description = "number of replicas; or write SERVICE=REPLICAS", Arity = ArgumentArity.ZeroOrOne,
        };
        replicas.Validators.Add(result =>
        {
            if (result.Tokens.Count == 1 && int.TryParse(result.Tokens[0].Value, out var count) && count < 0)
                result.AddError($"got {count} replicas; expected 0 or more");
        });
        var waiting = new WaitOptions(waitsByDefault: false);
        var command = new Command("scale", "Change the number of replicas of a service") { name, replicas };
        var consent = new ConsentOptions();
        consent.AddTo(command);
        waiting.AddTo(command);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var word = parse.GetRequiredValue(name);
            var (service, count) = parse.GetValue(replicas) is { } given ? (word, given) : ReadScale(word);
            var status = await FindAsync(session, service, cancellation);
            var revision = await ScaleAsync(session, parse, consent, status, count, cancellation);
            return await waiting.WaitAsync(
                session, parse, status.Service.Stack, new AppliedChange(revision), cancellation);
        });
    }

    public static (string Name, int Count) ReadScale(string word) =>
        word.Split('=') is [{ Length: > 0 } name, var text]
        && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? (name, count)
            : throw new RefusedException($"got \"{word}\"; expected SERVICE=REPLICAS, such as web=3", ExitCode.Usage);

    /// <returns>The revision of the change.</returns>
    public static async Task<ulong> ScaleAsync(
        Session session, ParseResult parse, ConsentOptions consent, ServiceStatus status, int count,
        CancellationToken cancellation)
    {
        var service = status.Service;
        var request = new ScaleServiceRequest { Service = service.Id, Replicas = count };
        request.RequestId = Session.NewRequestId();
        Task<ScaleServiceResponse> CallAsync() =>
            session.Api.ScaleServiceAsync(request, cancellationToken: cancellation).ResponseAsync;
        var answer = await consent.CallAsync(session, parse, request.Accept, CallAsync, cancellation);
        session.Warn(answer.Warnings);
        var before = service.Spec?.IsScheduled() == true || service.IsAsleep() ? service.Spec!.Replicas : status.Asked;
        session.Error.WriteLine($"{service.Stack}/{service.Name}: {before} -> {count} replicas");
        return answer.Revision;
    }

    private static Command Wake(Shell shell)
    {
        var name = new Argument<string>("SERVICE") { Description = Names };
        var waiting = new WaitOptions(waitsByDefault: true);
        var command = new Command("wake", "Wake a sleeping service and the services that it needs (beta)") { name };
        waiting.AddTo(command);
        return shell.On(command, async (session, parse, stop) =>
        {
            var request = new WakeServiceRequest
            {
                Service = parse.GetRequiredValue(name), RequestId = Session.NewRequestId(),
            };
            var answer = await session.Api.WakeServiceAsync(request, cancellationToken: stop);
            session.Say(answer, $"service {answer.Stack}/{answer.Name} is being woken");
            return await waiting.WaitAsync(session, parse, answer.Stack, new AppliedChange(answer.Revision), stop);
        });
    }

    private static Command Run(Shell shell)
    {
        var name = new Argument<string>("SERVICE") { Description = Names };
        var detach = new Option<bool>("--detach", "-d")
        {
            Description = "print the name of the run and return at once",
        };
        return shell.On(
            new Command("run", "Run a job now, regardless of its schedule, and return its exit code") { name, detach },
            (session, parse, cancellation) =>
            ClusterRun.StartAsync(session, new StartRunRequest { Service = parse.GetRequiredValue(name), RequestId = Session.NewRequestId() }, parse.GetValue(detach), cancellation));
    }

    private static Command Remove(Shell shell)
    {
        var names = new Argument<string[]>("SERVICE") { Description = Names, Arity = ArgumentArity.OneOrMore };
        var command = new Command("rm", "Remove services from their stacks") { names };
        var list = DryRunOption.ForEach(names, async (dryRun, _, name) =>
        {
            var request = new RemoveServiceRequest
            {
                Service = await FindRemovedAsync(dryRun.Session, name, dryRun.Stop),
            };
            await dryRun.RemoveAsync("service", request.Service, api => api.RemoveServiceAsync, request);
        });
        return shell.OnDestructive(command, list, async (session, parse, cancellation) =>
        {
            foreach (var name in parse.GetRequiredValue(names))
            {
                var id = await FindRemovedAsync(session, name, cancellation);
                var request = new RemoveServiceRequest { Service = id, RequestId = Session.NewRequestId() };
                await session.Api.RemoveServiceAsync(request, cancellationToken: cancellation);
                session.Out.WriteLine($"service {id} is being removed");
            }
            return ExitCode.Done;
        });
    }

    private static async Task<string> FindRemovedAsync(Session session, string name, CancellationToken cancellation) =>
        await IsUnclaimedAsync(session, name, cancellation) ? name
            : (await FindAsync(session, name, cancellation)).Service.Id;

    // Returns whether replicas of the service run, although the cluster does not know the service, because it was
    // restored from an older backup.
    private static async Task<bool> IsUnclaimedAsync(Session session, string name, CancellationToken cancellation) =>
        (await session.Api.ListReplicasAsync(new ListReplicasRequest(), cancellationToken: cancellation)).Replicas
            .Any(r => r.ServiceId == name && r.Reason == ReplicaReason.Unclaimed);

    public static async Task<ServiceStatus> FindAsync(Session session, string name, CancellationToken cancellation)
    {
        var services = (await session.Api.ListServicesAsync(new ListServicesRequest(), cancellationToken: cancellation)).Services;
        var found = services.Where(s => s.Service.Id == name || $"{s.Service.Stack}/{s.Service.Name}" == name).ToList();
        if (found.Count == 0)
            found = [.. services.Where(s => s.Service.Name == name || $"{s.Service.Stack}_{s.Service.Name}" == name)];
        return found.Count switch
        {
            1 => found[0],
            0 => throw new RefusedException($"there is no service \"{name}\"; `orc service ls` lists them"),
            _ => throw new RefusedException($"\"{name}\" is in several stacks; write one of {string.Join(", ", found.Select(s => $"{s.Service.Stack}/{s.Service.Name}"))}"),
        };
    }

    // Returns the service as JSON. The server's answer has the service and the counts of its replicas in separate
    // objects. Scripts get all fields in one object.
    private static JsonObject Json(ServiceStatus status)
    {
        var service = JsonOutput.Of(status.Service);
        var json = new JsonObject
        {
            ["id"] = status.Service.Id,
            ["stack"] = status.Service.Stack,
            ["name"] = status.Service.Name,
            ["running"] = status.Running,
            ["asked"] = status.Asked,
            ["completed"] = status.Completed,
            ["failed"] = status.Failed,
            ["image"] = status.Service.Spec?.Container?.Image,
        };
        if (status.EgressRefusals is { } refused)
            json["egressRefusals"] = JsonOutput.Of(refused);
        foreach (var (key, value) in service.Where(p => !json.ContainsKey(p.Key)).ToList())
            json[key] = value?.DeepClone();
        return json;
    }

    /// <summary>Returns the autoscaling of the service as text, such as " (auto 2-10, cpu 64%)".</summary>
    private static string Auto(ServiceStatus status) => status.Service.Spec?.Autoscale is not { } scale ? "" : string.Create(CultureInfo.InvariantCulture, $" (auto {scale.Min}-{scale.Max}")
        + (status.HasCpuPercent && scale.CpuPercent > 0 ? string.Create(CultureInfo.InvariantCulture, $", cpu {status.CpuPercent}%") : "")
        + (status.HasMemoryPercent && scale.MemoryPercent > 0 ? string.Create(CultureInfo.InvariantCulture, $", memory {status.MemoryPercent}%") : "")
        + (status.HasRequestsPerSecond && scale.RequestsPerSecond > 0 ? string.Create(CultureInfo.InvariantCulture, $", {status.RequestsPerSecond:0.#} rps") : "") + ")";

    // Creates the table of services. Each run of a job is a service, too. Runs of a scheduled job are left out, because
    // the job's own line describes them. Runs of `orc run --cluster` are listed until they are removed.
    private static RowFacts FactsOf(ServiceStatus status, string[] cells)
    {
        var service = status.Service;
        var fields = new JsonObject
        {
            ["ID"] = service.Id, ["Name"] = $"{service.Stack}_{service.Name}", ["Replicas"] = cells[2],
            ["Mode"] = service.Spec?.Mode == ServiceMode.Global ? "global" : "replicated",
            ["Image"] = cells[3], ["Ports"] = cells[4],
        };
        var labels = service.Spec?.Labels.AsEnumerable() ?? [];
        return RowFacts.Of(fields, labels.Append(KeyValuePair.Create("com.docker.stack.namespace", service.Stack)));
    }

    private static Table Table(IReadOnlyList<ServiceStatus> services)
    {
        var all = services.Select(s => s.Service).ToList();
        var hasJobs = all.Exists(s => s.Spec?.IsScheduled() == true);
        var table = hasJobs ? new Table("STACK", "SERVICE", "RUNNING", "IMAGE", "PORTS", "RUNS") : new Table("STACK", "SERVICE", "RUNNING", "IMAGE", "PORTS");
        foreach (var status in services.Where(s => s.Service.Run is not { ServiceId.Length: > 0 }))
        {
            string[] cells =
            [
                status.Service.Stack, status.Service.Name, Running(status, all),
                Text.Image(status.Service.Spec?.Container), status.Service.Spec is { } spec ? Text.Ports(spec) : "",
            ];
            table.Add(hasJobs ? [.. cells, status.Service.Spec?.IsScheduled() == true ? JobWords.Of(status.Service, all) : ""] : cells);
            table.Describe(() => FactsOf(status, cells));
        }
        return table;
    }

    /// <summary>Returns the number of running and wanted replicas as text, such as "2/3". For a job, the text is "1/3,
    /// 2 completed" or "0/3, 2 completed, 1 failed", and at the end "3/3 completed".</summary>
    private static string Count(ServiceStatus status)
    {
        if (status.Completed > 0 && status.Completed >= status.Asked)
            return string.Create(CultureInfo.InvariantCulture, $"{status.Asked}/{status.Asked} completed");
        var completed = status.Completed > 0 ? string.Create(CultureInfo.InvariantCulture, $", {status.Completed} completed") : "";
        var failed = status.Failed > 0 ? string.Create(CultureInfo.InvariantCulture, $", {status.Failed} failed") : "";
        return string.Create(CultureInfo.InvariantCulture, $"{status.Running}/{status.Asked}{completed}{failed}");
    }

    private static string DescribeStop(Service service) => service switch
    {
        { Stopped: true } => " (stopped)",
        { Sleep.Phase: SleepPhase.Asleep } => " (sleeping)",
        { Sleep.Phase: SleepPhase.Waking } => " (waking)",
        { Sleep.Phase: SleepPhase.Failed } => " (cannot wake)",
        _ => "",
    };

    private static string Running(ServiceStatus status, List<Service> all)
    {
        if (status.Service.IsEndedRun())
            return JobWords.Outcome(status.Service.Run);
        var removing = status.Service.Removing ? " (removing)" : DescribeStop(status.Service);
        return status.Service.Spec?.IsScheduled() == true
            ? string.Create(CultureInfo.InvariantCulture, $"{all.Count(s => status.Service.Runs.Contains(s.Id) && !s.IsEndedRun())} runs{removing}")
            : string.Create(CultureInfo.InvariantCulture, $"{Count(status)}{Auto(status)}{removing}");
    }
}

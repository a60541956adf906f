using System.CommandLine;
using Google.Protobuf.Collections;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Stacks;

/// <summary>The commands of <c>orc stack</c> for permits and quotas.</summary>
internal static class PolicyCommands
{
    public static Command List(Shell shell) => shell.On(
        new("policies", "List permissions, quotas and isolation policies"), async (session, _, stop) =>
            Show(session, (await session.Api.ListPoliciesAsync(new(), cancellationToken: stop)).Policies));

    public static Command Allow(Shell shell) =>
        ChangePermits(shell, new("allow", "Let the deployers of a stack reach beyond it"), request => request.Allow);

    public static Command Deny(Shell shell) =>
        ChangePermits(shell, new("deny", "Withdraw permissions, and stop the replicas that need them"),
            request => request.Deny);

    public static Command Quota(Shell shell)
    {
        var (stack, replicas) = (StackCommands.Name(), Flag.Number("--replicas", "the number of replicas"));
        var cpus = Flag.Parsed<long?>("--cpus", "NUMBER", "the sum of all CPU limits", LimitOptions.ParseCpus);
        var memory = Flag.Size("--memory", "the sum of all memory limits");
        var command = new Command("quota", "Limit a stack; 0 removes a limit") { stack, replicas, cpus, memory };
        return shell.On(command, async (session, parse, stop) =>
        {
            var request = new UpdatePolicyRequest { Stack = parse.GetRequiredValue(stack) };
            if (parse.GetValue(replicas) is { } count)
                request.Replicas = count;
            if (parse.GetValue(cpus) is { } nanoCpus)
                request.NanoCpus = nanoCpus;
            if (parse.GetValue(memory) is { } bytes)
                request.MemoryBytes = bytes;
            return await UpdateAsync(session, request, stop);
        });
    }

    private static Command ChangePermits(
        Shell shell, Command command, Func<UpdatePolicyRequest, RepeatedField<string>> listIn)
    {
        var (stack, permits) = (StackCommands.Name(), new Argument<string[]>("PERMIT")
        {
            Arity = ArgumentArity.OneOrMore, Description = "such as cap:NET_ADMIN, path:/srv/shop or network:proxy",
        });
        command.Add(stack);
        command.Add(permits);
        return shell.On(command, async (session, parse, stop) =>
        {
            var request = new UpdatePolicyRequest { Stack = parse.GetRequiredValue(stack) };
            listIn(request).Add(parse.GetRequiredValue(permits));
            return await UpdateAsync(session, request, stop);
        });
    }

    private static async Task<int> UpdateAsync(Session session, UpdatePolicyRequest request, CancellationToken stop)
    {
        var status = await session.Api.UpdatePolicyAsync(request, cancellationToken: stop);
        session.Warn(status.Warnings);
        return Show(session, [status]);
    }

    public static int Show(Session session, IReadOnlyList<PolicyStatus> all)
    {
        string[] more = all.Any(status => status.Policy.Demands is not null) ? ["DEMANDS"] : [];
        var table = new Table(["STACK", "REPLICAS", "CPUS", "MEMORY", "PERMITS", .. more]);
        foreach (var status in all)
            table.Add([
                status.Policy.Stack, Share(status, q => q.Replicas, count => $"{count}"),
                Share(status, q => q.NanoCpus, Amount.Cpus), Share(status, q => q.MemoryBytes, Amount.Bytes),
                string.Join(", ", status.Policy.Permits),
                .. more.Select(_ => string.Join(", ", Describe(status.Policy.Demands ?? new Demands())))]);
        return session.Show(() => JsonOutput.List(all, JsonOutput.Of), () => table);
    }

    private static IEnumerable<string> Describe(Demands demands)
    {
        if (demands.Exempt)
            yield return "exempt";
        if (demands.Isolation != Isolation.None)
            yield return $"isolation {demands.Isolation.Word()}";
        if (demands.Previews != Isolation.None)
            yield return $"previews {demands.Previews.Word()}";
        if (demands.Egress is not null)
            yield return $"egress {IsolationLevels.Describe(demands.Egress)}";
    }

    private static string Share(PolicyStatus status, Func<Quota, long> of, Func<long, string> words) =>
        of(status.Policy.Quota ?? new()) is > 0 and var most ? $"{words(of(status.Used))} of {words(most)}"
            : "no limit";
}

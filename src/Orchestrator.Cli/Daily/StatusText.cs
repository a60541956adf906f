using System.Text;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Alerts;
using Orchestrator.Model.Backups;

namespace Orchestrator.Cli.Daily;

/// <summary>Writes <c>orc status</c> for people. The answer comes last, because the eye is there.</summary>
/// <param name="width">The width of the terminal, or 0.</param>
internal sealed class StatusText(ClusterStatus status, TimeProvider time, int width)
{
    private const int MachinesShown = 8, ProblemsShown = 8, ProofsShown = 4;
    private const long FreshMs = 120_000;

    public string Write()
    {
        string[] parts =
        [
            status.Stack is null && status.Machines.Count <= MachinesShown ? WriteMachines(status.Machines) : "",
            status.Stack is null ? WriteStacks() : WriteServices(),
            SumMachines() + SumBackups() + SumProofs() + SumForecast(),
            string.Concat(status.Questions.Take(ProblemsShown).Select(question => Write("?", question))),
            WriteProblems(),
        ];
        return string.Join('\n', parts.Where(part => part.Length > 0));
    }

    private static string Count(int count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";

    private string WriteMachines(IEnumerable<MachineRow> machines)
    {
        var table = new Table("MACHINE", "ROLE", "STATE");
        foreach (var machine in machines)
            table.Add(machine.Name, machine.Role, machine.State);
        return table.Render(width);
    }

    private string WriteStacks()
    {
        var table = new Table("STACK", "STATE", "SERVICES", "ADDRESSES");
        foreach (var stack in status.Services.GroupBy(row => row.Service.Stack))
            table.Add(
                stack.Key, stack.MinBy(row => row.Rank)!.State, $"{stack.Count(row => row.IsFine)}/{stack.Count()}",
                string.Join(", ", stack.SelectMany(row => row.Addresses).Distinct()));
        return status.Services.Count > 0 ? table.Render(width) : "No stack runs yet. `orc apply` deploys one.\n";
    }

    // The registry's address would push the addresses of the service off a narrow screen.
    private string WriteServices()
    {
        var table = new Table("SERVICE", "STATE", "REPLICAS", "IMAGE", "ADDRESSES");
        foreach (var row in status.Services)
            table.Add(
                row.Service.Name, row.State, row.Replicas, Text.Image(row.Service.Spec.Container).Split('/')[^1],
                string.Join(", ", row.Addresses));
        return $"Stack {status.Stack}\n\n{table.Render(width)}";
    }

    private string SumMachines()
    {
        if (status.Stack is null && status.Machines.Count <= MachinesShown)
            return "";
        var troubled = status.Machines.Where(machine => !machine.IsFine).ToList();
        var named = troubled.Take(MachinesShown).Select(machine => $"{machine.Name} is {machine.State}");
        var ready = $"{status.Machines.Count - troubled.Count} of {status.Machines.Count} ready";
        return Wrap($"Machines: {string.Join("; ", named.Prepend(ready))}");
    }

    private string SumBackups()
    {
        if (status.Backups?.Where(DataBackups.IsWanted).ToList() is not [_, ..] wanted)
            return "";
        var saved = wanted.FindAll(DataBackups.IsSaved);
        if (saved.Count == 0)
            return Wrap(wanted.Exists(data => data.Gap == BackupGap.None)
                ? "Backups: none yet" : "Backups: none; `orc cluster backup schedule PLACE` makes them");
        var aging = saved.FindAll(data => !data.IsUnused) is [_, ..] used ? used : saved;
        var age = Text.Age(aging.Min(data => data.NewestMs), time);
        return Wrap(saved.Count == wanted.Count ? $"Backups: all are at most {age} old"
            : $"Backups: at most {age} old, but {wanted.Count - saved.Count} of {wanted.Count} are missing; "
                + "`orc doctor` lists them");
    }

    // Those that have passed come last, and the oldest of them first.
    private string SumProofs()
    {
        var all = status.Proofs.OrderBy(proof => (proof is { Error: "", Skipped: "" }, proof.AtMs)).ToList();
        var shown = all.Take(ProofsShown).Select(Describe);
        return all.Count == 0 ? "" : Wrap($"Rehearsed: {string.Join("; ", shown)}"
            + (all.Count > ProofsShown ? $"; {all.Count - ProofsShown} more in `orc status STACK`" : ""));
    }

    private string Describe(BackupProof proof)
    {
        var last = proof.AtMs == 0 ? "never"
            : $"{(proof.Error.Length > 0 ? "failed" : "passed")} {Text.Age(proof.AtMs, time)} ago, in "
                + Amount.Time(proof.DurationMs);
        return $"{proof.Stack} {last}{(proof.Skipped.Length > 0 ? $" (not rehearsed now: {proof.Skipped})" : "")}";
    }

    // A large cluster needs minutes for the forecasts of all its machines.
    private string SumForecast()
    {
        if (status.Survival is not { } survival)
            return "";
        var isOld = time.GetUtcNow().ToUnixTimeMilliseconds() - survival.AtMs > FreshMs;
        return Wrap($"Forecast{(isOld ? $" from {Text.Age(survival.AtMs, time)} ago" : "")}: {survival.Summary}");
    }

    private string WriteProblems()
    {
        var text = string.Concat(status.Problems.Take(ProblemsShown).Select(problem => Write("✘", problem)));
        var answer = status.Problems.Count switch
        {
            0 => status.OtherProblems > 0 ? $"Stack {status.Stack} is fine." : "Everything is fine.",
            <= ProblemsShown and var count => $"{Count(count, "problem")} found.",
            var count => $"{count} problems found; `orc doctor` lists all.",
        };
        var others = status.OtherProblems == 0 ? ""
            : $" Other stacks have {Count(status.OtherProblems, "problem")}; see `orc status --all`.";
        return text + (text.Length > 0 ? "\n" : "") + Wrap(answer + others);
    }

    private string Write(string sign, Finding finding) =>
        Wrap($"{sign} {AlertRules.Describe(finding)}") + Wrap($"  → {finding.Remedy}");

    private string Wrap(string text)
    {
        var (lines, column) = (new StringBuilder(), 0);
        var indent = text[..(text.Length - text.TrimStart().Length)];
        foreach (var word in Text.OneLine(text).Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            var breaks = width > 0 && column > 0 && column + 1 + word.Length >= width;
            var gap = column == 0 ? indent : breaks ? $"{indent}  " : " ";
            lines.Append(breaks ? "\n" : "").Append(gap).Append(word);
            column = (breaks ? 0 : column) + gap.Length + word.Length;
        }
        return lines.Append('\n').ToString();
    }
}

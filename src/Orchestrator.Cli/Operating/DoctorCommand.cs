using System.CommandLine;
using System.Text;
using Grpc.Core;
using Orchestrator.Cli.Backups;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Operating;

/// <summary>Implements `orc doctor`, which examines the whole cluster, or only this machine if there is no
/// cluster.</summary>
internal static class DoctorCommand
{
    private static readonly TimeSpan ExamineTimeout = TimeSpan.FromMinutes(2);

    public static Command Create(Shell shell)
    {
        var alone = Flag.Switch("--machine", "examine only this machine, even if it is in a cluster");
        var strict = Flag.Switch("--strict", "also fail for reminders, such as a token that expires soon");
        var without = Flag.Many(
            "--without", "NODE|LABEL=VALUE",
            "instead tell what the loss of these machines would do; only --strict fails for an outage (repeatable)");
        var command = new Command("doctor", "Examine the cluster or this machine, and suggest what to do")
            { alone, strict, without };
        return shell.On(command, async (session, parse, cancellation) =>
        {
            if (parse.GetValue(without) is [_, ..] lost)
                return parse.GetValue(alone)
                    ? throw new RefusedException("--without asks the cluster, so leave out --machine", ExitCode.Usage)
                    : await ForecastAsync(session, lost, parse.GetValue(strict), cancellation);
            var request = new ExamineRequest { Strict = parse.GetValue(strict) };
            var response = parse.GetValue(alone) ? await MachineAsync(cancellation)
                : await ClusterAsync(session, request, cancellation) ?? await MachineAsync(cancellation);
            session.Out.Write(
                session.Json ? JsonOutput.Text(JsonOutput.Of(response)) : Describe(response, session.Time));
            return response.Findings.Count == 0 ? ExitCode.Done : ExitCode.Failed;
        });
    }

    private static async Task<int> ForecastAsync(
        Session session, string[] lost, bool isStrict, CancellationToken cancellation)
    {
        var forecast = await session.Api.ForecastLossAsync(
            new ForecastLossRequest { Machines = { lost } }, cancellationToken: cancellation);
        ForecastView.Show(session, forecast, "Without");
        return isStrict && !forecast.Survives ? ExitCode.Failed : ExitCode.Done;
    }

    /// <summary>Examines the whole cluster. Returns null if this machine knows no cluster.</summary>
    private static async Task<ExamineResponse?> ClusterAsync(
        Session session, ExamineRequest request, CancellationToken cancellation)
    {
        try
        {
            return await session.Api.ExamineAsync(request, cancellationToken: cancellation);
        }
        catch (RefusedException) when (!session.NamesContextFlag && !File.Exists(session.ContextPath))
        {
            return null;
        }
        catch (RpcException e) when (ServerChannel.IsServersFault(e))
        {
            var response = await MachineAsync(cancellation);
            response.Findings.Insert(0, new Finding
            {
                Subject = "servers", Problem =
                    "no leading server answers, so only this machine was examined: "
                    + $"{CallFailures.Describe(e)}",
                Remedy = "check whether the servers' machines are up, and read the log of orcd there. If a majority "
                    + "of the servers is lost for good, run `orcd continue-alone` on one that is left; see "
                    + "docs/operating/servers.md",
            });
            return response;
        }
    }

    private static async Task<ExamineResponse> MachineAsync(CancellationToken cancellation)
    {
        var facts = MachineFacts.Parser.ParseFrom(await AskDaemonAsync(cancellation));
        var name = Environment.MachineName;
        return new ExamineResponse
        {
            Examined = { name }, Findings = { MachineChecks.Of(name, facts) },
            Questions = { RebootChecks.Of(name, facts) },
        };
    }

    private static async Task<byte[]> AskDaemonAsync(CancellationToken cancellation)
    {
        var beside = Path.Combine(AppContext.BaseDirectory, "orcd");
        try
        {
            var daemon = new OutsideProgram(File.Exists(beside) ? beside : "orcd", "examine")
            {
                Pipes = ProgramPipes.Output,
            };
            var facts = await daemon.TryRunAsync(ExamineTimeout, cancellation);
            return facts.ExitCode == 0 ? facts.Output : throw new RefusedException(
                $"this machine could not be examined: `orcd examine` failed with exit code {facts.ExitCode}");
        }
        catch (ProgramException e) when (e.Fault == ProgramFault.NotStarted)
        {
            throw new RefusedException(
                "this machine cannot be examined, because the program orcd is neither in the directory of orc nor in "
                + "$PATH; install it");
        }
    }

    private static string Describe(ExamineResponse response, TimeProvider time)
    {
        var text = new StringBuilder();
        // A cluster without data or backups has nothing to list.
        if (response.Backups.Any(data => data.Kind != SavedKind.Cluster || data.NewestMs > 0))
            text.Append(DataBackupTable.Of(response.Backups, time).Render(0)).Append('\n');
        // If several machines have the same problem, show it only once, with the names of all these machines.
        var findings = response.Findings.GroupBy(f => (f.Subject, f.Problem, f.Remedy)).ToList();
        foreach (var same in findings)
            text.Append(same.First().Machine.Length > 0 ? $"{Text.OneLine(string.Join(", ", same.Select(f => f.Machine)))}: " : "").Append(same.Key.Subject).Append(": ")
                .Append(Text.OneLine(same.Key.Problem)).Append("\n    ").Append(Text.OneLine(same.Key.Remedy)).Append('\n');
        foreach (var question in response.Questions)
            text.Append("question: ").Append(question.Machine.Length > 0 ? $"{Text.OneLine(question.Machine)}: " : "")
                .Append(Text.OneLine(question.Problem)).Append("\n    ")
                .Append(Text.OneLine(question.Remedy)).Append('\n');
        var machines = string.Join(", ", response.Examined.Select(Text.OneLine));
        return text.Append(
            findings.Count switch { 0 => "all is well", 1 => "1 finding", var count => $"{count} findings" })
            .Append("; examined: ").Append(machines).Append('\n').ToString();
    }
}

using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Volumes;

/// <summary>Implements the commands that choose among the copies of a volume, and bring replaced files back.</summary>
internal static class RecoveryCommands
{
    public static Command Keep(Shell shell)
    {
        var (volume, stops) = (VolumeTransferCommands.Volume(), VolumeTransferCommands.Stop());
        var node = Flag.Text("--node", "NODE", "the node whose files are the right ones");
        var yes = Flag.Switch("--yes", "do not ask", "-y");
        var command = new Command("keep", "Choose the copy with which a volume continues") { volume, node, stops, yes };
        return shell.On(command, async (session, parse, stop) =>
        {
            var request = new KeepVolumeRequest
            {
                Name = parse.GetRequiredValue(volume), Node = parse.GetValue(node) ?? "", Stop = parse.GetValue(stops),
            };
            var plan = await session.Api.KeepVolumeAsync(request, cancellationToken: stop);
            var names = string.Join(", ", plan.Volumes);
            session.Error.WriteLine($"The services continue with the files of {names} on {plan.Hostname}. They lack "
                + (plan.GivenUp.Count == 0 ? "all writes that came after these files."
                    : $"all writes that only {string.Join(" or ", plan.GivenUp)} has."));
            if (!parse.GetValue(yes))
                await StandbyCommands.AskAsync(session, stop);
            request.Token = plan.Token;
            var done = await session.Api.KeepVolumeAsync(request, cancellationToken: stop);
            return session.Say(done, $"{names} continues on {done.Hostname}");
        });
    }

    public static Command Replaced(Shell shell)
    {
        var volume = new Argument<string?>("VOLUME")
        {
            Description = "list only the files of this volume", Arity = ArgumentArity.ZeroOrOne,
        };
        var remove = Flag.Text("--rm", "ID", "delete these files now");
        var command = new Command("replaced", "List the trash: the replaced and deleted files")
        {
            volume, remove,
        };
        Task DryRunAsync(DryRun dryRun, ParseResult parse) => dryRun.AskAsync(
            api => api.RemoveReplacedFilesAsync, new RemoveReplacedFilesRequest
            {
                Id = parse.GetValue(remove) ?? throw new RefusedException("--dry-run needs --rm", ExitCode.Usage),
                Volume = parse.GetValue(volume) ?? "",
            });
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, stop) =>
        {
            if (parse.GetValue(remove) is { } id)
                return session.Say(
                    await session.Api.RemoveReplacedFilesAsync(
                        new RemoveReplacedFilesRequest { Id = id, Volume = parse.GetValue(volume) ?? "" },
                        cancellationToken: stop),
                    $"replaced files {id} removed");
            var list = await session.Api.ListReplacedFilesAsync(
                new ListReplacedFilesRequest { Volume = parse.GetValue(volume) ?? "" }, cancellationToken: stop);
            return session.Show(() => JsonOutput.List(list.Files, JsonOutput.Of), () => Table(list));
        });
    }

    public static Command Recover(Shell shell)
    {
        var (volume, node) = (VolumeTransferCommands.Volume(), VolumeTransferCommands.Node());
        var id = new Argument<string>("ID") { Description = "id from `orc volume replaced`" };
        var to = Flag.Text("--to", "VOLUME", "put the files into another volume");
        var stops = VolumeTransferCommands.Stop();
        var command = new Command("recover", "Bring back files from the trash")
        {
            volume, id, to, node, stops,
        };
        RecoverVolumeRequest RequestOf(ParseResult parse) => new RecoverVolumeRequest
        {
            Name = parse.GetRequiredValue(volume), Id = parse.GetRequiredValue(id), To = parse.GetValue(to) ?? "",
            Node = parse.GetValue(node) ?? "", Stop = parse.GetValue(stops),
        };
        Task DryRunAsync(DryRun dryRun, ParseResult parse) =>
            dryRun.AskAsync(api => api.RecoverVolumeAsync, RequestOf(parse));
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, stop) =>
        {
            var request = RequestOf(parse);
            using var call = session.Api.RecoverVolume(request, cancellationToken: stop);
            await new TransferView(session, parse.GetValue(to) ?? request.Name).ShowAsync(call.ResponseStream, stop);
            return ExitCode.Done;
        });
    }

    private static Table Table(ListReplacedFilesResponse list)
    {
        var table = new Table("ID", "VOLUME", "NODE", "AGE", "SIZE", "WHY");
        foreach (var files in list.Files)
            table.Add(
                files.Id, files.Volume, files.Hostname, Text.Age(files.ReplacedMs),
                files.IsSnapshot ? "-" : Amount.Bytes(files.SizeBytes),
                files.Reason + (files.MayBeLast ? " (may be the last good copy)" : ""));
        return table;
    }
}

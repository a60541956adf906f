using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Images;

/// <summary>Implements `orc image outdated` and `orc image update`, which concern the cluster's services.</summary>
internal static class UpdateCommands
{
    public static Command Outdated(Shell shell)
    {
        var stack = new Argument<string?>("STACK")
        {
            Description = "list only the services of this stack", Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("outdated", "List new digests and newer versions of the images of services")
        {
            stack,
        };
        return shell.On(command, async (session, parse, stop) =>
        {
            var request = new ListOutdatedRequest { Stack = parse.GetValue(stack) ?? "" };
            var images = (await session.Api.ListOutdatedAsync(request, cancellationToken: stop)).Images;
            var table = new Table("SERVICE", "IMAGE", "DIGEST", "NEWER TAGS", "UPDATE");
            foreach (var image in images)
                table.Add(image.Service, image.Image.Split('@')[0], DigestOf(image),
                    string.Join(", ", image.NewerTags), PlanOf(image));
            session.Warn(images.Where(image => image.Problem.Length > 0 && !session.Json)
                .Select(image => Text.OneLine($"service {image.Service}: {image.Problem}")));
            return session.Show(() => JsonOutput.List(images, JsonOutput.Of), () => table);
        });
    }

    public static Command Update(Shell shell)
    {
        var service = new Argument<string>("SERVICE") { Description = "name of the service, or STACK/SERVICE" };
        var retry = new Option<bool>("--retry") { Description = "accept a digest that has failed or was rolled back" };
        var command = new Command("update", "Give a service the digest that its tag has now") { service, retry };
        var waiting = new WaitOptions(waitsByDefault: true);
        waiting.AddTo(command);
        return shell.On(command, async (session, parse, stop) =>
        {
            var request = new UpdateImageRequest
            {
                Service = parse.GetRequiredValue(service), Retry = parse.GetValue(retry),
                RequestId = Session.NewRequestId(),
            };
            var answer = await session.Api.UpdateImageAsync(request, cancellationToken: stop);
            var done = session.Say(answer, Describe(answer));
            return answer.Revision == 0 ? done : await waiting.WaitAsync(
                session, parse, answer.Service.Split('/')[0], new AppliedChange(answer.Revision), stop);
        });
    }

    private static string Describe(UpdateImageResponse answer)
    {
        if (answer.Revision == 0)
            return $"service {answer.Service} has the newest digest {Shorten(answer.Digest)} already";
        var together = answer.Together.Count == 0 ? "" : $", together with {string.Join(", ", answer.Together)}";
        return $"service {answer.Service} is updated to {Shorten(answer.Digest)}{together}"
            + string.Concat(answer.DataSteps.Select(step => $"\n{Text.OneLine(step)}"));
    }

    private static string DigestOf(ServiceImage image) => image.Status switch
    {
        ImageStatus.Current => "current",
        ImageStatus.Outdated => $"new: {Shorten(image.NewDigest)}",
        ImageStatus.Pinned => image.NewDigest.Length > 0 ? $"pinned, new: {Shorten(image.NewDigest)}" : "pinned",
        ImageStatus.Local => "made on a node",
        _ => "unknown",
    };

    private static string PlanOf(ServiceImage image) => string.Join("; ", new[]
    {
        image.Plan, image.UpdateMs > 0 ? $"from {Times.Of(image.UpdateMs)}" : "",
        string.Join(", ", image.Snapshots.Select(snapshot => snapshot.Name).Distinct().Select(name =>
            $"snapshot {name} is from before the last update")),
    }.Where(part => part.Length > 0));

    private static string Shorten(string digest) => Text.ShortId(digest.Split(':')[^1]);
}

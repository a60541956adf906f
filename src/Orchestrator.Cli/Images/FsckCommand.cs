using System.CommandLine;
using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Images;

/// <summary>Implements `orc image fsck`, which verifies and repairs the image store of this machine.</summary>
internal static class FsckCommand
{
    public static Command Create(Shell shell)
    {
        var full = Flag.Switch("--full", "also compare the content of all files in unpacked layers");
        const string description = "Verify all images of this machine, and repair them from other nodes and registries";
        return shell.On(new Command("fsck", description) { full }, async (session, parse, cancellation) =>
        {
            var request = new CheckImagesRequest { Full = parse.GetValue(full) };
            using var call = session.Images.Check(request, cancellationToken: cancellation);
            var faults = new List<ImageFault>();
            await foreach (var answer in call.ResponseStream.ReadAllAsync(cancellation))
            {
                if (answer.KindCase == CheckImagesResponse.KindOneofCase.Checked)
                    return End(session, faults, answer.Checked);
                faults.Add(answer.Fault);
                if (!session.Json)
                    session.Out.WriteLine(Line(answer.Fault));
            }
            throw new RefusedException("the agent ended the check without a result");
        });
    }

    internal static string Line(ImageFault fault)
    {
        var kind = fault.Content switch
        {
            ImageContent.Layer => "unpacked layer",
            ImageContent.Record => "record",
            _ => "blob",
        };
        var image = fault.Image.Length == 0 ? "" : $" of image {Text.OneLine(fault.Image)}";
        if (fault.Unchecked)
            return $"{kind} {fault.Digest}{image} could not be checked: {Text.OneLine(fault.Failure)}";
        return $"{kind} {fault.Digest}{image} is {(fault.Missing ? "missing" : "damaged")}: "
            + (fault.Failure.Length > 0 ? $"cannot be repaired: {Text.OneLine(fault.Failure)}"
                : image.Length > 0 ? "repaired" : "deleted, because nothing needs it");
    }

    private static int End(Session session, List<ImageFault> faults, CheckedImages done)
    {
        var open = faults.Count(f => f.Unchecked);
        var broken = faults.Count(f => f.Failure.Length > 0) - open;
        if (session.Json)
            session.Out.Write(JsonOutput.Text(new JsonObject
            {
                ["checked"] = JsonOutput.Of(done),
                ["faults"] = JsonOutput.List(faults, JsonOutput.Of),
            }));
        else
            session.Error.WriteLine(
                $"checked {done.Images} images with {done.Blobs} blobs and {done.Layers} layers: "
                + (faults.Count == open ? "no damage"
                    : $"{faults.Count - broken - open} repaired, {broken} still damaged")
                + (open > 0 ? $", {open} not checked" : ""));
        return broken + open > 0 ? ExitCode.Failed : ExitCode.Done;
    }
}

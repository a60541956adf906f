using System.Runtime.Versioning;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Sources;

namespace Orchestrator.Cli.Checkouts;

/// <summary>The hidden command that an agent runs in a sandbox with the checkout of a Git source. It prints the digests
/// of stacks, or runs `orc plan` or `orc apply` for one stack.</summary>
[SupportedOSPlatform("linux")]
internal static class SourceStep
{
    private const int ErrorCharsMost = 1000;

    /// <param name="run">Runs a command line.</param>
    public static async Task<int> RunAsync(Streams streams, Func<Shell, string[], Task<int>> run)
    {
        var order = SourceStepOrder.Parser.ParseFrom(streams.In);
        await streams.Out.WriteLineAsync(StepProtocol.Greeting);
        if (order.Token.Length > 0)
            return await DeployAsync(order, order.Stacks.Single(), streams, run);
        foreach (var stack in order.Stacks)
            await streams.Out.WriteLineAsync(Describe(order, stack));
        return ExitCode.Done;
    }

    /// <summary>Returns the digest of a stack, followed by its own name if an adoption may need that.</summary>
    private static string Describe(SourceStepOrder order, ReadStack stack)
    {
        var root = SourceLayout.RootOf(stack.Name);
        var digest = Convert.ToHexStringLower(StackDigest.Of(order, stack, root));
        if (!SourceLayout.IsPattern(order.Settings) || order.Settings.Adopted.Count == 0)
            return digest;
        var checkout = new CheckoutStack(new CheckoutFiles(root, order, new SecretMask()), order.Settings, stack);
        return $"{digest} {checkout.FindOwnName()}";
    }

    private static async Task<int> DeployAsync(
        SourceStepOrder order, ReadStack stack, Streams streams, Func<Shell, string[], Task<int>> run)
    {
        var mask = new SecretMask();
        mask.AddPlain($"{stack.Name} {stack.Directory}");
        await using var log = new MaskedOutput(streams.RawOut, mask);
        void Fail(string message) => streams.Error.WriteLine(string.Concat(
            Text.OneLine(mask.Apply(message.Trim().Split('\n')[0])).EnumerateRunes().Take(ErrorCharsMost)));
        var files = new CheckoutFiles(SourceLayout.RootOf(stack.Name), order, mask);
        var preview = order.Preview.Length > 0 ? new PreviewOptions { Name = order.Preview } : null;
        using var servers = ForwardedServers.Open(order);
        var checkout = new CheckoutStack(files, order.Settings, stack) { Preview = preview };
        var report = new RunReport(new GitSources.GitSourcesClient(servers), checkout, stack.Name, mask);
        var logged = new Streams(Stream.Null, log, log, Terminal: false, () => 0)
        {
            Failed = Fail, Warned = report.SendWarnings,
        };
        var shell = new Shell(logged, _ => ForwardedServers.Open(order))
        {
            LoadSource = report.Load, CheckSource = report.Check, FindDecrypted = files.FindDecrypted,
        };
        try
        {
            return await run(shell, ArgumentsOf(order));
        }
#pragma warning disable CA1031 // The runtime would print the message with the decrypted values in it.
        catch (Exception e)
#pragma warning restore CA1031
        {
            await logged.Error.WriteLineAsync($"orc: {e}");
            Fail(e.Message);
            return ExitCode.Failed;
        }
    }

    // The option --context only says that there is a cluster. No file has this name.
    private static string[] ArgumentsOf(SourceStepOrder order)
    {
        if (order.OnlyPlans)
            return ["plan", "--context", "source"];
        string[] timeout = order.Settings.TimeoutMs > 0 ? ["--timeout", $"{order.Settings.TimeoutMs}ms"] : [];
        string[] preview = order.Preview.Length > 0 ? ["--preview", order.Preview] : [];
        return ["apply", "--context", "source", "--progress", "plain", .. timeout, .. preview];
    }
}

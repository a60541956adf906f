using System.Text;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Stacks;

namespace Orchestrator.Compose.Exporting;

/// <summary>The compose file for a spec. It is loaded again and compared, so that no setting is lost silently.
/// </summary>
/// <param name="Warnings">The settings that an apply of the file would change.</param>
public sealed record ComposeExport(string Text, IReadOnlyList<string> Warnings)
{
    private const string File = "compose.yaml";
    private const int WarningsMost = 20;

    /// <param name="present">The stack. An external secret with a version keeps that version.</param>
    /// <param name="hidesValues">Values that may contain a password become placeholders.</param>
    public static ComposeExport Of(StackSpec present, bool hidesValues = false)
    {
        present = RecommendedDefaults.ReplaceNone(present);
        var spec = WrittenStacks.Reduce(present);
        var written = RecommendedDefaults.FindWritten(present);
        var attempt = Try(spec, written, new HashSet<string>());
        if (attempt.Failed.Count > 0)
            attempt = Try(spec, written, attempt.Failed);
        // Short forms can depend on other services, so the last attempt writes all services in their long form.
        if (attempt.Failed.Count > 0)
            attempt = Try(spec, written, spec.Services.Select(service => service.Name).ToHashSet());
        var warnings = attempt.Errors.Select(error => Describe(error, hidesValues)).Concat(attempt.Losses.Select(
            loss => $"{loss.Kind} {loss.Name}: the file cannot express {loss.Field}, so its apply would change that"));
        if (hidesValues)
            attempt.Stack.Hide();
        var text = hidesValues ? StackWriter.Write(attempt.Stack) : attempt.Text;
        return new ComposeExport(text + StackWriter.DescribeDefaults(present), [.. warnings.Take(WarningsMost)]);
    }

    private static Attempt Try(StackSpec spec, WrittenKeys written, IReadOnlySet<string> literal)
    {
        var stack = new ShortStack(spec, literal) { Written = written };
        var text = StackWriter.Write(stack);
        Stream? Open(string path) => path == File ? new MemoryStream(Encoding.UTF8.GetBytes(text)) : null;
        var loaded = ComposeLoader.Load(new ComposeRequest("/", Open, new Dictionary<string, string>())
        {
            Files = [File], StackName = spec.Name, Export = _ => text,
        });
        var losses = loaded.Spec is { } again ? WrittenStacks.Compare(spec, again) : [];
        var failed = loaded.Spec is null ? spec.Services.Select(service => service.Name)
            : losses.Where(loss => loss.Kind == "service").Select(loss => loss.Name);
        return new Attempt(stack, text, loaded.Errors, losses, failed.ToHashSet());
    }

    // The message of an error can quote a value.
    private static string Describe(Diagnostic error, bool hidesValues) =>
        $"the file needs an edit before it can be applied: {(error.Field.Length > 0 ? error.Field : File)}"
        + (hidesValues ? "" : $": {error.Message}");

    private sealed record Attempt(
        ShortStack Stack, string Text, IReadOnlyList<Diagnostic> Errors,
        IReadOnlyList<(string Kind, string Name, string Field)> Losses, HashSet<string> Failed);
}

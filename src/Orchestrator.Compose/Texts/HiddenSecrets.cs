using System.Text.RegularExpressions;
using Google.Protobuf;
using Orchestrator.Model;

namespace Orchestrator.Compose.Texts;

/// <summary>Takes the contents of secrets out of a text before the cluster keeps it, because nobody may read them
/// again. A secret whose content is the placeholder keeps its stored content.</summary>
public static partial class HiddenSecrets
{
    public const int MaxPlaces = 100;

    private const string Hidden = PrivateText.Hidden;

    private const string Misuse = $"{Hidden} stands for the content of a secret, which only that secret can keep; "
        + "write the value itself";

    /// <summary>A value stays if the services also get it in another way, because deployers see it there.</summary>
    /// <returns>Null if there are too many places to examine.</returns>
    public static ComposeProject? Hide(TextProject project)
    {
        var sent = project.Sent;
        var kept = new ComposeProject
        {
            Stack = sent.Stack, Compose = sent.Compose, Overrides = { sent.Overrides }, Profiles = { sent.Profiles },
            Files = { new SortedDictionary<string, string>(sent.Files, StringComparer.Ordinal) },
            Environment = { new SortedDictionary<string, string>(sent.Environment, StringComparer.Ordinal) },
        };
        var edits = FindEdits(project).Take(MaxPlaces + 1).ToList();
        return edits.Count > MaxPlaces ? null : Apply(project, kept, edits);
    }

    internal static bool IsHidden(SecretSpec secret) =>
        secret.Kind == SecretKind.Secret && secret.Content.ToStringUtf8().Trim() == Hidden;

    /// <summary>Finds the places that would get the placeholder as their value.</summary>
    internal static IEnumerable<Diagnostic> FindMisuses(TextProject project)
    {
        var (spec, document) = (project.Loaded.Spec!, project.Loaded.Document!);
        var sent = project.Sent;
        var variables = TextProject.VariablesIn(sent.Files.GetValueOrDefault(TextProject.Variables, ""));
        if (!variables.Concat(sent.Files).Concat(sent.Environment).Any(each => each.Value == Hidden))
            return [];
        return
        [
            .. spec.Services.Where(HasPlaceholder).Select(each => document.Locate($"services/{each.Name}", Misuse)),
            .. spec.Secrets.Where(HasPlaceholder).Select(each => document.Locate($"configs/{each.Name}", Misuse)),
            .. project.Mounted.Where(file => file.Value.Contains(Hidden, StringComparison.Ordinal))
                .Select(file => new Diagnostic(file.Key, 0, 0, "", Misuse)),
        ];
    }

    // Each try loads the project again, so the edits are tried together before they are split.
    private static ComposeProject Apply(TextProject project, ComposeProject kept, List<Action<ComposeProject>> edits)
    {
        var edited = kept.Clone();
        edits.ForEach(edit => edit(edited));
        if (edited.Equals(kept) || MeansSame(project, project.With(edited)))
            return edited;
        var half = edits.Count / 2;
        return half == 0 ? kept : Apply(project, Apply(project, kept, edits[..half]), edits[half..]);
    }

    private static IEnumerable<Action<ComposeProject>> FindEdits(TextProject project)
    {
        var (sent, notes) = (project.Sent, project.Loaded.Notes);
        IEnumerable<string> NamesOfSecrets(IEnumerable<KeyValuePair<string, string>> texts) =>
            texts.Where(text => notes.SecretContents.Contains(text.Value)).Select(text => text.Key);
        foreach (var name in NamesOfSecrets(sent.Files))
            yield return edited => edited.Files[name] = Hidden;
        foreach (var name in NamesOfSecrets(sent.Environment))
            yield return edited => edited.Environment[name] = Hidden;
        foreach (var (file, text) in sent.Files.Where(IsOfVariables))
            foreach (var name in NamesOfSecrets(TextProject.VariablesIn(text)))
                yield return edited => edited.Files[file] = HideVariable(edited.Files[file], name);
        // A program may send its whole environment.
        var unused = sent.Environment.Keys.Except(notes.UsedVariables).ToList();
        yield return edited => unused.ForEach(name => edited.Environment.Remove(name));
    }

    private static bool IsOfVariables(KeyValuePair<string, string> file) =>
        file.Key.Contains(TextProject.Variables, StringComparison.Ordinal);

    private static string HideVariable(string text, string name) => Assignment().Replace(
        text, match => match.Groups["name"].Value == name ? match.Groups["start"].Value + Hidden : match.Value);

    private static bool MeansSame(TextProject one, TextProject other) => other.Loaded.Spec is { } spec
        && WithoutSecrets(spec).Equals(WithoutSecrets(one.Loaded.Spec!))
        && spec.Secrets.All(secret => secret.Content.IsEmpty || one.Loaded.Spec!.Secrets.Contains(secret))
        && one.Mounted.ToHashSet().SetEquals(other.Mounted);

    private static StackSpec WithoutSecrets(StackSpec spec)
    {
        var copy = spec.Clone();
        foreach (var secret in copy.Secrets.Where(each => each.Kind == SecretKind.Secret))
            (secret.Content, secret.Version, secret.ExternalName) = (ByteString.Empty, "", "");
        return copy;
    }

    private static bool HasPlaceholder(IMessage message) =>
        message.ToByteString().ToStringUtf8().Contains(Hidden, StringComparison.Ordinal);

    [GeneratedRegex(
        """^(?<start>[ \t\uFEFF]*(export[ \t]+)?(?<name>[^\s=:#\uFEFF]+)[ \t]*[=:][ \t]*)"""
        + """("(?>\\.|[^"\\])*"|'(?>\\.|[^'\\])*'|((?! #)[^\r\n])*)""",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex Assignment();
}

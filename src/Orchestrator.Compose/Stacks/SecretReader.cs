using Google.Protobuf;
using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Services;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Stacks;

namespace Orchestrator.Compose.Stacks;

/// <summary>
/// Reads the secrets and configs at the top level of a compose file. Their content goes only into the spec for the
/// servers. No message shows it.
/// </summary>
internal static class SecretReader
{
    private static readonly Keys<Draft> s_secretKeys = new("a secret", new Dictionary<string, string>
    {
        ["driver"] = "its value comes from file, environment or the cluster (external)",
        ["driver_opts"] = "its value comes from file, environment or the cluster (external)",
    })
    {
        Common,
        { "content", RefuseContent },
        { "x-orc-generate", (f, d) => d.Spec.Generate = f.Flag() ?? false },
    };

    private static readonly Keys<Draft> s_configKeys = new("a config")
    {
        Common,
        { "content", (f, d) => d.SetContent(f, f.Written("text") is { } text ? ByteString.CopyFromUtf8(text) : null),
            true },
    };

    private static Dictionary<string, Action<Field, Draft>> Common => new()
    {
        ["name"] = (f, d) => d.Name = f,
        ["external"] = ReadExternal,
        ["file"] = (f, d) => d.AddSource(f, () => d.Spec.Generate ? null : ReadFile(f, d)),
        ["environment"] = (f, d) => d.AddSource(f, () => ReadVariable(f, isNeeded: !d.Spec.Generate)),
        ["x-orc-keep"] = (f, d) => d.Keeps = f.Flag() ?? false,
        ["labels"] = (f, d) => KeyValues.ReadLabels(f, d.Spec.Labels),
        ["template_driver"] = (f, d) => d.Spec.Template = f.OneOf("golang") is not null,
    };

    public static IEnumerable<string> Keys => s_secretKeys;

    public static IEnumerable<string> ConfigKeys => s_configKeys;

    public static void Read(Field all, StackDraft stack, SecretKind kind)
    {
        foreach (var field in all.Entries().Where(f => !StackReader.IsNote(f)))
        {
            if (!SecretRules.IsName(field.Key))
                field.RefuseKey($"\"{field.Key}\" cannot be the name of a {SecretRules.Name(kind)}; expected {SecretRules.NameAccepted}");
            var draft = new Draft(stack, new SecretSpec { Name = field.Key, Kind = kind });
            (kind == SecretKind.Config ? s_configKeys : s_secretKeys).Read(field, draft);
            draft.ReadSources();
            if (draft is { Keeps: true, External: false })
                draft.Sources.Add(StoredParts.Key);
            Finish(field, draft);
            if (kind == SecretKind.Secret && !draft.Spec.Content.IsEmpty)
                field.Report.Notes.SecretContents.Add(draft.Spec.Content.ToStringUtf8());
            if (draft.Keeps)
                MarkAsKept(draft.Spec);
            stack.Spec.Secrets.Add(draft.Spec);
        }
    }

    internal static void MarkAsKept(SecretSpec spec) =>
        (spec.Version, spec.ExternalName) =
            (StoredParts.Mark, spec.ExternalName.Length > 0 ? spec.ExternalName : StoredParts.Mark);

    private static void ReadExternal(Field field, Draft draft)
    {
        draft.External = field.IsMapping || field.Flag() == true;
        if (field.IsMapping && ExternalName.Read(field) is { Length: > 0 } name)
            draft.Spec.ExternalName = name;
    }

    private static void Finish(Field field, Draft draft)
    {
        var (spec, sources) = (draft.Spec, draft.Sources);
        var accepted = spec.Kind == SecretKind.Config ? "file, environment, content or external: true" : "file, environment or external: true";
        if (draft.External && (sources.Count > 0 || spec.Labels.Count > 0 || spec.Template))
            field.RefuseKey("is external, so it exists outside of this stack; keep only `external` and `name`");
        else if (spec.Generate && (draft.External || spec.Template))
            field.RefuseKey($"has {LastingSecrets.Key}, so it can be neither external nor a template");
        else if (!draft.External && sources.Count != 1 && !(spec.Generate && sources.Count == 0))
            field.RefuseKey(sources.Count == 0
                ? $"does not say where its content comes from; add one of {accepted}"
                : $"has more than one source of its content ({string.Join(" and ", sources)}); keep one of them");
        if (draft.External)
            spec.ExternalName = draft.Name is { } name ? name.Text() ?? "" : spec.ExternalName.Length > 0 ? spec.ExternalName : spec.Name;
        else
            draft.Name?.Remark(
                "has no effect, because the cluster chooses the name of a secret or config that is not external; leave "
                + "it out");
        if (sources.Count == 1 && !draft.Keeps
            && SecretRules.ContentError(spec.Kind, spec.Content.Span, spec.Template) is { } error)
            field.RefuseKey(error);
    }

    private static void RefuseContent(Field field, Draft draft)
    {
        field.RefuseKey(
            "a secret must not be written in the compose file itself; use `file` or `environment`, or make it a "
            + "config");
        draft.SetContent(field, null);
    }

    private static ByteString? ReadFile(Field field, Draft draft)
    {
        if (field.Text("a path") is not { } written)
            return null;
        var (path, max) = (Path.GetFullPath(field.PathOf(written)), draft.Spec.Kind == SecretKind.Config ? SecretRules.ConfigBytesMax : SecretRules.SecretBytesMax);
        try
        {
            using var file = draft.Stack.Open(path);
            if (file is null && FindReplacement(field, draft) is { } value)
                return ByteString.CopyFromUtf8(value);
            if (file is null)
            {
                field.Refuse($"got \"{written}\", but there is no {path}");
                return null;
            }
            // Try to read one byte more than the limit. If that succeeds, the content is too long.
            var buffer = new byte[max + 1];
            return ByteString.CopyFrom(buffer, 0, file.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            field.Refuse($"{path} cannot be read: {e.Message}");
            return null;
        }
    }

    // Repositories often ignore the files of their secrets, so a source can have a variable in their place.
    private static string? FindReplacement(Field field, Draft draft)
    {
        if (draft.Spec.Kind != SecretKind.Secret || draft.Stack.Request is not { IsOfSource: true } request)
            return null;
        var name = $"SECRET_{draft.Spec.Name.ToUpperInvariant().Replace('-', '_').Replace('.', '_')}";
        if (!request.Environment.TryGetValue(name, out var value))
            field.Report.NoteMissing(field.Node.At, $"{field.Path}: the repository lacks this file", name);
        return value;
    }

    private static ByteString? ReadVariable(Field field, bool isNeeded)
    {
        if (field.Text("the name of a variable") is not { } name)
            return null;
        if (field.Lookup(name) is { } value)
            return ByteString.CopyFromUtf8(value);
        if (!isNeeded)
            return null;
        field.Report.NoteMissing(field.Node.At, field.Path, name);
        field.Refuse($"the variable {name} is not set");
        return null;
    }

    private sealed class Draft(StackDraft stack, SecretSpec spec)
    {
        private readonly List<Action> _reads = [];

        public StackDraft Stack => stack;

        public SecretSpec Spec => spec;

        public bool External { get; set; }

        public bool Keeps { get; set; }

        public Field? Name { get; set; }

        /// <summary>
        /// The keys that give the content, such as <c>file</c> or <c>environment</c>. Only one of them is allowed.
        /// </summary>
        public List<string> Sources { get; } = [];

        /// <summary>
        /// Sets the content, and records which key gave it. The content is null if it has an error that was already
        /// reported.
        /// </summary>
        public void SetContent(Field field, ByteString? content)
        {
            field.Spend(content?.Length ?? 0);
            Sources.Add(field.Key);
            spec.Content = content ?? ByteString.Empty;
        }

        /// <summary>Delays the read, because a later key can make the source needless.</summary>
        public void AddSource(Field field, Func<ByteString?> read) => _reads.Add(() => SetContent(field, read()));

        public void ReadSources() => _reads.ForEach(read => read());
    }
}

using Google.Protobuf;
using Orchestrator.Compose.Texts;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Stacks;

/// <summary>Encrypts and opens the texts from which stacks were applied. They are stored like configs, so backups and
/// the rotation of the key include them.</summary>
internal sealed class KeptTexts(Func<DataKey> key)
{
    // No compose file can give a config this name.
    private const string Name = "(text)";

    /// <summary>Returns the text to keep, or else the reason why the user will miss it.</summary>
    public (Secret? Text, string? Obstacle) Seal(TextProject project, ClusterState state)
    {
        var sent = project.Sent;
        if (PreviewNames.IsPreview(sent.Stack) || (project.Loaded.KeepsStored && !sent.MustBeKept))
            return (null, null);
        if (TextLimits.FindError(sent) is { } error)
            return (null, error);
        if (HiddenSecrets.Hide(project) is not { } kept)
            return (null, $"they have {HiddenSecrets.MaxPlaces} or more contents of secrets");
        // Versions depend on the data key, so an equal text from before a rotation has another one.
        var last = state.Histories.GetValueOrDefault(sent.Stack)?.Text?.Version;
        return (last is not null && kept.Equals(Open(state.Secrets[last])) ? state.Secrets[last]
            : key().Seal(SecretKind.Config, sent.Stack, Name, kept.ToByteArray(), template: false), null);
    }

    /// <param name="version">An empty version means the last text.</param>
    public ComposeProject? Find(ClusterState state, string stack, string version)
    {
        var history = state.Histories.GetValueOrDefault(stack);
        if (version.Length == 0)
            return history?.Text is { } last ? Open(state.Secrets[last.Version]) : null;
        return SecretUsers.TextsIn(history).Contains(version) ? Open(state.Secrets[version])
            : throw Refusals.NotFound($"stack {stack} no longer keeps the files of this apply");
    }

    private ComposeProject? Open(Secret secret) =>
        key().Open(secret) is { } content ? ComposeProject.Parser.ParseFrom(content) : null;
}

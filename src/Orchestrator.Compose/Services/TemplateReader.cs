using Orchestrator.Compose.Fields;
using Orchestrator.Model.Templating;

namespace Orchestrator.Compose.Services;

/// <summary>Checks templates such as {{.Task.Slot}}, so that an error is reported now and not when an agent expands
/// them.</summary>
internal static class TemplateReader
{
    private static readonly string[] s_ours = [".Task.", ".Service.", ".Node."];

    /// <summary>Checks the templates in a text, such as {{.Task.Slot}}.</summary>
    /// <returns>The unchanged text. An agent replaces the templates when it starts a replica.</returns>
    public static string Check(Field field, string text)
    {
        if (SpecTemplates.ErrorOf(text) is { } error)
            field.Refuse(error);
        return text;
    }

    /// <summary>Checks the value of a variable. Many programs have templates of their own, so an unknown one stays as
    /// it is. It gets a warning only if it looks like a misspelt one of ours.</summary>
    public static string CheckVariable(Field field, string text, string name)
    {
        var stays = $"{(name.Length > 0 ? $"{name}: " : "")}the value stays as it is written";
        if (SpecTemplates.ErrorOf(text) is { } error && Array.Exists(s_ours, text.Contains))
            field.Warn($"{stays}, because {error}");
        if (SecretEnvironment.MentionsSecret(text))
            field.Remark($"{stays}; to insert the secret, move the variable to `{SecretEnvironment.Key}`");
        return text;
    }
}

using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Orchestrator.Model.Templating;

/// <summary>A secret or config with <c>template_driver: golang</c>.</summary>
public sealed class FileTemplate
{
    public const string Accepted =
        TextTemplate.Fields + ", {{env \"NAME\"}}, {{secret \"NAME\"}} and {{config \"NAME\"}}";

    /// <summary>The limit for all templates of a container when they are filled in.</summary>
    public const int MaxBytes = 16 << 20;

    public const string TooLarge = "the templates of a container may have 16 MiB together when they are filled in";

    private readonly TextTemplate _text;

    private FileTemplate(TextTemplate text) => _text = text;

    public IReadOnlyList<Placeholder> Placeholders => _text.Placeholders;

    /// <param name="content">The whole file. All bytes outside placeholders stay as they are.</param>
    /// <param name="template">The template, or null if there is an error.</param>
    /// <param name="error">The unknown part with its line, and the accepted placeholders.</param>
    public static bool TryParse(
        ReadOnlySpan<byte> content, [NotNullWhen(true)] out FileTemplate? template,
        [NotNullWhen(false)] out string? error)
    {
        // The encoding Latin-1 maps each byte to one character and back. So a file in any encoding stays intact.
        var text = Encoding.Latin1.GetString(content);
        var isRead = TextTemplate.TryParse(text, inFile: true, out var parsed, out var problem);
        template = isRead ? new FileTemplate(parsed!) : null;
        error = isRead ? null
            : $"line {text.AsSpan(0, problem!.At).Count('\n') + 1}: {problem.Message}; accepted: {Accepted}";
        return isRead;
    }

    /// <summary>Returns whether a template can insert a file by this name. Swarm knows it by its target.</summary>
    public static bool IsNamed(SecretMount mount, string name) => mount.Source == name || mount.Target == name
        || mount.Target == (mount.Kind == SecretKind.Secret ? $"/run/secrets/{name}" : $"/{name}");

    /// <summary>Returns the file that a placeholder for a secret or config inserts, or null.</summary>
    public static SecretMount? FindMount(ContainerSpec container, Placeholder placeholder) => container.Secrets
        .Where(mount => placeholder.Word == (mount.Kind == SecretKind.Config ? "config" : "secret"))
        .Where(mount => IsNamed(mount, placeholder.Argument)).MinBy(mount => mount.Source != placeholder.Argument);

    /// <param name="value">Returns the value of a placeholder.</param>
    /// <param name="maxBytes">A result that is longer than this is incomplete.</param>
    public byte[] Render(Func<Placeholder, byte[]> value, int maxBytes = MaxBytes) =>
        Encoding.Latin1.GetBytes(_text.Render(
            p => p.IsForUrl ? string.Concat(value(p).Select(Escape)) : Encoding.Latin1.GetString(value(p)), maxBytes));

    // Go's filter writes a plus for a space, which the password of a URL would keep as a plus.
    private static string Escape(byte value) =>
        char.IsAsciiLetterOrDigit((char)value) || "-._~"u8.Contains(value) ? $"{(char)value}" : $"%{value:X2}";
}

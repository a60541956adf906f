using System.Text;
using System.Text.Unicode;

namespace Orchestrator.Model.Templating;

/// <summary>The variables that a replica's node fills from secrets. A spec has only their templates. No error contains
/// a part of a value.</summary>
public static class SecretEnvironment
{
    public const string Key = "x-orc-secret-environment";

    public const int MaxCount = 1000;

    /// <summary>The kernel starts no program whose variables have more than this together.</summary>
    public const int MaxTotalBytes = 2 << 20;

    public const string TooLarge = "the variables are longer than 2 MiB together; let the program read files";

    // The kernel refuses to start a program with a longer variable.
    private const int MaxBytes = 128 * 1024 - 2;

    /// <summary>Returns the reason why no node could fill this variable, or null.</summary>
    public static string? FindError(ContainerSpec container, string name, string text)
    {
        if (name.Length == 0 || name.AsSpan().ContainsAny('=', '\0'))
            return "a name must not be empty, and must have no =";
        if (!TextTemplate.TryParse(text, inFile: true, out var template, out var error))
            return $"{error.Message}; write {{{{secret \"NAME\"}}}}, or {{{{secret \"NAME\" | urlquery}}}} in a URL";
        return template.Placeholders.Where(each => IsOfContent(each) && FileTemplate.FindMount(container, each) is null)
            .Select(each => $"the service has no {each.Word} {each.Argument}; add it to the service's `{each.Word}s`")
            .FirstOrDefault();
    }

    /// <summary>Returns whether the text is meant to insert a secret, even if it is no valid template.</summary>
    public static bool MentionsSecret(string text) =>
        text.Split("{{").Skip(1).Any(inside => inside.TrimStart('-', ' ').Split('"', '`') is [var word, _, ..]
            && word.TrimEnd() == "secret");

    /// <summary>Returns the value of a variable without errors. A content loses the line breaks at its end, because
    /// editors add one, and images also drop it when they read a password from a file. A value that is too long
    /// stays incomplete, and <see cref="FindValueError"/> refuses it.</summary>
    /// <param name="read">Returns the content of one of the container's files.</param>
    /// <param name="textOf">Returns the value of any other placeholder.</param>
    public static byte[] Fill(
        ContainerSpec container, string name, Func<SecretMount, byte[]> read, Func<Placeholder, string> textOf)
    {
        byte[] ValueOf(Placeholder each) => IsOfContent(each)
            ? read(FileTemplate.FindMount(container, each)!).AsSpan().TrimEnd("\r\n"u8).ToArray()
            : Encoding.UTF8.GetBytes(textOf(each));
        var text = Encoding.UTF8.GetBytes(container.SecretEnvironment[name]);
        return FileTemplate.TryParse(text, out var template, out _) ? template.Render(ValueOf, MaxBytes) : text;
    }

    /// <summary>Returns the reason why a program cannot get this value, or null.</summary>
    public static string? FindValueError(string name, ReadOnlySpan<byte> value) =>
        value.Contains((byte)0) || !Utf8.IsValid(value)
            ? "its secret is no text in UTF-8; let the program read the file, or encode the secret with Base64"
        : Encoding.UTF8.GetByteCount(name) + value.Length > MaxBytes
            ? "its value is longer than a variable can be, which is 128 KiB; let the program read the file"
        : null;

    /// <summary>Lists all variables of a container, with a word in place of each secret.</summary>
    public static IEnumerable<KeyValuePair<string, string>> ListAll(ContainerSpec container) =>
        container.SecretEnvironment.Select(each => KeyValuePair.Create(each.Key, Sample(each.Value)))
            .UnionBy(container.Environment, each => each.Key);

    /// <summary>Lets the variables of a step or a run win over those of its service.</summary>
    public static void Override(ContainerSpec container, IEnumerable<string> names)
    {
        foreach (var name in names)
            container.SecretEnvironment.Remove(name);
    }

    internal static IEnumerable<string> Errors(ContainerSpec container) => container.SecretEnvironment.Count > MaxCount
        ? [$"{Key} has {container.SecretEnvironment.Count} variables; it may have up to {MaxCount}"]
        : from variable in container.SecretEnvironment.OrderBy(each => each.Key, StringComparer.Ordinal)
          let error = FindError(container, variable.Key, variable.Value)
          where error is not null
          select $"{Key}.{variable.Key}: {error}";

    private static bool IsOfContent(Placeholder placeholder) => placeholder.Word is "secret" or "config";

    private static string Sample(string text) =>
        TextTemplate.TryParse(text, inFile: true, out var template, out _) ? template.Sample("secret") : text;
}

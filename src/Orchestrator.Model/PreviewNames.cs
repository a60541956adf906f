using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Orchestrator.Model;

/// <summary>The stack of a preview is called "PARENT.LABEL". No other stack has a dot in its name, so rights, quotas
/// and the removal can tell a preview and its parent from the name alone, also after the stack is gone.</summary>
public static partial class PreviewNames
{
    public const int NameMost = 255;

    private const int StackMost = 63, LabelMost = 30, HashDigits = 8, SlugLeast = HashDigits + 2;
    private const string ImageRoot = "orc-preview/", Hub = "docker.io/";

    public static bool IsPreview(string stack) => ParentOf(stack) is not null;

    /// <summary>Returns whether the text can name a stack or a preview.</summary>
    public static bool IsStack(string name) => Names.IsGood(name) || IsPreview(name);

    /// <summary>Returns null if the stack is no preview.</summary>
    public static string? ParentOf(string stack) =>
        stack.IndexOf('.') is > 0 and var dot && stack.Length <= StackMost && Names.IsGood(stack[..dot])
        && stack.Length - dot - 1 <= LabelMost && Label().IsMatch(stack.AsSpan(dot + 1)) ? stack[..dot] : null;

    /// <summary>Returns the parent of a preview, and any other stack itself.</summary>
    public static string RootOf(string stack) => ParentOf(stack) ?? stack;

    /// <summary>Returns the names by which containers know their stack. A preview also has that of its parent.
    /// </summary>
    public static string[] InnerNamesOf(string stack) => ParentOf(stack) is { } parent ? [stack, parent] : [stack];

    public static string LabelOf(string stack) => stack[(stack.IndexOf('.') + 1)..];

    /// <summary>Returns the label for a name, unless the name of the parent leaves too little room.</summary>
    public static string LabelFor(string name) => Slug(name, LabelMost);

    /// <summary>Returns the reason why a stack can have no preview with this name, or null.</summary>
    public static string? FindError(string parent, string name)
    {
        if (IsPreview(parent))
            return $"stack {parent} is a preview itself; name its parent {ParentOf(parent)}";
        if (RoomBeside(parent) < SlugLeast)
            return $"stack {parent}: previews need a name with at most {StackMost - SlugLeast - 1} characters";
        return name.Length is 0 or > NameMost ? $"the name of a preview must have 1 to {NameMost} characters" : null;
    }

    /// <param name="name">Any text for which <see cref="FindError"/> finds nothing, such as a branch.</param>
    public static string StackOf(string parent, string name) => $"{parent}.{Slug(name, RoomBeside(parent))}";

    /// <summary>Returns the name for a built image of a preview. No other stack may build it.</summary>
    public static string ImageOf(string stack, string service) => ImagesOf(stack) + Slug(service, StackMost);

    /// <summary>Returns the beginning of the names of a preview's built images.</summary>
    public static string ImagesOf(string stack) => $"{ImageRoot}{stack}/";

    /// <summary>Returns the preview to which an image belongs by its name, or null.</summary>
    public static string? StackOfImage(string image) =>
        (image.StartsWith(Hub, StringComparison.Ordinal) ? image[Hub.Length..] : image) is var name
        && name.StartsWith(ImageRoot, StringComparison.Ordinal) && name.Split('/') is [_, var stack, _]
        && IsPreview(stack) ? stack : null;

    /// <summary>Returns a DNS label without two dashes in a row. A text that has to be changed gets a hash, and so does
    /// one that seems to have a hash already. So different texts give different labels.</summary>
    public static string Slug(string text, int most) =>
        text.Length <= most && Label().IsMatch(text) && !Hash().IsMatch(text) ? text : Hashed(text, most);

    /// <summary>Returns a label that always ends in a hash of the text.</summary>
    public static string Hashed(string text, int most)
    {
        var words = Others().Replace(text.ToLowerInvariant(), "-").Trim('-');
        var start = words[..Math.Min(words.Length, most - HashDigits - 1)].TrimEnd('-');
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..HashDigits];
        return $"{(start.Length > 0 ? start : "x")}-{hash}";
    }

    private static int RoomBeside(string parent) => Math.Min(LabelMost, StackMost - parent.Length - 1);

    [GeneratedRegex(@"^[a-z0-9]+(?:-[a-z0-9]+)*\z")]
    private static partial Regex Label();

    [GeneratedRegex(@"-[0-9a-f]{8}\z")]
    private static partial Regex Hash();

    [GeneratedRegex("[^a-z0-9]+")]
    private static partial Regex Others();
}

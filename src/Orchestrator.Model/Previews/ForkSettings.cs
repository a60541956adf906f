namespace Orchestrator.Model.Previews;

/// <summary>A stranger must not choose the address of a preview, because reviewers follow its link with their cookies
/// and type its password there.</summary>
public static class ForkSettings
{
    public static StackSpec Replace(StackSpec sent, StackSpec? parent)
    {
        var known = parent?.Preview ?? new PreviewSettings();
        var settings = sent.Preview?.Clone() ?? new PreviewSettings();
        (settings.Domain, settings.Tls, settings.LivesMs) = (known.Domain, known.Tls, known.LivesMs);
        return new StackSpec(sent) { Preview = settings };
    }

    /// <summary>Without a domain, the address of a preview follows from the host in its file.</summary>
    public static string? FindError(StackSpec sent, StackSpec? parent) =>
        parent?.Preview?.Domain is null or ""
        && PreviewSpec.HostsOf(sent).Except(PreviewSpec.HostsOf(parent)).FirstOrDefault() is { } host
            ? $"preview {sent.Name}: a fork can add the host {ShortText.Line(host, 100)} only if the parent has a "
                + "`domain` in x-orc-preview"
            : null;
}

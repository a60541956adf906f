using Orchestrator.Model.Templating;

namespace Orchestrator.Model.Secrets;

/// <summary>Rules for secrets and configs, and for the files that are made from them. An error message may show a
/// placeholder from the content. It must show no other part, because the content may be secret.</summary>
public static class SecretRules
{
    /// <summary>The largest contents in bytes. Docker Swarm has the same limits.</summary>
    public const int SecretBytesMax = 500 << 10, ConfigBytesMax = 1000 << 10;

    public const string NameAccepted = "1 to 64 letters, digits, '-', '_' or '.', with a letter or digit at both ends";

    /// <summary>The mode 0444, which a file has if its spec has the mode 0.</summary>
    public const int UsualMode = 0x124;

    private const int ModeMax = 0xFFF;

    /// <summary>The label of a registry login that contains the user name.</summary>
    public const string Username = "username";

    /// <summary>Returns "secret", "config" or "login".</summary>
    /// <summary>The label of a login that names a credential helper on the servers, instead of a password.</summary>
    public const string Helper = "helper";

    public static string Name(SecretKind kind) => kind switch { SecretKind.Config => "config", SecretKind.Login => "login", _ => "secret" };

    /// <summary>Returns the reason why the cluster cannot have a secret, config or login of this name, or null if it
    /// can.</summary>
    public static string? NameError(SecretKind kind, string name) => kind == SecretKind.Login
        ? IsRegistry(name) ? null : "a registry is written as HOST or HOST:PORT, without a path"
        : IsName(name) ? null : $"a name must be {NameAccepted}";

    public static bool IsName(string name) =>
        name.Length is > 0 and <= 64 && char.IsAsciiLetterOrDigit(name[0]) && char.IsAsciiLetterOrDigit(name[^1])
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    private static bool IsRegistry(string name) =>
        name.Length is > 0 and <= 255 && (char.IsAsciiLetterOrDigit(name[0]) || name[0] == '[')
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '.' or ':' or '[' or ']');

    /// <summary>Returns the problem with the content of a secret or config, as the end of a sentence that begins with
    /// the name of the secret. Returns null if the content is valid.</summary>
    public static string? ContentError(SecretKind kind, ReadOnlySpan<byte> content, bool template)
    {
        var max = kind == SecretKind.Config ? ConfigBytesMax : SecretBytesMax;
        if (content.Length > max)
            return $"has {Amount.Bytes(content.Length)}; at most {Amount.Bytes(max)} are accepted: larger files belong into an image or a volume";
        return template && !FileTemplate.TryParse(content, out _, out var error) ? error : null;
    }

    internal static IEnumerable<string> Errors(StackSpec stack)
    {
        foreach (var secret in stack.Secrets)
        {
            if (secret.Kind is not (SecretKind.Secret or SecretKind.Config) || !IsName(secret.Name) || (secret.ExternalName.Length > 0 && !IsName(secret.ExternalName)))
                yield return $"{Name(secret.Kind)} '{secret.Name}': a name must be {NameAccepted}";
            else if (ContentError(secret.Kind, secret.Content.Span, secret.Template) is { } error)
                yield return $"{Name(secret.Kind)} {secret.Name}: {error}";
            else if (secret.Generate && secret is not { Kind: SecretKind.Secret, ExternalName: "", Template: false })
                yield return $"{Name(secret.Kind)} {secret.Name}: {LastingSecrets.Key} needs a secret of the stack "
                    + "that is no template";
        }
        foreach (var twice in stack.Secrets.CountBy(s => (s.Kind, s.Name)).Where(c => c.Value > 1))
            yield return $"{Name(twice.Key.Kind)} {twice.Key.Name}: there are {twice.Value} of this name; each needs its own";
    }

    internal static IEnumerable<string> Errors(StackSpec stack, ServiceSpec service)
    {
        var container = service.Container ?? new();
        foreach (var error in SecretEnvironment.Errors(container))
            yield return error;
        foreach (var mount in container.Secrets)
        {
            var name = $"{Name(mount.Kind)} {mount.Source}";
            if (stack.Secrets.FirstOrDefault(s => Is(s, mount)) is not { } secret)
                yield return $"{name} is not defined; add it to the stack's {Name(mount.Kind)}s";
            else if (Unmounted(secret, container) is { Word: not null } missing)
                yield return $"{name} is a template that needs {missing.Word} {missing.Argument}; add that to the service's {missing.Word}s";
            if (!mount.Target.StartsWith('/') || mount.Target.EndsWith('/') || mount.Target.Split('/').Contains(".."))
                yield return $"{name}: target is '{mount.Target}'; it must be the absolute path of a file in the container";
            if (mount.Uid < 0 || mount.Gid < 0 || mount.Mode is < 0 or > ModeMax)
                yield return $"{name}: uid, gid or mode is out of range; they must be 0 or more, and the mode at most 07777";
        }
        foreach (var twice in container.Secrets.Select(s => s.Target).Concat(container.Mounts.Select(m => m.Target)).CountBy(t => t).Where(c => c.Value > 1))
            if (container.Secrets.Any(s => s.Target == twice.Key))
                yield return $"{twice.Value} secrets, configs or mounts have the target {twice.Key}; each needs its own";
    }

    // Finds a placeholder in a secret's content that names a secret or config which the container does not mount. An
    // encrypted content cannot be read here, but it was checked before it was encrypted.
    private static Placeholder Unmounted(SecretSpec secret, ContainerSpec container) =>
        secret.Template && FileTemplate.TryParse(secret.Content.Span, out var template, out _)
            ? template.Placeholders.FirstOrDefault(p => p.Word is "secret" or "config"
                && !container.Secrets.Any(m => Name(m.Kind) == p.Word && FileTemplate.IsNamed(m, p.Argument)))
            : default;

    private static bool Is(SecretSpec secret, SecretMount mount) => secret.Kind == mount.Kind && secret.Name == mount.Source;
}

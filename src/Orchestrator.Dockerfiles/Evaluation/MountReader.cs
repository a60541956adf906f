using System.Text;
using Orchestrator.Dockerfiles.Matching;
using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Units;

namespace Orchestrator.Dockerfiles.Evaluation;

/// <summary>Reads the value of `RUN --mount`.</summary>
internal static class MountReader
{
    private const string Keys = "type, from, source, target, readonly, readwrite, id, sharing, required, size, mode, "
        + "uid, gid or env";

    /// <summary>Returns the value of the field "from", which names a stage or an image; null if the field is
    /// missing.</summary>
    public static string? Origin(string mount) =>
        Fields(mount).Select(Divide).LastOrDefault(f => f.Key == "from") is { Key: not null } from ? from.Value : null;

    /// <param name="directory">The working directory, to which a relative target belongs.</param>
    /// <exception cref="FormatException">The value is malformed.</exception>
    public static RunMount Read(
        string mount, string directory, Func<string, string> expand, Func<string, FileOrigin> origin)
    {
        var fields = new Dictionary<string, string>();
        foreach (var field in Fields(mount))
        {
            var (key, value) = Divide(field);
            fields[key] = key == "from" ? value ?? "" : expand(value ?? DefaultOf(key, field));
        }
        var kind = Kind(fields.GetValueOrDefault("type") ?? "bind");
        Check(kind, fields);
        return Read(kind, directory, fields, fields.GetValueOrDefault("from") is { } from ? origin(from) : null);
    }

    private static RunMount Read(
        RunMountKind kind, string directory, Dictionary<string, string> fields, FileOrigin? from)
    {
        var target = fields.GetValueOrDefault("target");
        var source = fields.GetValueOrDefault("source");
        return new RunMount
        {
            Kind = kind,
            Target = Target(kind, target, directory, fields),
            Source = kind is RunMountKind.Bind or RunMountKind.Cache ? ImagePath.Combine("/", source ?? "") : "/",
            From = from,
            Id = Id(kind, target, source, fields),
            IsReadOnly = Flag(fields, "readonly") ?? !Flag(fields, "readwrite")
                ?? kind is not (RunMountKind.Cache or RunMountKind.Tmpfs),
            IsRequired = Flag(fields, "required") ?? false,
            Sharing = Sharing(fields.GetValueOrDefault("sharing")),
            Mode = Number(fields, "mode", 8),
            Uid = Number(fields, "uid", 10) ?? 0,
            Gid = Number(fields, "gid", 10) ?? 0,
            Variable = fields.GetValueOrDefault("env"),
            SizeMax = fields.GetValueOrDefault("size") is { } size ? Bytes(size) : 0,
        };
    }

    private static string? Target(
        RunMountKind kind, string? target, string directory, Dictionary<string, string> fields)
    {
        if (kind == RunMountKind.Secret && string.IsNullOrEmpty(target))
            return fields.ContainsKey("env") ? null
                : "/run/secrets/" + Id(kind, target, fields.GetValueOrDefault("source"), fields).Split('/')[^1];
        if (kind == RunMountKind.Ssh && string.IsNullOrEmpty(target))
            return "/run/buildkit/ssh_agent." + fields.GetValueOrDefault("id", "0").Replace('/', '_');
        if (string.IsNullOrEmpty(target))
            throw new FormatException($"the mount needs a target: --mount=type={Name(kind)},target=PATH");
        var path = ImagePath.Combine(directory, target);
        return path != "/" ? path : throw new FormatException("the target of a mount cannot be \"/\"");
    }

    private static string Id(RunMountKind kind, string? target, string? source, Dictionary<string, string> fields) =>
        (fields.GetValueOrDefault("id"), kind) switch
        {
            ({ Length: > 0 } id, _) => id,
            (_, RunMountKind.Secret) => source ?? target!.TrimEnd('/').Split('/')[^1],
            (_, RunMountKind.Ssh) => "default",
            (_, RunMountKind.Cache) => ImagePath.Combine("/", target ?? ""),
            _ => "",
        };

    private static void Check(RunMountKind kind, Dictionary<string, string> fields)
    {
        string[] accepted = kind switch
        {
            RunMountKind.Bind => ["from", "source", "target", "readonly", "readwrite"],
            RunMountKind.Cache =>
                ["from", "source", "target", "readonly", "readwrite", "id", "sharing", "mode", "uid", "gid"],
            RunMountKind.Tmpfs => ["target", "size", "readonly", "readwrite"],
            RunMountKind.Secret => ["source", "target", "id", "required", "mode", "uid", "gid", "env"],
            _ => ["target", "id", "required", "mode", "uid", "gid"],
        };
        if (fields.Keys.FirstOrDefault(k => k != "type" && !accepted.Contains(k)) is { } wrong)
            throw new FormatException(
                $"a mount of type {Name(kind)} cannot have \"{wrong}\"; it accepts {string.Join(", ", accepted)}");
        if (kind == RunMountKind.Secret && !fields.Keys.Any(k => k is "id" or "source" or "target"))
            throw new FormatException("the secret has no id: --mount=type=secret,id=NAME");
        if (kind == RunMountKind.Secret && fields.ContainsKey("id") && fields.ContainsKey("source"))
            throw new FormatException("a secret can have an id or a source, but not both");
    }

    private static (string Key, string? Value) Divide(string field)
    {
        var at = field.IndexOf('=', StringComparison.Ordinal);
        var key = (at < 0 ? field : field[..at]).Trim().ToLowerInvariant();
        return (key switch
        {
            "src" => "source",
            "dst" or "destination" => "target",
            "ro" => "readonly",
            "rw" => "readwrite",
            "type" or "from" or "source" or "target" or "readonly" or "readwrite" or "id" or "sharing" or "required"
                or "size" or "mode" or "uid" or "gid" or "env" => key,
            _ => throw new FormatException($"unknown key \"{key}\" in --mount; expected {Keys}"),
        }, at < 0 ? null : field[(at + 1)..]);
    }

    private static string DefaultOf(string key, string field) => key is "readonly" or "readwrite" or "required"
        ? "true" : throw new FormatException($"\"{field}\" in --mount needs a value: {field}=VALUE");

    private static string Name(RunMountKind kind) => kind.ToString().ToLowerInvariant();

    private static RunMountKind Kind(string name) => name.ToLowerInvariant() switch
    {
        "bind" => RunMountKind.Bind,
        "cache" => RunMountKind.Cache,
        "tmpfs" => RunMountKind.Tmpfs,
        "secret" => RunMountKind.Secret,
        "ssh" => RunMountKind.Ssh,
        _ => throw new FormatException($"unknown mount type \"{name}\"; expected bind, cache, tmpfs, secret or ssh"),
    };

    private static CacheSharing Sharing(string? name) => name?.ToLowerInvariant() switch
    {
        null or "shared" => CacheSharing.Shared,
        "private" => CacheSharing.Private,
        "locked" => CacheSharing.Locked,
        _ => throw new FormatException($"unknown sharing \"{name}\"; expected shared, private or locked"),
    };

    private static bool? Flag(Dictionary<string, string> fields, string key) =>
        fields.GetValueOrDefault(key)?.ToLowerInvariant() switch
        {
            null => null,
            "true" or "1" or "t" => true,
            "false" or "0" or "f" => false,
            var other => throw new FormatException($"\"{key}\" in --mount accepts true or false, not \"{other}\""),
        };

    private static uint? Number(Dictionary<string, string> fields, string key, int numberBase)
    {
        if (fields.GetValueOrDefault(key) is not { } text)
            return null;
        var isNumber = text.Length is > 0 and <= 10 && text.All(c => c >= '0' && c < '0' + numberBase);
        var number = isNumber ? text.Aggregate(0L, (sum, c) => (sum * numberBase) + (c - '0')) : -1;
        return number is >= 0 and <= uint.MaxValue ? (uint)number : throw new FormatException(
            $"\"{key}\" in --mount needs a number{(numberBase == 8 ? " such as 0600" : "")}, not \"{text}\"");
    }

    private static long Bytes(string text)
    {
        if (ByteSize.TryParse(text, out var bytes))
            return bytes;
        throw new FormatException(ByteSize.IsTooLarge(text)
            ? $"the size \"{text}\" is too large"
            : $"\"{text}\" is not a size; expected a form such as 64m or 1g");
    }

    /// <summary>Splits at commas. A field in double quotes can have commas.</summary>
    private static List<string> Fields(string mount)
    {
        var fields = new List<string>();
        var field = new StringBuilder();
        var isQuoted = false;
        foreach (var c in mount)
        {
            if (c == '"')
                isQuoted = !isQuoted;
            else if (c == ',' && !isQuoted)
            {
                fields.Add(field.ToString());
                field.Clear();
            }
            else
                field.Append(c);
        }
        fields.Add(field.ToString());
        return fields;
    }
}

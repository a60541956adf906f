using System.IO.Enumeration;
using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Cli.LocalFiles;
using Orchestrator.Compose;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Sources;

namespace Orchestrator.Cli.Checkouts;

/// <summary>Decides which files of a checkout a stack may read. The sandbox has nothing else to offer, so this class
/// mainly gives each refusal a reason.</summary>
/// <param name="root">The path at which the stack sees the repository.</param>
[SupportedOSPlatform("linux")]
internal sealed class CheckoutFiles(string root, SourceStepOrder order, SecretMask mask)
{
    private const int LinksMost = 40, TextBytesMost = 4 << 20;

    private readonly string _real = FileSystem.RealPath(root);
    private readonly HashSet<string> _unseenSecrets = [.. order.Decrypted], _decrypted = [.. order.Decrypted];

    /// <summary>The hashes of the files that <see cref="Open"/> has opened.</summary>
    public List<byte[]> Opened { get; } = [];

    public string Root => root;

    /// <summary>Returns the source's variables for a stack, and hides their values in the log.</summary>
    public Dictionary<string, string> TakeVariables(string stack)
    {
        var variables = SourceVariables.Of(order.Variables, stack);
        foreach (var value in variables.Values)
            mask.AddSecret($"={value}");
        return variables;
    }

    public bool HasVariablesOnlyFor(string stack) => order.Variables.Any(variable => variable.Stack == stack);

    /// <summary>Opens a file for the loader of compose files. Returns null if there is none.</summary>
    /// <exception cref="IOException">The stack may not read the file.</exception>
    public Stream? Open(string path)
    {
        if (path == "/dev/null")
            return Stream.Null;
        var name = Check(path);
        if (new FileInfo($"{_real}/{name}") is not { Exists: true } file)
            return null;
        // The loader refuses such a file by its size.
        if (file.Length > TextBytesMost)
            return file.OpenRead();
        var bytes = File.ReadAllBytes(file.FullName);
        Opened.Add(SHA256.HashData(bytes));
        if (_decrypted.Contains(name))
            return new MemoryStream(bytes);
        var text = Encoding.UTF8.GetString(bytes);
        if (CipherText.IsIn(text))
            throw new IOException($"{name} has values that SOPS has encrypted, but lacks the data to decrypt them");
        mask.AddPlain(text);
        return new MemoryStream(bytes);
    }

    /// <summary>Checks a path, which need not exist. Returns its path in the repository, without links.</summary>
    /// <exception cref="IOException">The stack may not read the path.</exception>
    public string Check(string path)
    {
        var name = Follow(Path.GetFullPath(path));
        for (var part = name; part.Length > 0; part = Path.GetDirectoryName(part)!)
            if (order.Unreadable.TryGetValue(part, out var reason))
                throw new IOException(reason);
        if (_unseenSecrets.Remove(name))
            mask.AddSecret(File.ReadAllText($"{_real}/{name}"));
        return name;
    }

    /// <summary>Checks a path and all that is below it.</summary>
    /// <exception cref="IOException">The stack may not read one of the paths.</exception>
    public void CheckTree(string path)
    {
        var top = Path.Combine(_real, Check(path));
        if (Directory.Exists(top))
            foreach (var (file, _) in LocalEntries.Walk(new DirectoryInfo(top), "."))
                Check(root + file.FullName[_real.Length..]);
    }

    /// <summary>Returns the decrypted files below a directory, by their paths within it.</summary>
    public HashSet<string> FindDecrypted(string directory)
    {
        var top = Check(directory) is { Length: > 0 } name ? $"{name}/" : "";
        var below = _decrypted.Where(file => file.StartsWith(top, StringComparison.Ordinal));
        return [.. below.Select(file => file[top.Length..])];
    }

    /// <summary>Returns whether a file is missing because Git ignores it. That tells nothing if a file with nearly the
    /// same name is in the repository in spite of the rules.</summary>
    public bool IsKeptOut(string path)
    {
        var directory = Path.GetDirectoryName(Path.GetFullPath(path))!;
        var real = Path.Combine(_real, Check(directory));
        var names = Directory.Exists(real) ? new DirectoryInfo(real).EnumerateFiles().Select(file => file.Name) : [];
        return MayBeIgnored(path) && !(Spelling.Nearest(Path.GetFileName(path), names) is { } similar
            && MayBeIgnored($"{directory}/{similar}"));
    }

    /// <summary>Returns whether a .gitignore above the path names a part of it. It is more lenient than Git.</summary>
    private bool MayBeIgnored(string path)
    {
        var parts = Check(path).Split('/');
        return Enumerable.Range(0, parts.Length).Any(depth => ReadPatterns(parts[..depth]).Exists(pattern =>
            parts[depth..].Any(part => FileSystemName.MatchesSimpleExpression(pattern, part, ignoreCase: false))));
    }

    private List<string> ReadPatterns(string[] directory)
    {
        using var file = Open(string.Join('/', [root, .. directory, ".gitignore"]));
        if (file is not { Length: <= TextBytesMost })
            return [];
        using var reader = new StreamReader(file);
        return
        [
            .. reader.ReadToEnd().Split('\n', StringSplitOptions.TrimEntries)
                .Where(line => line is [not ('#' or '!'), ..])
                .Select(line => line.Split('/').LastOrDefault(part => part.Trim('*').Length > 0, "*")),
        ];
    }

    private string Follow(string path)
    {
        if (!$"{path}/".StartsWith($"{root}/", StringComparison.Ordinal))
            throw new IOException($"{path} is outside the repository, and a source reads only its own files");
        var (done, left, links) = (new List<string>(), new Stack<string>(), new List<string>());
        Push(left, path[root.Length..]);
        while (left.TryPop(out var name))
        {
            if (name == "..")
            {
                done.RemoveAt(done.Count > 0 ? done.Count - 1 : throw Leaves(links[0]));
                continue;
            }
            var here = string.Join('/', [.. done, name]);
            if (new FileInfo($"{_real}/{here}").LinkTarget is not { } target)
            {
                done.Add(name);
                continue;
            }
            links.Add(here);
            if (links.Count > LinksMost)
                throw new IOException($"the links at {links[0]} form a circle");
            Push(left, !target.StartsWith('/') ? target : throw Leaves(here));
        }
        return string.Join('/', done);
    }

    private static void Push(Stack<string> left, string path)
    {
        foreach (var name in Enumerable.Reverse(path.Split('/')).Where(name => name is not ("" or ".")))
            left.Push(name);
    }

    private static IOException Leaves(string link) =>
        new IOException($"the link {link} leaves the repository, and a source reads only its own files");
}

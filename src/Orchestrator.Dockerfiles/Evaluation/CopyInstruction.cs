using System.Text;
using System.Text.RegularExpressions;
using Orchestrator.Dockerfiles.Matching;
using Orchestrator.Dockerfiles.Parsing;
using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Oci;

namespace Orchestrator.Dockerfiles.Evaluation;

/// <summary>Makes the steps of COPY and ADD.</summary>
internal static partial class CopyInstruction
{
    private static readonly string[] s_historyFlags = ["chown", "chmod"];

    /// <exception cref="FormatException">A value is malformed.</exception>
    public static CopyStep ToStep(
        Instruction instruction, ExecutionParameters config, StageArguments arguments,
        Func<string, FileOrigin> origin, char escape)
    {
        var words = instruction.Json ?? RawWords.Split(instruction.Value, escape);
        if (words.Count < 2)
            throw new FormatException($"{instruction.Name} needs a source and a destination, "
                + $"for example {instruction.Name} {(words.Count == 0 ? "src" : words[0])} /app/");
        var sources = words.SkipLast(1).Where(w => Document(instruction, w) is null).Select(Expand).ToList();
        var files = words.SkipLast(1).Select(w => Document(instruction, w)).OfType<HereDocument>().ToList();
        var destination = Document(instruction, words[^1]) is null ? Expand(words[^1])
            : throw new FormatException($"the here-document {words[^1]} cannot be the destination; "
                + $"add a path, for example {instruction.Name} {words[^1]} /etc/app.conf");
        CheckSources(instruction, sources, Expand(instruction.Flag("checksum") ?? ""));
        var step = new CopyStep(
            instruction.Line, instruction.Text, History(instruction, sources, files, destination, Expand))
        {
            Sources = sources,
            Files = [.. files.Select(f =>
                new HereFile(f.Name, Encoding.UTF8.GetBytes(arguments.ExpandDocument(f, config))))],
            Destination = ImagePath.Destination(config.WorkingDir ?? "/", destination),
        };
        return WithFlags(step, instruction, Expand, origin);

        string Expand(string word) => arguments.Expand(word, config);
    }

    private static CopyStep WithFlags(
        CopyStep step, Instruction instruction, Func<string, string> expand, Func<string, FileOrigin> origin) =>
        step with
        {
            From = instruction.Flag("from") is { } from ? origin(from) : null,
            IsAdd = instruction.Name == "ADD",
            Owner = Value(instruction, "chown", expand),
            Mode = Value(instruction, "chmod", expand) is { } mode ? CheckedMode(mode) : null,
            IsLinked = instruction.Flag("link") == "true",
            KeepsParents = instruction.Flag("parents") == "true",
            Excludes = [.. instruction.AllFlags("exclude").Select(expand)],
            Checksum = Value(instruction, "checksum", expand),
            KeepsGitDirectory = instruction.Flag("keep-git-dir") == "true",
            Unpacks = instruction.Flag("unpack") is { } unpack ? unpack == "true" : null,
        };

    private static string? Value(Instruction instruction, string flag, Func<string, string> expand) =>
        instruction.Flag(flag) is { } value && expand(value) is { Length: > 0 } text ? text : null;

    private static HereDocument? Document(Instruction instruction, string word) => instruction.Json is not null ? null
        : HereWords.Parse(word) is { } found ? instruction.Documents.FirstOrDefault(d => d.Name == found.Name) : null;

    private static void CheckSources(Instruction instruction, List<string> sources, string checksum)
    {
        if (instruction.Name == "COPY" && sources.Find(RemoteSource.IsRemote) is { } remote)
            throw new FormatException($"COPY cannot read \"{remote}\"; use ADD");
        if (checksum.Length > 0 && (sources.Count != 1 || !RemoteSource.IsRemote(sources[0])))
            throw new FormatException("--checksum needs one source, which is a URL or a git repository");
    }

    private static string CheckedMode(string mode) => ModeForm().IsMatch(mode) ? mode : throw new FormatException(
        $"\"{mode}\" is not a mode; expected octal digits such as 0755, or a form such as u+x,go-w");

    private static string History(
        Instruction instruction, IEnumerable<string> sources, IEnumerable<HereDocument> files, string destination,
        Func<string, string> expand)
    {
        var flags = s_historyFlags.Select(f => (Name: f, Value: Value(instruction, f, expand)))
            .Where(f => f.Value is not null).Select(f => $"--{f.Name}={f.Value}");
        IEnumerable<string> words =
        [
            instruction.Name, .. instruction.Flag("parents") == "true" ? ["--parents"] : Array.Empty<string>(),
            .. flags, .. sources, .. files.Select(f => "<<" + f.Name), destination, "# buildkit",
        ];
        return string.Join(' ', words);
    }

    [GeneratedRegex(@"^([0-7]{1,5}|[ugoa]*[-+=][rwxXstugo]*([-+=][rwxXstugo]*)*(,[ugoa]*[-+=][rwxXstugo]*)*)\z")]
    private static partial Regex ModeForm();
}

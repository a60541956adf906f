using System.Text;
using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Oci;

namespace Orchestrator.Dockerfiles.Evaluation;

/// <summary>Makes the step of RUN.</summary>
internal static class RunInstruction
{
    /// <summary>The directory in the container for here-documents that begin with "#!". RUN executes them as files, so
    /// that the interpreter in this line reads them.</summary>
    private const string Scripts = "/dev/pipes/";

    /// <exception cref="FormatException">A flag is malformed.</exception>
    public static RunStep ToStep(
        Instruction instruction, ExecutionParameters config, StageArguments arguments, Func<string, FileOrigin> origin)
    {
        var (command, files) = Command(instruction);
        var words = instruction.Json ?? SettingInstruction.InShell(command, config);
        if (words.Count == 0)
            throw new FormatException("RUN needs a command, not an empty list");
        return new RunStep(
            instruction.Line, instruction.Text, $"RUN {arguments.History(config)}{string.Join(' ', words)} # buildkit")
        {
            Arguments = words,
            Environment = arguments.Environment(config),
            Proxies = arguments.Proxies(config),
            User = config.User ?? "",
            WorkingDirectory = config.WorkingDir is { Length: > 0 } directory ? directory : "/",
            Files = files,
            Mounts = [.. instruction.AllFlags("mount").Select(m =>
                MountReader.Read(m, config.WorkingDir ?? "/", word => arguments.Expand(word, config), origin))],
            Network = Network(instruction.Flag("network")),
            IsPrivileged = IsPrivileged(instruction),
        };
    }

    /// <summary>Returns the command for the shell, and the files that it needs. If a here-document is the whole value
    /// of RUN, its content is the command.</summary>
    private static (string Command, IReadOnlyList<HereFile> Files) Command(Instruction instruction)
    {
        if (instruction.Documents is not [var document] || instruction.Value != document.Word)
            return (instruction.Value + string.Concat(
                instruction.Documents.Select(d => $"\n{WithoutReturns(d.Content)}{d.Name}")), []);
        var script = WithoutReturns(document.Lines);
        if (!script.StartsWith("#!", StringComparison.Ordinal))
            return (script, []);
        var path = Scripts + document.Name.Replace('/', '_');
        return (path, [new HereFile(path, Encoding.UTF8.GetBytes(script))]);
    }

    /// <summary>Removes the carriage returns that editors on Windows write, because shells do not accept
    /// them.</summary>
    private static string WithoutReturns(string text) => text.Replace("\r\n", "\n", StringComparison.Ordinal);

    private static RunNetwork Network(string? name) => name switch
    {
        null or "default" => RunNetwork.Default,
        "none" => RunNetwork.None,
        "host" => RunNetwork.Host,
        _ => throw new FormatException($"--network accepts default, none or host, not \"{name}\""),
    };

    private static bool IsPrivileged(Instruction instruction)
    {
        if (instruction.Flag("device") is { } device)
            throw new FormatException($"--device={device} is not supported; builds have no devices");
        return instruction.Flag("security") switch
        {
            null or "sandbox" => false,
            "insecure" => true,
            var other => throw new FormatException($"--security accepts sandbox or insecure, not \"{other}\""),
        };
    }
}

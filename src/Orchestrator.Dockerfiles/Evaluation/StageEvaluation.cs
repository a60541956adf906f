using Orchestrator.Dockerfiles.Matching;
using Orchestrator.Dockerfiles.Parsing;
using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Oci;

namespace Orchestrator.Dockerfiles.Evaluation;

/// <summary>Converts the instructions of a stage into steps one after the other, and replaces their
/// variables.</summary>
public sealed class StageEvaluation
{
    private const string DefaultPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    private readonly BuildPlan _plan;
    private readonly PlannedStage _stage;
    private readonly StageArguments _arguments;
    private readonly Queue<Instruction> _triggers;
    private readonly Queue<Instruction> _instructions;
    private bool _setsCommand;

    internal StageEvaluation(
        BuildPlan plan, PlannedStage stage, ExecutionParameters config, StageEvaluation? baseStage)
    {
        _plan = plan;
        _stage = stage;
        _arguments = new StageArguments(plan, baseStage?._arguments);
        _triggers = new((config.OnBuild ?? []).Select(ReadTrigger));
        _instructions = new(plan.Dockerfile.Stages[stage.Index].Instructions);
        Count = _triggers.Count + _instructions.Count;
        var hasPath = config.Env?.Any(v => v.StartsWith("PATH=", StringComparison.Ordinal)) == true;
        Config = config with { OnBuild = null, Env = hasPath ? config.Env : [.. config.Env ?? [], DefaultPath] };
        Author = baseStage?.Author;
    }

    /// <summary>The number of steps.</summary>
    public int Count { get; }

    /// <summary>The image config after the step that <see cref="Next"/> returned last.</summary>
    public ExecutionParameters Config { get; private set; }

    /// <summary>The value of MAINTAINER; null: the base image decides.</summary>
    public string? Author { get; private set; }

    /// <summary>Returns the next step and changes <see cref="Config"/>. Null: the stage has ended.</summary>
    /// <exception cref="DockerfileException">A value is malformed.</exception>
    public BuildStep? Next()
    {
        var isTrigger = _triggers.TryDequeue(out var instruction);
        if (instruction is null && !_instructions.TryDequeue(out instruction))
            return null;
        var step = Errors.At(_plan.Dockerfile.Name, instruction.Line, () => Evaluate(instruction));
        return isTrigger ? step with { Text = "ONBUILD " + step.Text } : step;
    }

    private BuildStep Evaluate(Instruction instruction)
    {
        switch (instruction.Name)
        {
            case "RUN":
                return RunInstruction.ToStep(instruction, Config, _arguments, Origin);
            case "COPY" or "ADD":
                return CopyInstruction.ToStep(instruction, Config, _arguments, Origin, _plan.Dockerfile.Escape);
            case "WORKDIR":
                return ChangeDirectory(instruction);
            case "ARG":
                return Setting(instruction, _arguments.Declare(instruction, Config));
            case "MAINTAINER":
                Author = _arguments.Expand(instruction.Value, Config);
                return Setting(instruction, $"MAINTAINER {Author}");
            default:
                return ChangeSetting(instruction);
        }
    }

    private DirectoryStep ChangeDirectory(Instruction instruction)
    {
        var path = ImagePath.Combine(Config.WorkingDir ?? "/", _arguments.Expand(instruction.Value, Config));
        Config = Config with { WorkingDir = _plan.Text.Add(path) };
        return new DirectoryStep(instruction.Line, instruction.Text, $"WORKDIR {path}", path);
    }

    private SettingStep ChangeSetting(Instruction instruction)
    {
        var before = Config;
        string Expand(string word) => _arguments.Expand(word, before);
        (Config, var history) = SettingInstruction.Apply(instruction, before, Expand, _plan.Dockerfile.Escape);
        // A range of ports is short, but the history lists each of them.
        if (instruction.Name == "EXPOSE")
            _plan.Text.Add(history);
        if (instruction.Name == "ENV")
            _arguments.Override(
                [.. ArgumentWords.ReadPairs(instruction, _plan.Dockerfile.Escape).Select(pair => Expand(pair.Key))]);
        // An entrypoint removes the command of the base image, because that was meant for another program.
        if (instruction.Name == "ENTRYPOINT" && !_setsCommand)
            Config = Config with { Cmd = null };
        _setsCommand |= instruction.Name == "CMD";
        return Setting(instruction, history);
    }

    private static SettingStep Setting(Instruction instruction, string history) =>
        new(instruction.Line, instruction.Text, history);

    private FileOrigin Origin(string name) =>
        StageReferences.Origin(_plan.Dockerfile, _plan.Settings, _stage.Index, name);

    /// <summary>Parses an ONBUILD instruction of the base image. It is not in the Dockerfile, so errors name the line
    /// of FROM.</summary>
    private Instruction ReadTrigger(string text)
    {
        try
        {
            return new InstructionReader(text, "ONBUILD").ReadAll() is [var trigger]
                ? trigger with { Line = _stage.Line }
                : throw new DockerfileException("ONBUILD", 1, "expected one instruction");
        }
        catch (DockerfileException malformed)
        {
            throw new DockerfileException(_plan.Dockerfile.Name, _stage.Line,
                $"the base image {_stage.Base.Name} has the malformed instruction \"ONBUILD {text}\": "
                + malformed.Reason);
        }
    }
}

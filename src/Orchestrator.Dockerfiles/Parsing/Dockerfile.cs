namespace Orchestrator.Dockerfiles.Parsing;

/// <summary>A parsed Dockerfile, in which variables such as `$TAG` are not replaced yet.</summary>
/// <param name="Name">The file's name for messages.</param>
/// <param name="Escape">The escape character: a backslash or a backtick. At the end of a line, it continues the
/// instruction on the next line.</param>
public sealed record Dockerfile(string Name, char Escape)
{
    /// <summary>The ARG instructions before the first FROM. FROM instructions can use their values.</summary>
    public required IReadOnlyList<Instruction> GlobalArguments { get; init; }

    public required IReadOnlyList<Stage> Stages { get; init; }

    /// <exception cref="DockerfileException">The text is no valid Dockerfile.</exception>
    public static Dockerfile Parse(string text, string name)
    {
        var reader = new InstructionReader(text, name);
        var instructions = reader.ReadAll();
        var stages = new StageReader(name);
        foreach (var instruction in instructions)
            stages.Add(instruction);
        return new Dockerfile(name, reader.Escape)
        {
            GlobalArguments = stages.GlobalArguments,
            Stages = stages.Finish(),
        };
    }
}

using System.Globalization;
using Orchestrator.Dockerfiles.Parsing;
using Orchestrator.Dockerfiles.Steps;

namespace Orchestrator.Dockerfiles.Evaluation;

/// <summary>Finds the stages that an instruction names.</summary>
internal static class StageReferences
{
    /// <summary>Returns the source for `--from` and `from=`.</summary>
    /// <param name="current">The stage with the instruction. It can use only earlier ones.</param>
    /// <exception cref="FormatException">The stage comes later, or it does not exist.</exception>
    public static FileOrigin Origin(Dockerfile dockerfile, BuildSettings settings, int current, string name)
    {
        if (name.Length == 0)
            throw new FormatException("the source has no name; expected a stage, an image or a build context");
        if (name.Contains('$', StringComparison.Ordinal))
            throw new FormatException($"the source \"{name}\" cannot have variables; "
                + "write a stage such as \"FROM $NAME AS source\", and use its name");
        if (settings.FindContext(name) is { } context)
            return new FileOrigin(null, context);
        var stage = Number(dockerfile, name) ?? Named(dockerfile.Stages, name, current);
        return stage < current ? new FileOrigin(stage, name) : stage is null ? new FileOrigin(null, name)
            : throw new FormatException($"the stage \"{name}\" does not come before this stage");
    }

    /// <summary>Returns the base of a stage. Unlike `--from`, FROM cannot refer to a stage by its number.</summary>
    public static FileOrigin Base(Dockerfile dockerfile, BuildSettings settings, int current, string name) =>
        settings.FindContext(name) is { } context ? new(null, context)
        : new(Named(dockerfile.Stages.Take(current), name, current), name);

    /// <summary>Returns the stages and images that the instructions read.</summary>
    public static IEnumerable<FileOrigin> In(
        Dockerfile dockerfile, BuildSettings settings, int current, IEnumerable<Instruction> instructions) =>
        instructions.SelectMany(i => Errors.At(dockerfile.Name, i.Line, () =>
            Sources(i).Select(name => Origin(dockerfile, settings, current, name)).ToList()));

    /// <summary>Returns the index of the wanted stage.</summary>
    public static int Target(Dockerfile dockerfile, string target)
    {
        if (target.Length == 0)
            return dockerfile.Stages.Count - 1;
        var names = dockerfile.Stages.Select(s => s.Name ?? s.Index.ToString(CultureInfo.InvariantCulture));
        return Named(dockerfile.Stages, target, int.MaxValue)
            ?? (int.TryParse(target, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                && number < dockerfile.Stages.Count ? number
            : throw new DockerfileException(dockerfile.Name, 1,
                $"no stage has the name \"{target}\"; the stages are {string.Join(", ", names)}"));
    }

    private static IEnumerable<string> Sources(Instruction instruction) => instruction.Name switch
    {
        "COPY" => instruction.AllFlags("from"),
        "RUN" => instruction.AllFlags("mount").Select(MountReader.Origin).OfType<string>(),
        _ => [],
    };

    private static int? Number(Dockerfile dockerfile, string name)
    {
        if (!int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            return null;
        return number < dockerfile.Stages.Count ? number : throw new FormatException(
            $"the stage {name} does not exist; the last one is {dockerfile.Stages.Count - 1}");
    }

    /// <summary>Several stages can have the same name. The last one before the instruction counts.</summary>
    private static int? Named(IEnumerable<Stage> stages, string name, int current)
    {
        var found = stages.Where(s => name.Equals(s.Name, StringComparison.OrdinalIgnoreCase)).ToList();
        return (found.FindLast(s => s.Index < current) ?? found.FirstOrDefault())?.Index;
    }
}

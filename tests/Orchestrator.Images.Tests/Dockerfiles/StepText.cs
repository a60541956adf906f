using System.Collections;
using System.Text;
using Orchestrator.Dockerfiles.Evaluation;
using Orchestrator.Dockerfiles.Steps;

namespace Orchestrator.Tests.Dockerfiles;

/// <summary>Writes steps as text, without the properties that have their default values.</summary>
internal sealed class StepText
{
    private static readonly string[] s_shown = ["Line", "Text", "EqualityContract"];

    private readonly StringBuilder _text = new();

    public void Begin(PlannedStage stage) => _text.Append($"stage {stage.Name} from {stage.Base.Name}\n");

    public void Add(BuildStep step)
    {
        _text.Append($"{step.Line}: {step.GetType().Name}: {step.Text}\n");
        foreach (var property in step.GetType().GetProperties().Where(p => !s_shown.Contains(p.Name)))
            Add("  " + property.Name, property.GetValue(step));
    }

    public override string ToString() => _text.ToString();

    private void Add(string name, object? value)
    {
        if (value is IEnumerable list and not string)
            foreach (var item in list)
                Add(name, item);
        else if (value is HereFile file)
            Add($"{name} {file.Name}", Encoding.UTF8.GetString(file.Content));
        else if (value is not (null or false or 0L or 0u or "" or RunNetwork.Default))
            _text.Append($"{name}: {Escaped(value.ToString()!)}\n");
    }

    private static string Escaped(string text) =>
        text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\n", "\\n", StringComparison.Ordinal)
            .Replace("\r", "\\r", StringComparison.Ordinal).Replace("\t", "\\t", StringComparison.Ordinal);
}

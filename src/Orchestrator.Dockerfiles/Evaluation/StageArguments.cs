using Orchestrator.Dockerfiles.Variables;
using Orchestrator.Oci;

namespace Orchestrator.Dockerfiles.Evaluation;

/// <summary>The variables of a stage, from its ARG instructions and from the environment in its config.</summary>
internal sealed class StageArguments
{
    private readonly BuildPlan _plan;
    private readonly OrderedDictionary<string, string?> _values;

    // The names whose last value is from an ARG. It hides a variable of an earlier ENV until the build ends.
    private readonly HashSet<string> _hiding;

    public StageArguments(BuildPlan plan, StageArguments? inherited)
    {
        _plan = plan;
        _values = new OrderedDictionary<string, string?>(inherited?._values ?? []);
        _hiding = new HashSet<string>(inherited?._hiding ?? [], StringComparer.Ordinal);
    }

    /// <summary>Notes that an ENV instruction has set these variables after the arguments.</summary>
    public void Override(IEnumerable<string> names) => _hiding.ExceptWith(names);

    /// <summary>Declares the arguments of an ARG instruction, and returns the instruction's text for the history of the
    /// image.</summary>
    public string Declare(Instruction arg, ExecutionParameters config)
    {
        var declared = ArgumentWords.Read(arg, _plan.Dockerfile.Escape).ToList();
        foreach (var (name, standard) in declared)
        {
            var value = _plan.Settings.Arguments.GetValueOrDefault(name)
                ?? (standard is null ? _plan.Variables.GetValueOrDefault(name) : Expand(standard, config));
            _values[name] = value ?? _values.GetValueOrDefault(name);
            if (value is not null)
                _hiding.Add(name);
        }
        return "ARG " + string.Join(' ', declared.Select(d => _values[d.Key] is { } v ? $"{d.Key}={v}" : d.Key));
    }

    public string Expand(string word, ExecutionParameters config) =>
        _plan.Text.Add(VariableExpansion.Word(word, _plan.Dockerfile.Escape, name => Find(name, config)));

    public string ExpandDocument(HereDocument document, ExecutionParameters config) => document.IsExpanded
        ? _plan.Text.Add(VariableExpansion.Document(document.Lines, name => Find(name, config))) : document.Lines;

    /// <summary>Returns all variables for RUN. The later of an ARG and an ENV with the same name counts.</summary>
    public IReadOnlyList<string> Environment(ExecutionParameters config) =>
    [
        .. (config.Env ?? []).Where(v => !_hiding.Contains(NameOf(v))),
        .. _values.Where(v => _hiding.Contains(v.Key)).Select(v => $"{v.Key}={v.Value}"),
    ];

    /// <summary>Returns the proxy variables from the build arguments, except those that an ARG or ENV of the stage
    /// sets.</summary>
    public IReadOnlyList<string> Proxies(ExecutionParameters config) =>
        [.. _plan.Settings.Arguments.Where(a => GlobalVariables.IsProxy(a.Key))
            .SelectMany(a => new[] { a.Key, a.Key.ToUpperInvariant(), a.Key.ToLowerInvariant() }.Distinct()
                .Where(name => Find(name, config) is null).Select(name => $"{name}={a.Value}")).Distinct()];

    /// <summary>Returns the arguments of the stage as Docker's image history shows them before the command of a
    /// RUN.</summary>
    public string History(ExecutionParameters config) => _values.Count == 0 ? ""
        : _plan.Text.Add(
            $"|{_values.Count} {string.Join(' ', _values.Select(v => $"{v.Key}={Find(v.Key, config)}"))} ");

    private string? Find(string name, ExecutionParameters config) => _hiding.Contains(name) ? _values[name]
        : (config.Env ?? []).FirstOrDefault(v => v.Length > name.Length && v[name.Length] == '='
            && v.StartsWith(name, StringComparison.Ordinal)) is { } variable
            ? variable[(name.Length + 1)..] : null;

    private static string NameOf(string variable) =>
        variable.IndexOf('=', StringComparison.Ordinal) is >= 0 and var at ? variable[..at] : variable;
}

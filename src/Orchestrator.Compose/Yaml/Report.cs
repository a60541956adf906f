using Orchestrator.Model;

namespace Orchestrator.Compose.Yaml;

/// <summary>
/// Collects the errors and warnings about compose files. Messages that have no position name <c>File</c> instead. A
/// copy with another <c>File</c> adds its messages to the same lists.
/// </summary>
internal sealed record Report(string File)
{
    private readonly List<Diagnostic> _errors = [];
    private readonly List<Diagnostic> _warnings = [];
    private readonly List<string> _files = [];

    public OwnKeys OwnKeys { get; init; } = OwnKeys.None;

    public LoadNotes Notes { get; } = new LoadNotes();

    public Budget Budget { get; init; } = new Budget();

    public int ErrorCount => _errors.Count;

    public bool HasErrors => ErrorCount > 0;

    // Each error is listed once. Otherwise a wrong value with a YAML anchor would be reported for each place that uses
    // the anchor.
    public IReadOnlyList<Diagnostic> Errors => InOrder(_errors);

    public IReadOnlyList<Diagnostic> Warnings => InOrder(_warnings);

    public void Error(Position at, string field, string message) => _errors.Add(Make(at, field, message));

    public void Warn(Position at, string field, string message) => _warnings.Add(Make(at, field, message));

    /// <summary>Adds a warning that is <see cref="Diagnostic.IsHarmless"/>.</summary>
    public void Remark(Position at, string field, string message) =>
        _warnings.Add(Make(at, field, message) with { IsHarmless = true });

    /// <inheritdoc cref="Budget.Spend"/>
    public void Spend(Position at, string field, long bytes) => Budget.Spend(at.Origin?.File ?? File, at, field, bytes);

    /// <summary>Runs a step that may use up the budget. It then reports that, and returns the other result.</summary>
    public T Within<T>(Func<T> step, Func<T> other)
    {
        try
        {
            return step();
        }
        catch (TooLargeException large)
        {
            _errors.Add(large.Error);
            return other();
        }
    }

    /// <param name="text">The value that has the gap.</param>
    public void NoteGap(Position at, string field, Gap gap, string text, bool isOnlyName) => Notes.NoteGap(
        gap.IsSet,
        new UnsetVariable
        {
            Name = gap.Name, Place = $"{at.Origin?.File ?? File}:{at.Line}", Field = field, Text = text,
            IsOnlyName = isOnlyName,
        });

    public void NoteMissing(Position at, string field, string name, bool isFile = false) =>
        Notes.NoteMissing(new MissingInput(name, $"{at.Origin?.File ?? File}:{at.Line}: {field}", isFile));

    /// <summary>Warns of a variable that is not set.</summary>
    public void WarnOfUnset(Position at, string field, string name, string advice = "")
    {
        Notes.NoteMissing(new MissingInput(name, $"{at.Origin?.File ?? File}:{at.Line}: {field}") { IsOfValue = true });
        Warn(at, field, $"the variable {name} is not set, so an empty text is used{advice}");
    }

    /// <summary>Takes back the warnings and notes about a value that the cluster does not use.</summary>
    public void Withdraw(string field)
    {
        _warnings.RemoveAll(warning => warning.Field == field);
        Notes.Unset.RemoveAll(each => each.Field == field);
        Notes.Empty.RemoveAll(each => each.Field == field);
    }

    /// <summary>
    /// Registers a compose file. Messages are sorted by file in the order of these calls. Messages about other files
    /// come last.
    /// </summary>
    public void Note(string file) => _files.Add(file);

    // Messages can list all services, and there can be one for each service.
    private Diagnostic Make(Position at, string field, string message)
    {
        Spend(at, field, field.Length + message.Length);
        return new Diagnostic(at.Origin?.File ?? File, at.Line, at.Column, field, message);
    }

    private int Place(string file) => _files.IndexOf(file) is >= 0 and var place ? place : int.MaxValue;

    private List<Diagnostic> InOrder(List<Diagnostic> diagnostics) =>
        [.. diagnostics.DistinctBy(d => (d.File, d.Line, d.Column, d.Message)).OrderBy(d => Place(d.File)).ThenBy(d => d.Line).ThenBy(d => d.Column)];
}

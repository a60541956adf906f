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

    public int ErrorCount => _errors.Count;

    public bool HasErrors => ErrorCount > 0;

    // Each error is listed once. Otherwise a wrong value with a YAML anchor would be reported for each place that uses
    // the anchor.
    public IReadOnlyList<Diagnostic> Errors => InOrder(_errors);

    public IReadOnlyList<Diagnostic> Warnings => InOrder(_warnings);

    public void Error(Position at, string field, string message) => _errors.Add(new Diagnostic(at.Origin?.File ?? File, at.Line, at.Column, field, message));

    public void Warn(Position at, string field, string message) => _warnings.Add(new Diagnostic(at.Origin?.File ?? File, at.Line, at.Column, field, message));

    /// <summary>Adds a warning that is <see cref="Diagnostic.IsHarmless"/>.</summary>
    public void Remark(Position at, string field, string message) => _warnings.Add(
        new Diagnostic(at.Origin?.File ?? File, at.Line, at.Column, field, message) { IsHarmless = true });

    /// <param name="text">The value in which the variable has become empty.</param>
    public void NoteUnset(Position at, string field, string variable, string text, bool isOnlyName = false) =>
        Notes.NoteUnset(variable, $"{at.Origin?.File ?? File}:{at.Line}", field, text, isOnlyName);

    /// <inheritdoc cref="NoteUnset"/>
    public void NoteEmpty(Position at, string field, string variable, string text) =>
        Notes.NoteEmpty(variable, $"{at.Origin?.File ?? File}:{at.Line}", field, text);

    public void NoteMissing(Position at, string field, string name, bool isFile = false) =>
        Notes.NoteMissing(new MissingInput(name, $"{at.Origin?.File ?? File}:{at.Line}: {field}", isFile));

    /// <summary>Takes back the warnings and notes about a value that the cluster does not use.</summary>
    public void Withdraw(string field)
    {
        _warnings.RemoveAll(warning => warning.Field == field);
        var unset = Notes.Unset.FindAll(each => each.Field == field).ConvertAll(each => each.Name);
        Notes.Unset.RemoveAll(each => each.Field == field);
        Notes.Missing.RemoveAll(input => unset.Contains(input.Name) && !Notes.Unset.Exists(u => u.Name == input.Name));
    }

    /// <summary>
    /// Registers a compose file. Messages are sorted by file in the order of these calls. Messages about other files
    /// come last.
    /// </summary>
    public void Note(string file) => _files.Add(file);

    private int Place(string file) => _files.IndexOf(file) is >= 0 and var place ? place : int.MaxValue;

    private List<Diagnostic> InOrder(List<Diagnostic> diagnostics) =>
        [.. diagnostics.DistinctBy(d => (d.File, d.Line, d.Column, d.Message)).OrderBy(d => Place(d.File)).ThenBy(d => d.Line).ThenBy(d => d.Column)];
}

using System.Globalization;
using Orchestrator.Engine.Logs;

namespace Orchestrator.DockerApi.Wire;

/// <summary>Sends the log of a container or a service in the form that the request asks for.</summary>
internal sealed class LogAnswer(DockerCall call, bool hasTerminal) : IDisposable
{
    public const string NoStream = "Bad parameters: you must choose at least one stream: stdout or stderr";

    private readonly OutputFrames _frames = new(call.Response.Body, hasTerminal, call.Left);
    private readonly bool _output = call.Query.IsOn("stdout"), _errors = call.Query.IsOn("stderr");
    private readonly bool _times = call.Query.IsOn("timestamps"), _details = call.Query.IsOn("details");

    public LogQuery Query { get; } = new(
        int.TryParse(call.Query["tail"], CultureInfo.InvariantCulture, out var tail) ? Math.Max(-1, tail) : -1,
        call.Query.UnixNanoseconds("since"), call.Query.IsOn("follow"))
    {
        UntilNs = call.Query.UnixNanoseconds("until"),
    };

    public bool HasStream => _output || _errors;

    public Task BeginAsync() =>
        HasStream ? call.BeginAsync(call.StreamType(hasTerminal)) : throw DockerException.Invalid(NoStream);

    public Task WriteAsync(IEnumerable<(LogEntry Line, string Details)> lines) => _frames.WriteLinesAsync(
        from each in lines
        where each.Line.Stderr ? _errors : _output
        let prefix = (_times ? Json.ExactTime(each.Line.TimeNs) + " " : "") + (_details ? each.Details + " " : "")
        select (each.Line.Stderr, prefix, each.Line.Text));

    public void Dispose() => _frames.Dispose();
}

namespace Orchestrator.Engine.Logs;

internal readonly record struct ForwardedLine(ForwardedLog Log, LogEntry Entry, ForwardedLog.Place Place);

using Orchestrator.Model;

namespace Orchestrator.Control.Replicas;

internal delegate ValueTask LinesWriter(List<LogLine> lines, CancellationToken cancellation);

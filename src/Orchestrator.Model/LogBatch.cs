namespace Orchestrator.Model;

/// <summary>A message with several log lines, in which the name of a replica is not repeated.</summary>
public static class LogBatch
{
    /// <summary>Returns the lines of a message.</summary>
    public static List<LogLine> Split(LogLine message)
    {
        List<LogLine> lines = [message, .. message.More];
        message.More.Clear();
        foreach (var line in lines.Where(line => line is { ReplicaId: "", ReplicaName: "" }))
            (line.ReplicaId, line.ReplicaName) = (message.ReplicaId, message.ReplicaName);
        return lines;
    }

    /// <summary>Returns one message for the lines. They become parts of it, and are changed for that.</summary>
    public static LogLine Join(List<LogLine> lines)
    {
        var first = lines[0];
        foreach (var line in lines.Skip(1))
        {
            if (line.ReplicaId == first.ReplicaId && line.ReplicaName == first.ReplicaName)
                (line.ReplicaId, line.ReplicaName) = ("", "");
            first.More.Add(line);
        }
        return first;
    }
}

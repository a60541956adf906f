namespace Orchestrator.Http.Messages;

/// <summary>The changes of the headers of one message. A later change of a header has precedence.</summary>
internal sealed class HeaderEdits
{
    private readonly List<HeaderEdit> _all = [];

    public bool IsEmpty => _all.Count == 0;

    public void Add(params ReadOnlySpan<HeaderEdit> edits) => _all.AddRange(edits);

    public void Clear() => _all.Clear();

    /// <summary>Writes the changed headers of a message, and the empty line after them.</summary>
    public void Write(ByteWriter writer, MessageHead head)
    {
        foreach (ref readonly var line in head.Lines)
            if (!IsReplaced(head.Name(line), 0))
                writer.WriteHeader(head.Name(line), head.Value(line));
        for (var i = 0; i < _all.Count; i++)
            if (_all[i] is { Value.Length: > 0 } edit && !IsReplaced(edit.Name, i + 1))
                writer.WriteHeader(edit.Name, edit.Value);
        writer.Write("\r\n"u8);
    }

    private bool IsReplaced(ReadOnlySpan<byte> name, int from)
    {
        for (var i = from; i < _all.Count; i++)
            if (_all[i].Replaces && HeaderKinds.IsLike(name, _all[i].Name))
                return true;
        return false;
    }
}

namespace Orchestrator.Http.Messages;

/// <summary>The position of one header in the buffer in which it arrived.</summary>
internal readonly record struct HeaderLine(int Start, int NameLength, int ValueStart, int ValueLength, HeaderKind Kind)
{
    public int End => ValueStart + ValueLength;
}

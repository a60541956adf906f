namespace Orchestrator.Cli.Containers;

/// <summary>Recognises the keys by which the user detaches from a container, such as ctrl-p ctrl-q. The first key of
/// this sequence is not sent to the container until the next key shows whether the sequence continues.</summary>
internal sealed class DetachKeys(byte[] keys)
{
    private int _matched;

    /// <param name="text">Keys such as "ctrl-p,ctrl-q" or "ctrl-a,d". An empty string disables detaching.</param>
    public static DetachKeys Parse(string text) => new([.. text.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(Key)]);

    /// <param name="input">The typed input.</param>
    /// <param name="detach">True if the whole sequence was typed. Input after it is dropped.</param>
    /// <returns>The input to forward.</returns>
    public byte[] Pass(ReadOnlySpan<byte> input, out bool detach)
    {
        var passed = new List<byte>(input.Length + keys.Length);
        detach = false;
        foreach (var key in input)
        {
            if (keys.Length > 0 && key == keys[_matched])
            {
                if (++_matched < keys.Length)
                    continue;
                detach = true;
                _matched = 0;
                break;
            }
            passed.AddRange(keys[.._matched]);
            _matched = keys.Length > 0 && key == keys[0] ? 1 : 0;
            if (_matched == 0)
                passed.Add(key);
        }
        return [.. passed];
    }

    private static byte Key(string text)
    {
        if (text.Length == 1)
            return (byte)text[0];
        if (text.Length == 6 && text.StartsWith("ctrl-", StringComparison.Ordinal) && char.ToLowerInvariant(text[5]) is (>= 'a' and <= 'z') or '@' or '[' or '\\' or ']' or '^' or '_')
            return (byte)(char.ToUpperInvariant(text[5]) & 0x1f);
        throw new FormatException($"\"{text}\": expected a letter, or ctrl- and a letter or one of @[\\]^_, with commas between");
    }
}

using Orchestrator.DockerApi.Wire;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Finds the keys with which a user leaves a terminal and lets its program go on.</summary>
internal sealed class DetachKeys(byte[] keys)
{
    private const string Control = "ctrl-";
    private const int ControlMask = 0x1F, KeysMost = 32;

    private int _matched;

    public bool ArePressed => _matched == keys.Length;

    /// <param name="text">Keys such as "ctrl-p,ctrl-q", which are also those for an empty text.</param>
    public static DetachKeys Parse(string text)
    {
        var names = (text.Length > 0 ? text : "ctrl-p,ctrl-q").Split(',');
        return new DetachKeys([.. names.Select(name => name switch
        {
            _ when names.Length > KeysMost =>
                throw DockerException.Invalid($"invalid detach keys: at most {KeysMost} fit"),
            [< '\u0080' and var key] => (byte)key,
            "DEL" => (byte)0x7F,
            [.., (>= 'a' and <= 'z') or '@' or (>= '[' and <= '_')] when name[..^1] == Control =>
                (byte)(name[^1] & ControlMask),
            _ => throw DockerException.Failed($"Invalid escape keys ({text}) provided: expected keys such as ctrl-p,q"),
        })]);
    }

    /// <summary>Returns the bytes for the program. The beginning of the keys waits for the next input.</summary>
    public byte[] Filter(ReadOnlySpan<byte> input)
    {
        var passed = new List<byte>(input.Length);
        for (var i = 0; i < input.Length && !ArePressed; i++)
        {
            if (input[i] != keys[_matched])
            {
                passed.AddRange(keys[.._matched]);
                _matched = 0;
            }
            if (input[i] == keys[_matched])
                _matched++;
            else
                passed.Add(input[i]);
        }
        return [.. passed];
    }
}

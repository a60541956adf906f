namespace Orchestrator.Model.Routes;

/// <summary>A wrong option of a route.</summary>
/// <param name="Key">The keys that lead to the value in a compose file, such as "cors/origins/2".</param>
/// <param name="Value">The value; null if it may hold a credential.</param>
public sealed record OptionError(string Key, string? Value, string Expected)
{
    private const int ShownMax = 60;

    public string Message => Value switch
    {
        null => $"expected {Expected}",
        "" => $"got nothing; expected {Expected}",
        _ => $"got \"{string.Concat(Value.Take(ShownMax).Select(c => char.IsControl(c) ? '?' : c))}\"; "
            + $"expected {Expected}",
    };
}

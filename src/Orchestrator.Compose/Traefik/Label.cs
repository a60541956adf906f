using Orchestrator.Compose.Fields;

namespace Orchestrator.Compose.Traefik;

/// <summary>A label for Traefik. <c>Key</c> is the rest of its name within a <see cref="LabelGroup"/>.</summary>
internal sealed record Label(string Key, string Value, Field Field)
{
    public string[] Items => Value.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    public bool IsTrue => Value.ToLowerInvariant() switch
    {
        "true" or "t" or "1" => true,
        "false" or "f" or "0" => false,
        _ => throw Refuse($"{Key} is \"{Value}\"; expected true or false"),
    };

    /// <summary>Traefik reads a duration without a unit as seconds.</summary>
    public string Duration => Value.All(char.IsAsciiDigit) ? Value + "s" : Value;

    public LabelException Refuse(string reason) => new(Field, reason);
}

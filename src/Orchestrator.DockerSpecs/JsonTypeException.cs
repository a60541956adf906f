namespace Orchestrator.DockerSpecs;

/// <summary>Thrown if a field of a request has a value that Go could not store in it.</summary>
/// <param name="found">Go's word for the type of the value, such as "string" or "bool".</param>
public sealed class JsonTypeException(string found, string message) : FormatException(message)
{
    public string Found => found;
}

namespace Orchestrator.Compose.Yaml;

/// <summary>Ends the loading of a project that has used up its <see cref="Budget"/>.</summary>
internal sealed class TooLargeException(Diagnostic error) : Exception(error.Message)
{
    public Diagnostic Error => error;
}

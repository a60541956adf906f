namespace Orchestrator.Compose;

/// <summary>The JSON schema of the keys that the loader accepts, for editors.</summary>
public static class ComposeSchema
{
    public static string Read()
    {
        using var reader =
            new StreamReader(typeof(ComposeSchema).Assembly.GetManifestResourceStream("compose.schema.json")!);
        return reader.ReadToEnd();
    }
}

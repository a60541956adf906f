namespace Orchestrator.Compose.Fields;

/// <summary>
/// Reads the old form of an external network, volume or secret: <c>external</c> is a mapping with the name of the
/// existing object.
/// </summary>
internal static class ExternalName
{
    /// <summary>Returns the name in the mapping, or an empty text if there is none.</summary>
    public static string Read(Field external)
    {
        var name = "";
        foreach (var entry in external.Entries())
            if (entry.Key != "name")
                entry.RefuseKey(
                    "expected `external: true`, and beside it `name:` with the name of an existing secret, config or "
                    + "volume");
            else if (!entry.IsNull)
                name = entry.Text("a name") ?? "";
        return name;
    }
}

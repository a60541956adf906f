namespace Orchestrator.Oci;

/// <summary>Changes single settings in the config of an image. `docker commit --change` and image builds use
/// them.</summary>
public static class ConfigChanges
{
    private static IEnumerable<string> NoNames => [];

    /// <summary>Sets variables. An existing variable keeps its position in the list.</summary>
    public static ExecutionParameters WithVariables(
        this ExecutionParameters config, IEnumerable<KeyValuePair<string, string>> variables)
    {
        var all = (config.Env ?? []).ToList();
        foreach (var (name, value) in variables)
        {
            var at = all.FindIndex(
                v => v.StartsWith(name, StringComparison.Ordinal) && v.AsSpan(name.Length) is ['=', ..]);
            if (at >= 0)
                all[at] = $"{name}={value}";
            else
                all.Add($"{name}={value}");
        }
        return config with { Env = all };
    }

    public static ExecutionParameters WithLabels(
        this ExecutionParameters config, IEnumerable<KeyValuePair<string, string>> labels)
    {
        var all = new Dictionary<string, string>(config.Labels ?? []);
        foreach (var (name, value) in labels)
            all[name] = value;
        return config with { Labels = all };
    }

    /// <summary>Adds ports in the form "80/tcp".</summary>
    public static ExecutionParameters WithPorts(this ExecutionParameters config, IEnumerable<string> ports) =>
        config with { ExposedPorts = ImportOptions.Keys([.. config.ExposedPorts?.Keys ?? NoNames, .. ports]) };

    public static ExecutionParameters WithVolumes(this ExecutionParameters config, IEnumerable<string> paths) =>
        config with { Volumes = ImportOptions.Keys([.. config.Volumes?.Keys ?? NoNames, .. paths]) };
}

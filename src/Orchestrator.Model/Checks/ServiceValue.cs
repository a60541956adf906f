using Orchestrator.Model.Templating;

namespace Orchestrator.Model.Checks;

/// <summary>A text in the spec of a service that compose files often take from variables.</summary>
/// <param name="Key">The key in the compose file.</param>
/// <param name="Name">The name of a variable or a label; empty for other keys.</param>
internal sealed record ServiceValue(string Key, string Name, string Text)
{
    public string Field => Name.Length > 0 ? $"{Key}.{Name}" : Key;

    public static IEnumerable<ServiceValue> Of(ServiceSpec? spec) => spec?.Container is not { } container ? [] :
    [
        .. container.Environment.Select(pair => new ServiceValue("environment", pair.Key, pair.Value)),
        .. container.SecretEnvironment.Select(pair => new ServiceValue(SecretEnvironment.Key, pair.Key, pair.Value)),
        .. container.Labels.Select(pair => new ServiceValue("labels", pair.Key, pair.Value)),
        .. spec.Labels.Select(pair => new ServiceValue("deploy.labels", pair.Key, pair.Value)),
        Words("command", container.Command), Words("entrypoint", container.Entrypoint),
        Words("healthcheck", container.Healthcheck?.Test ?? []), Words("user", container.User),
        Words("hostname", container.Hostname), Words("working_dir", container.WorkingDir),
        Words("image", container.Image), Words("extra_hosts", container.ExtraHosts),
        Words("x-orc-http", spec.Http.Select(route => route.Host + route.Path)),
    ];

    /// <summary>Returns whether the text is an earlier one from which parts are missing.</summary>
    public bool IsRestOf(string earlier)
    {
        var found = 0;
        foreach (var character in earlier)
            found += found < Text.Length && Text[found] == character ? 1 : 0;
        return found == Text.Length && Text.Length < earlier.Length;
    }

    /// <summary>Returns whether a compose file has set this value at the place of the variable.</summary>
    public bool Has(UnsetVariable unset) => Name.Length == 0
        ? unset.Field.Contains($".{Key}", StringComparison.Ordinal)
        : unset.Field == Name || unset.Field.EndsWith($".{Field}", StringComparison.Ordinal)
            || (unset.Field.Contains($".{Key}[", StringComparison.Ordinal)
                && unset.Text.StartsWith($"{Name}=", StringComparison.Ordinal));

    private static ServiceValue Words(string key, params IEnumerable<string> words) =>
        new ServiceValue(key, "", string.Join(' ', words));
}

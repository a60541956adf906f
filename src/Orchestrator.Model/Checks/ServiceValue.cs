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
        .. WordsOf(spec, container).Where(words => words.Text.Length > 0),
    ];

    private static ServiceValue[] WordsOf(ServiceSpec spec, ContainerSpec container) =>
    [
        Words("command", container.Command), Words("entrypoint", container.Entrypoint),
        Words("healthcheck.test", container.Healthcheck?.Test ?? []), Words("user", container.User),
        Words("hostname", container.Hostname), Words("working_dir", container.WorkingDir),
        Words("image", container.Image), Words("extra_hosts", container.ExtraHosts),
        Words("ports", spec.Ports.Select(port => $"{port.HostIp}:{port.Published}:{port.Target}/{port.Protocol}")),
    ];

    /// <summary>Returns whether the text is an earlier one from which parts are missing.</summary>
    public bool IsRestOf(string earlier)
    {
        var found = 0;
        foreach (var character in earlier)
            found += found < Text.Length && Text[found] == character ? 1 : 0;
        return found == Text.Length && Text.Length < earlier.Length;
    }

    /// <summary>Returns whether a compose file has set this value at the place of the gap.</summary>
    public bool Has(ValueGap gap) => gap.Field == Field
        || (gap.Field.StartsWith($"{Key}[", StringComparison.Ordinal)
            && (Name.Length == 0 || gap.Variable.Text.StartsWith($"{Name}=", StringComparison.Ordinal)));

    private static ServiceValue Words(string key, params IEnumerable<string> words) =>
        new ServiceValue(key, "", string.Join(' ', words));
}

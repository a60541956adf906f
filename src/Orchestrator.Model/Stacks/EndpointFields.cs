namespace Orchestrator.Model.Stacks;

/// <summary>The fields that decide how clients reach a service, as text for users.</summary>
internal static class EndpointFields
{
    public static void Add(Dictionary<string, string> fields, ServiceSpec spec)
    {
        fields["endpoint_mode"] = spec.DnsRoundRobin ? "dnsrr" : "";
        fields["x-orc-prefer"] = spec.PreferLocal ? "local" : "";
        fields["x-orc-sticky"] = spec.Sticky ? "client" : "";
        fields["x-orc-allow"] = spec.Allow is { } allow ? $"[{string.Join(", ", allow.Services)}]" : "";
    }
}

using System.Text.RegularExpressions;
using Orchestrator.Compose.Services;

namespace Orchestrator.Compose.Traefik;

/// <summary>Traefik's own setting exposedByDefault decides whether it serves a service without traefik.enable.
/// </summary>
internal static partial class Exposure
{
    /// <summary>Returns the reason to doubt that such a service is meant to be public, or null.</summary>
    public static string? FindDoubt(StackDraft stack, IEnumerable<LabelledService> services) =>
        !stack.HasOwnTraefikMode ? "only the cluster's setting asks for routes"
        : services.Any(service => service.IsEnabled) ? "other services have that label"
        : EntryPoints.SettingsOf(stack.Spec.Services).Any(OptIn().IsMatch) ? "Traefik has exposedByDefault=false"
        : null;

    [GeneratedRegex(@"exposedbydefault=(false|f|0)\b", RegexOptions.IgnoreCase)]
    private static partial Regex OptIn();
}

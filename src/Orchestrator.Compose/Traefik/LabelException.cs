using Orchestrator.Compose.Fields;

namespace Orchestrator.Compose.Traefik;

/// <summary>A label has no equal in x-orc-http, so its router must not become a route.</summary>
internal sealed class LabelException(Field place, string reason) : Exception(reason)
{
    public Field Place => place;
}

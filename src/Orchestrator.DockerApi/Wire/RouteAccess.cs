namespace Orchestrator.DockerApi.Wire;

/// <summary>The right that a route needs.</summary>
internal enum RouteAccess
{
    Root,

    /// <summary>The route changes nothing, but shows the whole node.</summary>
    Read,

    /// <summary>The route changes nothing, and itself hides what the caller must not see.</summary>
    OwnStack,
}

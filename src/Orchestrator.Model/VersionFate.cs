namespace Orchestrator.Model;

/// <summary>A fate tells whether a version of a service has worked.</summary>
public enum VersionFate
{
    /// <summary>The version has not proved itself yet, or was replaced before it could.</summary>
    Starting,

    /// <summary>A replica has served, so it may have changed data. The rollout is not complete.</summary>
    HasServed,

    /// <summary>The rollout was complete.</summary>
    Good,

    /// <summary>The cluster has rolled the version back, or a failure has paused its rollout.</summary>
    Failed,

    /// <summary>The version was good, but a person has taken it back.</summary>
    Undone,
}

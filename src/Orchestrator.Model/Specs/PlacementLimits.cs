namespace Orchestrator.Model.Specs;

/// <summary>Limits for the placement fields of specs.</summary>
public static class PlacementLimits
{
    /// <summary>Priorities range from minus this number to this number. The default is 0.</summary>
    public const int PriorityMax = 1000;

    /// <summary>Returns whether the name is allowed for a generic resource, such as "gpu", "nvidia.com/gpu" or
    /// "licence_seats".</summary>
    public static bool IsResourceName(string name) =>
        name.Length is > 0 and <= 63 && char.IsAsciiLetterOrDigit(name[0]) && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or '/');
}

using System.Reflection;

namespace Orchestrator.Model.Upgrading;

/// <summary>
/// The releases beside which this one works. Of two programs, the newer one decides, because only it knows both.
/// </summary>
public static class ReleaseWindow
{
    /// <summary>The release before this one. Older servers, agents and clients are refused.</summary>
    public const string Oldest = "0.7.0";

    /// <summary>The highest format level that the release <see cref="Oldest"/> knows.</summary>
    public const int OldestLevel = FormatLevel.Seventh;

    /// <summary>Tells the user how a program gets into the window.</summary>
    public const string Remedy = $"upgrade it to release {Oldest} first, one release at a time";

    public static string Own { get; } = typeof(ReleaseWindow).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    /// <summary>True if the text is the version of a release before <see cref="Oldest"/>.</summary>
    public static bool IsTooOld(string? version) => version is not null && ReleaseVersion.IsValid(version)
        && ReleaseVersion.Order.Compare(version.Split('-')[0], Oldest) < 0;

    /// <summary>Returns the message for a program that calls this one, or null if its release is accepted.</summary>
    public static string? RefuseCaller(string? version) => !IsTooOld(version) ? null
        : $"this program has release {version}, and release {Own} on the other side works with none before {Oldest}; "
            + $"install release {Oldest} or {Own} here";

    /// <summary>Returns the message about a program that this one has called, and whose release is too old.</summary>
    /// <param name="subject">Such as "the server at 10.0.0.1:4600".</param>
    public static string RefuseCalled(string subject) =>
        $"{subject} has a release before {Oldest}, with which release {Own} does not work; {Remedy}";

    /// <summary>
    /// Returns the reason why a server must not run beside the others, or null. If the cluster has left the old levels,
    /// an old server cannot read its log and stops by itself, so it must not stop this one.
    /// </summary>
    /// <param name="others">The answers of the other servers.</param>
    /// <param name="ownLevel">The format level of this server's state, or 0 if it is not known yet.</param>
    public static string? RefuseServers(
        IReadOnlyList<(string Address, GetClusterInfoResponse Info)> others, int ownLevel) =>
        ownLevel >= OldestLevel || others.Any(other => other.Info.FormatLevel >= OldestLevel) ? null
        : others.Where(other => other.Info.KnownLevel < OldestLevel)
            .Select(other => RefuseCalled($"the server at {other.Address}")).FirstOrDefault();
}

using System.Text.RegularExpressions;

namespace Orchestrator.Model.Validation;

/// <summary>The options of a tmpfs mount that have no field of their own in the spec.</summary>
public static partial class TmpfsOptions
{
    public const string Accepted =
        "size=BYTES, size=PERCENT%, mode=OCTAL, uid=N, gid=N, nr_inodes=N, ro, rw, or exec, suid, dev or atime with or "
        + "without \"no\"";

    public static bool IsKnown(string option) => Known().IsMatch(option);

    /// <summary>Returns whether each tmpfs has this option anyway.</summary>
    public static bool IsDefault(string option) => option is "nosuid" or "nodev" or "exec" or "async";

    [GeneratedRegex(
        @"^(?:(?:no)?(?:exec|suid|dev|atime|diratime|relatime|strictatime)|[ug]id=[0-9]{1,9}"
        + @"|nr_inodes=[0-9]{1,9}[kKmM]?|size=[0-9]{1,3}%)\z")]
    private static partial Regex Known();
}

namespace Orchestrator.Model.Specs;

/// <summary>The names that the networks of a stack have in the cluster.</summary>
public static class NetworkNames
{
    public const string Accepted = "1 to 127 letters, digits, '-', '_' or '.', beginning with a letter or digit";

    private const int LengthMax = 127;

    // Networks of the cluster cannot have these names, because they have another meaning for `orc run --network`.
    private static readonly string[] s_words = ["bridge", "default", "host", "machine", "none"];

    /// <summary>Returns the name of a network in the whole cluster, such as "shop_back", or the name that the compose
    /// file gives it.</summary>
    public static string IdOf(string stack, NetworkSpec network) => IdOf(stack, network.Name, network.Id);

    public static string IdOf(string stack, NetworkAttachment attachment) => IdOf(stack, attachment.Network, attachment.NetworkId);

    /// <summary>Returns the ids of all networks that a replica joins, in the order of the spec.</summary>
    public static IEnumerable<string> IdsOf(string stack, ServiceSpec spec) => spec.Networks.Select(a => IdOf(stack, a));

    public static bool IsGood(string id) =>
        id.Length is > 0 and <= LengthMax && char.IsAsciiLetterOrDigit(id[0]) && id.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    /// <summary>Returns the problem with a name that a user chose for a network of the cluster, or null if the name is
    /// valid.</summary>
    public static string? Error(string id)
    {
        if (!IsGood(id))
            return $"'{id}' is no name for a network; it must be {Accepted}";
        return s_words.Contains(id) ? $"'{id}' cannot be a network's name, as `orc run --network {id}` means something else; choose another" : null;
    }

    private static string IdOf(string stack, string name, string id) => id.Length > 0 ? id : $"{stack}_{name}";
}

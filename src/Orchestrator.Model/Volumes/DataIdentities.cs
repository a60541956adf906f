using System.Security.Cryptography;
using System.Text;

namespace Orchestrator.Model.Volumes;

/// <summary>Makes and compares the identities of data.</summary>
public static class DataIdentities
{
    private const int LineageMost = 32, MarkBytes = 6, TextMost = 32;
    private const ulong GenerationMost = 1UL << 48;

    public static DataOrder Compare(DataIdentity one, DataIdentity other)
    {
        if (one.Id != other.Id)
            return DataOrder.Unrelated;
        if (one.Generation == other.Generation)
            return MarkOf(one) == MarkOf(other) ? DataOrder.Same : DataOrder.Unknown;
        if (ComesFrom(one, other))
            return DataOrder.Newer;
        return ComesFrom(other, one) ? DataOrder.Older : DataOrder.Unknown;
    }

    /// <summary>Returns whether an identity that a node has reported is within the limits.</summary>
    public static bool IsGood(DataIdentity? identity) => identity is null
        || (identity is { Generation: <= GenerationMost, Lineage.Count: <= LineageMost }
            && identity.Lineage.Append(identity.Id).All(IsMark));

    internal static DataIdentity First(string id, string origin) =>
        new DataIdentity { Id = id, Generation = 1, Lineage = { Hash($"{id} {origin}") } };

    /// <summary>Returns a generation that is newer than all given ones, and has the id of the first.</summary>
    /// <param name="origin">Tells the event apart from all others, also from those of a restored cluster.</param>
    /// <param name="earlier">The identities that it replaces.</param>
    internal static DataIdentity Next(string origin, params IReadOnlyList<DataIdentity> earlier)
    {
        var heads = earlier.SelectMany(identity => identity.Lineage.TakeLast(1)).Distinct().ToList();
        var marks = earlier.Reverse().SelectMany(identity => identity.Lineage).Except(heads).Concat(heads);
        return new DataIdentity
        {
            Id = earlier[0].Id,
            Generation = earlier.Max(identity => identity.Generation) + 1,
            Lineage = { marks.Append(Hash($"{MarkOf(earlier[0])} {origin}")).TakeLast(LineageMost) },
        };
    }

    internal static string Hash(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, MarkBytes);

    private static bool ComesFrom(DataIdentity later, DataIdentity earlier) => later.Generation > earlier.Generation
        && (earlier.Generation == 0 || later.Lineage.Contains(MarkOf(earlier)));

    private static string MarkOf(DataIdentity identity) => identity.Lineage.LastOrDefault("");

    private static bool IsMark(string text) =>
        text.Length is > 0 and <= TextMost && text.All(char.IsAsciiLetterOrDigit);
}

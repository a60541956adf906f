using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

public sealed class DataIdentitiesTests
{
    private static readonly DataIdentity s_first = DataIdentities.First("data", "a");

    // Each generation continues one earlier generation, or two of them as after a user's choice.
    [Fact]
    public void A_copy_is_newer_exactly_if_it_comes_from_the_other() =>
        Gen.Select(Gen.Int[0, 99], Gen.Int[0, 99], Gen.Bool).Array[1, 25].Seeded().Sample(steps =>
        {
            List<(DataIdentity Identity, HashSet<int> Ancestors)> all = [(s_first, [])];
            foreach (var (one, other, merges) in steps)
            {
                int[] parents = merges ? [one % all.Count, other % all.Count] : [one % all.Count];
                var next = DataIdentities.Next($"event {all.Count}", [.. parents.Select(i => all[i].Identity)]);
                all.Add((next, [.. parents, .. parents.SelectMany(i => all[i].Ancestors)]));
            }
            DataOrder Expected(int one, int other)
            {
                if (all[one].Ancestors.Contains(other))
                    return DataOrder.Newer;
                if (all[other].Ancestors.Contains(one))
                    return DataOrder.Older;
                return one == other ? DataOrder.Same : DataOrder.Unknown;
            }
            for (var one = 0; one < all.Count; one++)
                for (var other = 0; other < all.Count; other++)
                    Assert.Equal(Expected(one, other), DataIdentities.Compare(all[one].Identity, all[other].Identity));
        });

    [Fact]
    public void A_long_history_stays_small_and_a_forgotten_ancestor_has_no_order()
    {
        List<DataIdentity> all = [s_first];
        while (all.Count < 100)
            all.Add(DataIdentities.Next("a move", all[^1]));

        Assert.All(all, identity => Assert.True(DataIdentities.IsGood(identity)));
        Assert.Equal(DataOrder.Newer, DataIdentities.Compare(all[^1], all[^30]));
        Assert.Equal(DataOrder.Unknown, DataIdentities.Compare(all[^1], s_first));
    }

    [Fact]
    public void Old_files_of_an_earlier_release_are_older_than_each_generation_of_their_data()
    {
        Assert.Equal(DataOrder.Older, DataIdentities.Compare(new DataIdentity { Id = "data" }, s_first));
        Assert.Equal(DataOrder.Unrelated, DataIdentities.Compare(new DataIdentity { Id = "other" }, s_first));
    }

    [Theory]
    [InlineData("abc", 1, "m", 32, true)]
    [InlineData("", 1, "m", 1, false)]
    [InlineData("a\nb", 1, "m", 1, false)]
    [InlineData("123456789012345678901234567890123", 1, "m", 1, false)]
    [InlineData("abc", ulong.MaxValue, "m", 1, false)]
    [InlineData("abc", 1, "", 1, false)]
    [InlineData("abc", 1, "m", 33, false)]
    public void A_reported_identity_has_limits(string id, ulong generation, string mark, int marks, bool isGood) =>
        Assert.Equal(isGood, DataIdentities.IsGood(
            new DataIdentity { Id = id, Generation = generation, Lineage = { Enumerable.Repeat(mark, marks) } }));
}

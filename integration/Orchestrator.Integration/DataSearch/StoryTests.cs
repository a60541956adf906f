using Xunit;

namespace Orchestrator.Integration.DataSearch;

public sealed class StoryTests
{
    private static readonly Story[] s_stories = [.. Enumerable.Range(1, 200).Select(Story.Of)];

    [Fact]
    public void A_seed_always_gives_the_same_story_and_its_neighbour_another()
    {
        Assert.Equal(Text(Story.Of(7)), Text(Story.Of(7)));
        Assert.Equal(s_stories.Length, s_stories.Select(Text).Distinct().Count());
    }

    [Fact]
    public void Each_act_meets_each_gap_and_each_kind_of_standby()
    {
        var later = s_stories.SelectMany(story => story.Steps).SelectMany(step => step.Incidents.Skip(1)).ToList();
        Assert.All(Enum.GetValues<Act>(), act =>
        {
            var own = later.FindAll(incident => incident.Act == act);
            Assert.Equal(Enum.GetValues<Gap>(), own.Select(incident => incident.Gap).Distinct().Order());
            Assert.Equal(2, own.Select(incident => incident.Data).Where(Project.HasStandby).Distinct().Count());
        });
    }

    [Fact]
    public void No_backup_is_older_than_the_join_of_a_node() => Assert.All(s_stories, story =>
    {
        Assert.True(story.Steps[0].Saves);
        Assert.DoesNotContain(story.Steps.Zip(story.Steps.Skip(1)), two => two.First.ReplacesNode && !two.Second.Saves);
        Assert.DoesNotContain(story.Steps, step => step.ReplacesNode && step.Has(Act.RestoreCluster));
    });

    [Fact]
    public void Each_edit_meets_each_way_and_each_kind_of_data()
    {
        var steps = Enumerable.Range(1000, 400).SelectMany(seed => EditStory.Of(seed)?.Steps ?? []);

        Assert.Equal(
            Enum.GetValues<Edit>().Length * Enum.GetValues<Way>().Length * EditStory.Kinds.Count,
            steps.DistinctBy(step => (step.Edit, step.Way, step.Data)).Count());
    }

    private static string Text(Story story) => string.Join('\n', story.Steps);
}

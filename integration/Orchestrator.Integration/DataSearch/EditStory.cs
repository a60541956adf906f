using System.Security.Cryptography;

namespace Orchestrator.Integration.DataSearch;

/// <summary>A story in which people edit a stack with all kinds of data, and never accept a risk.</summary>
internal sealed record EditStory(IReadOnlyList<EditStep> Steps)
{
    private const int FirstSeed = 1000, StepCount = 8;

    public static IReadOnlyList<DataKind> Kinds { get; } = [DataKind.Manual, DataKind.Directory, DataKind.Unnamed];

    /// <summary>Returns null for the seeds that have a <see cref="Story"/>: the low ones, and the even ones.</summary>
    public static EditStory? Of(int seed)
    {
        if (seed < FirstSeed || seed % 2 == 0)
            return null;
        var random = new Random(BitConverter.ToInt32(SHA256.HashData(BitConverter.GetBytes(seed))));
        T Pick<T>(IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];
        EditStep Draw(int _) =>
            new EditStep(Pick(Enum.GetValues<Edit>()), Pick(Kinds), Pick(Enum.GetValues<Way>()), random.Next(6) == 0);
        return new EditStory([.. Enumerable.Range(0, StepCount).Select(Draw)]);
    }
}

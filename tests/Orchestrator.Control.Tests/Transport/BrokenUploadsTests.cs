using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Transport;

public sealed class BrokenUploadsTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public void A_part_is_taken_once_and_the_oldest_makes_room()
    {
        using var broken = new BrokenUploads<MemoryStream>(most: 2, _time);
        MemoryStream[] parts = [new(), new(), new()];
        foreach (var (index, part) in parts.Index())
            broken.Keep($"{index}", part);

        Assert.Equal([null, parts[1], parts[2], null], "0122".Select(key => broken.Take($"{key}")).ToList());
        Assert.Equal([false, true, true], parts.Select(part => part.CanRead));
    }

    [Fact]
    public void A_part_that_nobody_takes_is_disposed_after_ten_minutes()
    {
        using var broken = new BrokenUploads<MemoryStream>(most: 2, _time);
        var (forgotten, taken) = (new MemoryStream(), new MemoryStream());
        broken.Keep("forgotten", forgotten);
        broken.Keep("taken", taken);
        broken.Take("taken");

        _time.Advance(TimeSpan.FromMinutes(10));

        Assert.Equal((false, true), (forgotten.CanRead, taken.CanRead));
        Assert.Null(broken.Take("forgotten"));
    }
}

using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Tests.Engine.Volumes.Pool;

public sealed class VolumePoolTests
{
    [Fact]
    public async Task A_pool_that_was_nearly_full_takes_new_files_when_most_data_is_gone()
    {
        await using var lab = await PoolLab.OpenAsync();
        var (volumes, pool) = (lab.Engine.Volumes, lab.Engine.Volumes.Pool);
        volumes.CreatePooled("data");
        var files = Enumerable.Range(0, 36).Select(number => volumes.FileOf("data", $"large{number}")).ToList();
        files.ForEach(file => File.WriteAllBytes(file, []));
        foreach (var file in files.TakeWhile(_ => pool.FreeBytes > 10 * PoolLab.Mebibyte))
        {
            DurableFile.Allocate(file, 10 * PoolLab.Mebibyte);
            pool.Sync();
        }
        // Each block group keeps some data, so btrfs can use none of them for metadata.
        foreach (var file in files.Where((_, number) => number % 4 != 0))
            File.Delete(file);
        pool.Sync();

        pool.CheckRoom();

        for (var number = 0; number < 50; number++)
            volumes.WriteRandom("data", $"empty{number}", 0);
        Assert.InRange(pool.FreeBytes, PoolLab.PoolBytes / 3, PoolLab.PoolBytes);
    }
}

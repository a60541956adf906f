using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Volumes;
using Orchestrator.Engine.Volumes;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Volumes;

public sealed class NodeDataTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory();

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void A_new_session_deletes_no_files_by_the_orders_of_an_earlier_one()
    {
        var volumes = new VolumeStore(_directory.FullName);
        var data = new NodeData(volumes, () => [], () => false, TimeProvider.System, NullLogger.Instance);
        data.Apply(new DataOrders { Deletable = { "old" } });
        Assert.Equal(["old"], volumes.ReplacedFiles.Deletable);

        data.BeginSession();

        Assert.Empty(volumes.ReplacedFiles.Deletable);
    }
}

using Orchestrator.Agent.Sleeping;
using Xunit;

namespace Orchestrator.Tests.Agent.Sleeping;

public sealed class WrittenFileTests : IDisposable
{
    private readonly string _layer = Directory.CreateTempSubdirectory("orc-layer-").FullName;

    public void Dispose() => Directory.Delete(_layer, recursive: true);

    [Theory]
    [InlineData("/app/db.sqlite", 0, true), InlineData("/tmp/upload", 60, true)]
    [InlineData("/etc/nginx/conf.d/default.conf", 0, false), InlineData("/var/log/app.log", 60, false)]
    [InlineData("/app/__pycache__/main.pyc", 60, false)]
    public void A_file_is_data_unless_the_program_makes_it_again(string path, int seconds, bool isData)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_layer + path)!);
        File.WriteAllText(_layer + path, "text");
        File.WriteAllText($"{_layer}/mounted.conf", "");
        File.CreateSymbolicLink($"{_layer}/link", AppContext.BaseDirectory);

        var found = WrittenFiles.Find(_layer, DateTimeOffset.UtcNow.AddSeconds(-seconds).ToUnixTimeMilliseconds());

        Assert.Equal(isData ? path : null, found);
    }
}

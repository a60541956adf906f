using Grpc.Core;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Transport;

public sealed class CallReaderTests
{
    [Fact]
    public async Task No_read_outlives_its_call_or_begins_after_it()
    {
        var client = new SilentClient();
        var reader = new CallReader<string>(client);
        var waiting = reader.MoveNext(TestContext.Current.CancellationToken);

        await reader.DisposeAsync();

        Assert.Equal(1, client.EndedReads);
        await Assert.ThrowsAsync<IOException>(() => waiting);
        await Assert.ThrowsAsync<IOException>(() => reader.MoveNext(TestContext.Current.CancellationToken));
        Assert.Equal(1, client.EndedReads);
    }

    private sealed class SilentClient : IAsyncStreamReader<string>
    {
        public int EndedReads { get; private set; }

        public string Current => "";

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            await Task.Delay(TimeSpan.FromMinutes(1), cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            EndedReads++;
            cancellationToken.ThrowIfCancellationRequested();
            return false;
        }
    }
}

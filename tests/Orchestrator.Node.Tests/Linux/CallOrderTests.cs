using Xunit;
using Xunit.Sdk;

namespace Orchestrator.Tests.Linux;

public sealed class CallOrderTests
{
    private const string Trace = """
        7     rename("/a", "/b" <unfinished ...>
        12345 fsync(3</during> <unfinished ...>
        7     <... rename resumed>)             = 0
        7     fsync(4</failed> <unfinished ...>
        12345 <... fsync resumed>)              = 0
        12345 +++ exited with 0 +++
        7     <... fsync resumed>)              = -1 EIO (Input/output error)
        7     fsync(5</after>) = 0
        7     fsync(6</endless> <unfinished ...>
        """;

    private readonly CallOrder _calls = new(SystemCall.ParseAll(Trace.Split('\n')));

    [Fact]
    public void A_call_that_another_thread_interrupts_is_found()
    {
        _calls.Find("rename", "\"/b\")");
        _calls.Find("fsync", "/after>");
    }

    [Theory]
    [InlineData("/during>")]
    [InlineData("/failed>")]
    [InlineData("/endless>")]
    public void A_call_counts_only_if_it_begins_after_the_previous_call_and_succeeds(string path)
    {
        _calls.Find("rename");
        Assert.Throws<FailException>(() => _calls.Find("fsync", path));
    }
}

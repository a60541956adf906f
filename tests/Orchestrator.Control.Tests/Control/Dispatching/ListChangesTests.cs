using System.Runtime.CompilerServices;
using Orchestrator.Control.Dispatching;
using Xunit;

namespace Orchestrator.Tests.Control.Dispatching;

public sealed class ListChangesTests
{
    [Fact]
    public void Sessions_at_different_lists_each_share_their_result()
    {
        string[] first = ["a"], second = ["b"], now = ["b", "c"];

        var (far, near) = (Between(first, now), Between(second, now));

        Assert.Equal(("bc", "a", "c"), (string.Concat(far.Put), string.Concat(far.Removed), string.Concat(near.Put)));
        Assert.Same(far, Between(first, now));
        Assert.Same(near, Between(second, now));
        Assert.Equal(["b"], Between(first, second).Put);
    }

    [Fact]
    public void A_list_that_no_session_has_is_freed()
    {
        string[] first = ["a"], last = ["c"];

        var middle = PassAnotherList(first, last);
        GC.Collect();

        Assert.False(middle.IsAlive);
        GC.KeepAlive((first, last));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference PassAnotherList(string[] first, string[] last)
    {
        string[] middle = ["b"];
        Between(first, middle);
        Between(middle, last);
        return new WeakReference(middle);
    }

    private static ListChanges.Changes<string> Between(string[] before, string[] now) =>
        ListChanges.Between(before, now, id => id);
}

using System.Collections.Concurrent;
using Orchestrator.Execution;
using Xunit;

namespace Orchestrator.Tests.Execution;

public sealed class BackgroundWorkTests
{
    [Fact]
    public void A_detached_task_reports_its_failure_but_not_the_end_of_its_owner()
    {
        var (reported, before) = (new ConcurrentQueue<Exception>(), BackgroundWork.Report);
        Exception[] errors = [new IOException(), new OperationCanceledException(), new ObjectDisposedException("it")];
        BackgroundWork.Report = reported.Enqueue;
        try
        {
            foreach (var error in errors)
            {
                var work = new TaskCompletionSource();
                work.Task.Detach();
                work.SetException(error);
            }
        }
        finally
        {
            BackgroundWork.Report = before;
        }

        // Other tests run in this process, too.
        Assert.Equal([errors[0]], reported.Intersect(errors));
    }
}

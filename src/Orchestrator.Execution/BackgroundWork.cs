namespace Orchestrator.Execution;

/// <summary>Reports the failures of work for which no caller waits.</summary>
public static class BackgroundWork
{
    /// <summary>A program with a log replaces this once, at its start.</summary>
    public static Action<Exception> Report { get; set; } =
        error => Console.Error.WriteLine($"work in the background has failed: {error.Message}");

    /// <summary>Lets a task end by itself. It runs once; a loop belongs to a <see cref="Supervisor"/>.</summary>
    public static void Detach(this Task task)
    {
        if (!task.IsCompletedSuccessfully)
            task.ContinueWith(
                ReportFailure, CancellationToken.None,
                TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default);
    }

    // A cancellation or a disposed object means that the owner of the task has ended, and no longer needs it.
    private static void ReportFailure(Task task)
    {
        foreach (var error in task.Exception!.InnerExceptions)
            if (error is not (OperationCanceledException or ObjectDisposedException))
                Report(error);
    }
}

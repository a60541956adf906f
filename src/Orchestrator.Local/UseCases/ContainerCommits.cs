using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Images;
using Orchestrator.Model;
using Orchestrator.Oci;

namespace Orchestrator.Local.UseCases;

/// <summary>Makes images from containers of this machine.</summary>
internal sealed class ContainerCommits(LocalTable table, TimeProvider clock)
{
    private static readonly TimeSpan s_ending = TimeSpan.FromSeconds(5);

    /// <returns>The new image. It has the settings of the container.</returns>
    public async Task<StoredImage> CommitAsync(CommitRequest request, CancellationToken cancellation)
    {
        var runner = table.Find(request.Container);
        var image = table.Around.ImageOf(runner.Record)
            ?? throw LocalRefusal.Conflict($"the image of container {runner.Name} is no longer on this machine");
        if (runner.Container is not { IsReleased: false } container)
            throw LocalRefusal.Conflict(
                $"container {runner.Name} has no files: they were deleted, or it could not be set up");
        var commit = new ImageCommit(
            image, container.ChangesDirectory, Settings(request, runner.Record.Spec, image),
            Step(request, runner.Record),
            request.Reference.Length > 0 ? Parse(request.Reference) : null);
        var isPaused = request.Pause && runner.IsRunning && runner.Run is { IsPaused: false }
            && await TryPauseAsync(runner, container, cancellation);
        try
        {
            var made = await table.Around.Images.CommitAsync(commit, cancellation);
            runner.Tell("commit", ("imageID", made.Digest.ToString()));
            return made;
        }
        finally
        {
            if (isPaused)
                await ResumeAsync(runner);
        }
    }

    // A container that is just ending cannot be paused, and need not be.
    private async Task<bool> TryPauseAsync(LocalRunner runner, Container container, CancellationToken cancellation)
    {
        try
        {
            await runner.PauseAsync(true);
            return true;
        }
        catch (Exception e) when (e is LocalRefusal or ContainerException)
        {
            if (await Task.WhenAny(container.Ended, Task.Delay(s_ending, clock, cancellation)) != container.Ended)
                throw;
            return false;
        }
    }

    private static async Task ResumeAsync(LocalRunner runner)
    {
        try
        {
            await runner.PauseAsync(false);
        }
        catch (Exception e) when (e is LocalRefusal || (e is ContainerException && !runner.IsRunning))
        {
            // The container need not be resumed, because a user has resumed or killed it during the commit.
        }
    }

    private static ExecutionParameters Settings(CommitRequest request, LocalSpec spec, StoredImage image)
    {
        try
        {
            return ConfigInstructions.Apply(ContainerSettings.Of(spec, image.Config), request.Changes);
        }
        catch (FormatException e)
        {
            throw LocalRefusal.Invalid(e.Message);
        }
    }

    private HistoryEntry Step(CommitRequest request, LocalRecord record) => new()
    {
        Created = clock.GetUtcNow(),
        CreatedBy = string.Join(' ', record.Command),
        Author = request.Author.Length > 0 ? request.Author : null,
        Comment = request.Message.Length > 0 ? request.Message : null,
    };

    private static ImageReference Parse(string text)
    {
        if (!ImageReference.TryParse(text, out var reference, out var error))
            throw LocalRefusal.Invalid(error);
        return reference.Digest is null ? reference
            : throw LocalRefusal.Invalid(
                $"image reference \"{text}\": a new image cannot be named by a digest; use a tag");
    }
}

using Orchestrator.Dockerfiles;
using Orchestrator.Engine.Building.Layers;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building;

/// <summary>Reports one step of a build: its state, its output, and the progress of downloads.</summary>
internal sealed class StepReporter(IBuildCaller caller, StepReport step, string file, TimeProvider clock)
    : IProgress<StepOutput>, IProgress<PullProgress>
{
    private readonly long _since = clock.GetTimestamp();
    private readonly Dictionary<Digest, PullProgress> _layers = [];

    /// <summary>Runs the step and reports its end. An error gets the line and the text of the step.</summary>
    /// <param name="work">Returns whether the result came from the cache.</param>
    public async Task RunAsync(Func<Task<bool>> work)
    {
        caller.Report(step);
        try
        {
            var isCached = await work();
            End(isCached ? StepState.Cached : StepState.Done);
        }
        catch (OperationCanceledException)
        {
            End(StepState.Cancelled);
            throw;
        }
        catch (DockerfileException e)
        {
            End(StepState.Failed, e.Reason);
            throw;
        }
        catch (Exception e) when (e is BuildException or ContainerException or NetworkFullException
            or InvalidDataException or LinuxException or IOException or FormatException)
        {
            End(StepState.Failed, e.Message);
            throw new BuildException($"{file}:{step.Line}: {step.Text}: {e.Message}", e);
        }
    }

    public void Warn(string message) => caller.Warn($"{file}:{step.Line}: {message}");

    public void Report(StepOutput value) => caller.Write(step.Id, value.Data, value.IsError);

    public void Report(PullProgress value)
    {
        lock (_layers)
        {
            // Count the bytes of each layer once. The download and the unpacking both report them.
            if (value.Stage == PullStage.Downloading || !_layers.ContainsKey(value.Layer))
                _layers[value.Layer] = value;
            caller.Report(step with
            {
                Bytes = _layers.Values.Sum(l => l.Bytes),
                Total = _layers.Values.Sum(l => l.Total),
            });
        }
    }

    private void End(StepState state, string error = "") =>
        caller.Report(step with { State = state, Time = clock.GetElapsedTime(_since), Error = error });
}

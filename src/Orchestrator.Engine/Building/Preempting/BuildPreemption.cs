using System.Diagnostics;
using Orchestrator.Engine.Containers;
using Orchestrator.Execution;

namespace Orchestrator.Engine.Building.Preempting;

/// <summary>Runs the <see cref="PreemptionProcess"/> until this object is disposed. Builds that end at once, and builds
/// on a machine without other containers, need no such process.</summary>
internal sealed class BuildPreemption : IDisposable
{
    private static readonly TimeSpan s_delay = TimeSpan.FromMilliseconds(200);

    private readonly Lock _lock = new();
    private readonly string _program;
    private readonly ContainerEngine _engine;
    private readonly ITimer _timer;
    private Process? _process;
    private bool _isEnded;

    /// <param name="program">The path of the program orcd.</param>
    public BuildPreemption(string program, ContainerEngine engine, TimeProvider clock)
    {
        (_program, _engine) = (program, engine);
        lock (_lock)
            _timer = clock.CreateTimer(_ => StartIfNeeded(), null, s_delay, s_delay);
    }

    /// <summary>The id of the process; null if it does not run.</summary>
    public int? Pid
    {
        get
        {
            lock (_lock)
                return _process?.Id;
        }
    }

    public void Dispose()
    {
        _timer.Dispose();
        lock (_lock)
        {
            _isEnded = true;
            // A normal end would need more CPU time, which an idle process may lack.
            _process?.Kill();
            _process?.StandardInput.Dispose();
            _process?.Dispose();
            _process = null;
        }
    }

    private void StartIfNeeded()
    {
        lock (_lock)
        {
            if (_isEnded || _process is not null
                || !_engine.Containers.Any(c => c is { State: ContainerState.Running, Record.IsIdle: false }))
                return;
            try
            {
                _process = new OutsideProgram(
                    _program, PreemptionProcess.Command, _engine.IdleGroup.Path, _engine.CgroupPath)
                {
                    Pipes = ProgramPipes.Input,
                }.Start();
                _timer.Dispose();
            }
            catch (ProgramException)
            {
                // The machine lacks memory or processes now. The build can go on, and the timer tries again.
            }
        }
    }
}

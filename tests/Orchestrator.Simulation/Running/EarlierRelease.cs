using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;
using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Running;

/// <summary>Applies the log with the Orchestrator.Model.dll of the last release, as one of its servers would.</summary>
internal sealed class EarlierRelease
{
    private readonly AssemblyLoadContext _context = new AssemblyLoadContext("earlier release");
    private readonly ConditionalWeakTable<ClusterState, object> _states = [];
    private readonly MethodInfo _read, _apply, _digest;

    public EarlierRelease(string modelPath)
    {
        // Both releases must use the same protobuf library, which the default context has.
        var directory = Path.GetDirectoryName(Path.GetFullPath(modelPath))!;
        foreach (var project in new[] { "Units", "Protos", "Model" })
            _context.LoadFromAssemblyPath(Path.Combine(directory, $"Orchestrator.{project}.dll"));
        _read = Find(typeof(ClusterState)).GetMethod(nameof(ClusterState.FromSnapshot))!;
        _digest = Find(typeof(ClusterState)).GetMethod(nameof(ClusterState.Digest))!;
        _apply = Find(typeof(ChangeApplication)).GetMethod(nameof(ChangeApplication.Apply))!;
    }

    /// <summary>Applies the change that led from one state to the other here, and returns the digest that the earlier
    /// release gets.</summary>
    public byte[] Follow(ClusterState before, Change change, ulong revision, ulong term, ClusterState after)
    {
        var own = _states.GetValue(before, state => _read.Invoke(null, [Translate(state.ToSnapshot())])!);
        var result = (ITuple)_apply.Invoke(null, [own, Translate(change), revision, term])!;
        _states.AddOrUpdate(after, result[0]!);
        return (byte[])_digest.Invoke(result[0], [])!;
    }

    private Type Find(Type own) => _context.LoadFromAssemblyName(new AssemblyName(own.Assembly.GetName().Name!))
        .GetType(own.FullName!, throwOnError: true)!;

    private IMessage Translate(IMessage message)
    {
        var translated = (IMessage)Activator.CreateInstance(Find(message.GetType()))!;
        translated.MergeFrom(message.ToByteArray());
        return translated;
    }
}

using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;
using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Running;

/// <summary>Applies the log with the Orchestrator.Model.dll of an earlier release, as a server of that release
/// would.</summary>
internal sealed class EarlierRelease
{
    private readonly MethodInfo _parse, _apply, _digest;
    private readonly object _parser;
    private readonly ConditionalWeakTable<ClusterState, object> _states = [];
    private readonly object _empty;

    public EarlierRelease(string modelPath)
    {
        var context = new AssemblyLoadContext("earlier release");
        // Both releases must use the same protobuf library, which the default context has.
        var model = context.LoadFromAssemblyPath(Path.GetFullPath(modelPath));
        var state = model.GetType("Orchestrator.Model.ClusterState")!;
        var change = model.GetType(typeof(Change).FullName!)!;
        _empty = state.GetProperty(nameof(ClusterState.Empty))!.GetValue(null)!;
        _parser = change.GetProperty(nameof(Change.Parser))!.GetValue(null)!;
        _parse = _parser.GetType().GetMethod(nameof(MessageParser.ParseFrom), [typeof(byte[])])!;
        _apply = state.GetMethod("Apply")!;
        _digest = state.GetMethod(nameof(ClusterState.Digest))!;
    }

    /// <summary>Applies the change that led from one state to the other here, and returns the digest that the earlier
    /// release gets.</summary>
    public byte[] Follow(ClusterState before, Change change, ulong revision, ulong term, ClusterState after)
    {
        var own = _states.TryGetValue(before, out var known) ? known : _empty;
        var result = (ITuple)_apply.Invoke(own, [_parse.Invoke(_parser, [change.ToByteArray()]), revision, term])!;
        _states.AddOrUpdate(after, result[0]!);
        return (byte[])_digest.Invoke(result[0], [])!;
    }
}

using System.Collections;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Google.Protobuf.Reflection;
using Orchestrator.Model.Reporting;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Users;

/// <summary>Removes from an answer what its reader must not see. It visits all messages in the answer, so that it also
/// covers new methods.</summary>
/// <param name="admitted">The stack that the call is about, for messages that name none.</param>
public sealed class AnswerMask(ClusterState state, Rights rights, string admitted = Rights.Cluster)
{
    private readonly ForeignNames _names = new(state, rights);

    /// <returns>A copy, because answers share their messages with the state.</returns>
    public T Apply<T>(T answer)
        where T : class
    {
        if (answer is LogLine or FoundLines or ExecOutput or CopyChunk or VolumeData or PortData
            or RunLogPart { Run: null })
            return answer;
        // An export has hidden its values itself, and any other change of its text would change the stack.
        if (answer is ExportStackResponse)
            return answer;
        var bytes = ((IMessage)answer).ToByteString();
        if (rights.OwnsCluster && !PrivateText.IsIn(bytes.Span))
            return answer;
        var copy = ((IMessage)answer).Descriptor.Parser.ParseFrom(bytes);
        Visit(copy, null);
        return (T)copy;
    }

    /// <summary>Returns the text of an error with the private words that the reader may see.</summary>
    public string ApplyToError(string text) => Treat(text, admitted);

    private string Treat(string text, string stack) =>
        rights.SeesWords(stack) ? PrivateText.Show(text) : PrivateText.Hide(text);

    private void Visit(IMessage message, string? stack)
    {
        stack = StackOf(message) ?? stack;
        if (!rights.SeesValues(stack ?? Rights.Cluster))
            SpecValues.Hide(message);
        if (!rights.Has(Right.View, Rights.Cluster))
            HideOthers(message);
        // Earlier releases have stored these messages without marks.
        if (message is Observed observed && !rights.SeesWords(stack ?? admitted))
            observed.Message = ReportedWords.Protect(observed);
        if (message is EgressRefusals refusals && !rights.SeesWords(stack ?? admitted))
            refusals.Targets.Clear();
        foreach (var field in message.Descriptor.Fields.InDeclarationOrder())
            if (field.FieldType == FieldType.Message)
                foreach (var inner in MessagesIn(field.Accessor.GetValue(message)))
                    Visit(inner, stack);
            else if (field.FieldType == FieldType.String && message.Descriptor.File != ServiceSpec.Descriptor.File)
                TreatTexts(message, field, stack ?? admitted);
    }

    private void TreatTexts(IMessage message, FieldDescriptor field, string stack)
    {
        var value = field.Accessor.GetValue(message);
        if (value is string text && Treat(text, stack) is var treated && treated != text)
            field.Accessor.SetValue(message, treated);
        for (var i = 0; value is IList<string> texts && i < texts.Count; i++)
            texts[i] = Treat(texts[i], stack);
    }

    internal static IEnumerable<IMessage> MessagesIn(object? value) => value switch
    {
        IMessage message => [message],
        IDictionary map => map.Values.OfType<IMessage>(),
        IList list => list.OfType<IMessage>(),
        _ => [],
    };

    private static string? StackOf(IMessage message) => message switch
    {
        Stack stack => stack.Name,
        StackSpec spec => spec.Name,
        Service service => service.Stack,
        Replica replica => replica.Stack,
        FoundReplica found => found.Stack,
        EndpointStatus endpoint => endpoint.Stack,
        Network network => network.Stack,
        Secret secret => secret.Stack,
        Finding finding => finding.Stack,
        GitRun run => run.Stack,
        ClusterEvent happened => happened.Stack,
        ClusterVolume volume => volume.Stack,
        EgressRefusals refusals => ServiceIds.StackOf(refusals.ServiceId),
        FailedStart failure => ServiceIds.StackOf(failure.ServiceId),
        _ => null,
    };

    private void HideOthers(IMessage message)
    {
        switch (message)
        {
            case Replica replica: replica.Message = Explain(replica); break;
            case Observed observed: observed.Message = _names.Hide(observed.Message); break;
            case Rollout rollout: rollout.Message = _names.Hide(rollout.Message); break;
            case ServiceVersion version: version.Message = _names.Hide(version.Message); break;
            case Run run: run.Message = _names.Hide(run.Message); break;
            case Finding finding: finding.Problem = _names.Hide(finding.Problem); break;
            case Risk risk: (risk.Problem, risk.Remedy) = (_names.Hide(risk.Problem), _names.Hide(risk.Remedy)); break;
            case ClusterEvent happened: happened.Text = _names.Hide(happened.Text); break;
            case NodeVerdict verdict: Hide(verdict); break;
            case VolumeProgress progress: Hide(progress); break;
            case PlannedAction action: Hide(action.Placement); break;
            case PlanStackResponse plan: Hide(plan.Warnings); break;
            case ApplyStackResponse apply: Hide(apply.Warnings); break;
            case ScaleServiceResponse scale: Hide(scale.Warnings); break;
            case SteerRolloutResponse steer: Hide(steer.Warnings); break;
            case StackVerdict verdict: Hide(verdict.Services); break;
            case ListNodesResponse nodes: nodes.Troubles.Clear(); break;
            case LocalImage image: image.UsedBy.Clear(); image.References.Clear(); break;
        }
    }

    private void Hide(VolumeProgress progress) =>
        (progress.Step, progress.Warning) = (_names.Hide(progress.Step), _names.Hide(progress.Warning));

    // The failure may be that of another stack.
    private void Hide(NodeVerdict verdict) => (verdict.Refusal, verdict.StartFailure) =
        (_names.Hide(verdict.Refusal), verdict.StartFailure.Length > 0 ? PrivateText.Hidden : "");

    // The other service may be gone, so its name cannot be looked up.
    private string Explain(Replica replica) => replica.Reason switch
    {
        ReplicaReason.Preempted => "stopped for a service with a higher priority",
        ReplicaReason.RoomIsMade => "waits until replicas with a lower priority have stopped",
        _ => _names.Hide(replica.Message),
    };

    private void Hide(RepeatedField<string> texts)
    {
        for (var i = 0; i < texts.Count; i++)
            texts[i] = _names.Hide(texts[i]);
    }
}

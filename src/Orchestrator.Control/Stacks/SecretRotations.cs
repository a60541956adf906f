using Orchestrator.Control.Calls;
using Orchestrator.Control.Secrets;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Stacks;

namespace Orchestrator.Control.Stacks;

/// <summary>Answers <c>orc secret rotate</c> with an apply, so that a rollback can undo it.</summary>
internal sealed class SecretRotations(ReplicatedStore store, StackCalls stacks, Func<DataKey> key)
{
    public async Task<ApplyStackResponse> RotateAsync(
        RotateSecretRequest request, Caller caller, CancellationToken stop)
    {
        await store.ReadBarrierAsync(stop);
        var state = store.State;
        var lastApply = StackCalls.AppliesOf(state, request.Stack)[^1];
        Check(state.Stacks[request.Stack], request.Name);
        var value = GeneratedSecrets.CreateValue();
        var next = key().Seal(SecretKind.Secret, request.Stack, request.Name, value.Span, template: false);
        next.Generated = true;
        var spec = SecretRotation.SpecAfter(state, next);
        stacks.Confine(caller, state).Check(spec);
        StackResolver.Validate(new PutStack { Spec = spec, Secrets = { next }, RotatedSecret = next.Name }, state);
        var stack = new ResolvedStack(spec, state, [next], new ProjectAnswer())
        {
            RotatedSecret = next.Name, IsEdit = true, Way = ApplyWay.Cli, TextVersion = lastApply.TextVersion,
            Consent = new Consent(request.Accept),
        };
        return await stacks.CommitAsync(stack, request.RequestId, caller, stop);
    }

    private static void Check(Stack stack, string name)
    {
        if (stack.Preview is not null)
            throw Refusals.Invalid($"{stack.Name} is a preview, which gets new values when it is made anew");
        var names = stack.Spec.Secrets.Where(secret => secret.Generate).Select(secret => secret.Name).ToList();
        if (!names.Contains(name))
            throw Refusals.NotFound(
                $"stack {stack.Name} has no secret '{ShortText.Line(name, 64)}' with {LastingSecrets.Key}; "
                + (names.Count > 0 ? $"it has {string.Join(", ", names)}" : "change its file, and apply again"));
    }
}

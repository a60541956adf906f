using Orchestrator.Model.Secrets;
using Orchestrator.Model.State;
using Part = Orchestrator.Model.RemoveStackPartRequest.PartOneofCase;

namespace Orchestrator.Model.Stacks;

/// <summary>Decides how one object leaves a stack. The stack ends with its last object.</summary>
public sealed class PartRemoval(ClusterState state, RemoveStackPartRequest request, string user)
{
    private readonly StackSpec _rest = StackMerge.Add(state, new() { Name = request.Stack });

    /// <summary>Returns text such as "service web".</summary>
    public static string Describe(RemoveStackPartRequest request) => $"{request.PartCase} ".ToLowerInvariant()
        + request.Service + request.Network + request.Secret + request.Config;

    public (IReadOnlyList<Operation> Operations, Refusal? Refusal) Decide() => request.PartCase switch
    {
        Part.Service => RemoveService(),
        Part.Network => RemoveNetwork(),
        Part.Secret => RemoveSecret(SecretKind.Secret, request.Secret),
        Part.Config => RemoveSecret(SecretKind.Config, request.Config),
        _ => ([], Refuse.Invalid($"stack {request.Stack}: name a service, network, secret or config to remove")),
    };

    private bool IsEmpty => _rest.Services.Count == 0
        && (request.WithImplied || _rest.Networks.All(network => network.External))
        && _rest.Secrets.All(secret => secret.ExternalName.Length > 0);

    private Refusal Missing => Refuse.NotFound($"stack {request.Stack} has no {Describe(request)}");

    private (IReadOnlyList<Operation>, Refusal?) RemoveService()
    {
        if (_rest.Services.FirstOrDefault(spec => spec.Name == request.Service) is not { } service)
            return ([], Missing);
        _rest.Services.Remove(service);
        var implied = _rest.Secrets.Where(secret => request.WithImplied && StackMerge.IsOfRoutes(service, secret));
        foreach (var secret in implied.ToList())
            _rest.Secrets.Remove(secret);
        // The spec stays as it is, because it would be invalid if another service depends on this one.
        return (IsEmpty ? PutRest()
            : [new() { RemoveService = new() { ServiceId = ServiceIds.Of(request.Stack, service.Name) } }], null);
    }

    private (IReadOnlyList<Operation>, Refusal?) RemoveNetwork()
    {
        if (state.Networks.Values.FirstOrDefault(n => (n.Stack, n.Name) == (request.Stack, request.Network))
            is not { } network)
            return ([], Missing);
        if (NetworkUsers.Of(state, network).FirstOrDefault(service => !service.Removing) is { } service)
            return ([], Refuse.Conflict($"network {network.Id} is in use by service {service.Id}"));
        // A network that is not listed ends with its last replica.
        return (_rest.Networks.FirstOrDefault(spec => spec.Name == network.Name) is { } listed
            && _rest.Networks.Remove(listed) ? PutRest() : [], null);
    }

    private (IReadOnlyList<Operation>, Refusal?) RemoveSecret(SecretKind kind, string name)
    {
        if (_rest.Secrets.FirstOrDefault(s => (s.Kind, s.Name, s.ExternalName) == (kind, name, "")) is not { } secret)
            return ([], Missing);
        if (_rest.Services.FirstOrDefault(service => StackMerge.Uses([service], secret)) is { } service)
            return ([], Refuse.Conflict(
                $"{SecretRules.Name(kind)} {name} is in use by service {ServiceIds.Of(request.Stack, service.Name)}"));
        _rest.Secrets.Remove(secret);
        return (PutRest(), null);
    }

    // The expected revision also protects the removal of the stack, which has no such check of its own.
    private Operation[] PutRest()
    {
        var put = new PutStack
        {
            Spec = _rest, ExpectedRevision = state.Stacks[request.Stack].Revision, AppliedBy = user,
            Parts = { Describe(request) },
        };
        return IsEmpty ? [new() { PutStack = put }, new() { RemoveStack = new() { Name = request.Stack } }]
            : [new() { PutStack = put }];
    }
}

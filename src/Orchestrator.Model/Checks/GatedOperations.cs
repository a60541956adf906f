namespace Orchestrator.Model.Checks;

/// <summary>Tells which changes the leader examines before it proposes them. The others come from agents and
/// loops all the time, and cannot give a service other data.</summary>
public static class GatedOperations
{
    public static bool IsGated(Operation operation) => operation.KindCase switch
    {
        Operation.KindOneofCase.PutStack or Operation.KindOneofCase.SteerRollout or Operation.KindOneofCase.UpdateImage
            or Operation.KindOneofCase.UpdateNode or Operation.KindOneofCase.ScaleService => true,
        Operation.KindOneofCase.ChangeAccounts => operation.ChangeAccounts.UpdatePolicy is not null,
        _ => false,
    };
}

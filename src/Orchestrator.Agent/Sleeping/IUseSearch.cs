namespace Orchestrator.Agent.Sleeping;

/// <summary>What <see cref="SleepWatch"/> needs from its node. Tests let a look end at a chosen moment.</summary>
internal interface IUseSearch
{
    /// <inheritdoc cref="Endpoints.EndpointTable.NoticeCallsAsync"/>
    Task NoticeCallsAsync(Action called);

    /// <inheritdoc cref="Endpoints.EndpointTable.TakeCalledAsync"/>
    Task<IReadOnlyList<string>> TakeCalledAsync();

    /// <summary>Finds the use of these services since the last look. Only one call may run at a time.</summary>
    /// <returns>Null if a part of the node has not answered.</returns>
    Task<Findings?> LookAsync(IReadOnlyCollection<string> serviceIds);
}

namespace Orchestrator.Registry.Storing;

/// <summary>The repositories and users that the endpoints serve. They are in a directory or in a cluster.</summary>
internal interface IRegistryStorage
{
    /// <param name="authorization">The header Authorization of the request.</param>
    /// <exception cref="RefusedRequestException">The login is missing or wrong.</exception>
    Task<Caller> LogInAsync(string? authorization, CancellationToken cancellation);

    /// <summary>Lists the repositories with images in ordinal order.</summary>
    /// <param name="after">Only names after this one are returned; null for all.</param>
    /// <param name="most">The largest number of names; null for all.</param>
    Task<IReadOnlyList<string>> ListAsync(Caller caller, string? after, int? most, CancellationToken cancellation);

    /// <summary>Returns a repository, which need not exist.</summary>
    IRepository Find(Caller caller, string name);
}

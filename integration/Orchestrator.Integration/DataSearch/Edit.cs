namespace Orchestrator.Integration.DataSearch;

/// <summary>The changes that people make to a stack in an <see cref="EditStory"/>.</summary>
internal enum Edit
{
    /// <summary>Only a variable of the services changes.</summary>
    Setting,
    RenameData,
    RenameService,
    RenameServiceAndData,
    RenameStack,
    RemoveAndApply,
    Undo,
    RollBack,
    Drain,
    Prune,
}

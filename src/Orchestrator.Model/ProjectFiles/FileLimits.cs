namespace Orchestrator.Model.ProjectFiles;

/// <summary>The limits for the files that are sent with a stack.</summary>
public static class FileLimits
{
    /// <summary>The limits of one path. Clients, servers and agents hold its whole archive in memory.</summary>
    public const int BytesMost = 64 << 20, EntriesMost = 20_000;

    /// <summary>The limits of all paths of a stack.</summary>
    public const int StackBytesMost = 256 << 20, PathsMost = 200;

    /// <summary>Archives up to these sizes, alone and together, are stored in the servers' state.</summary>
    public const int SmallBytesMost = 64 << 10, AllSmallBytesMost = 512 << 10;

    /// <summary>The size of all lists of files in a request. A plan cannot show the files of further paths.</summary>
    public const int ListingBytesMost = 4 << 20;

    /// <summary>The number of paths of a stack about which the nodes are asked.</summary>
    public const int ExaminedMost = 2000;

    /// <summary>The number of files that a plan shows for a directory.</summary>
    public const int EditsShown = 20;

    /// <summary>The size of the messages in which a large archive is sent.</summary>
    public const int PartBytes = 1 << 19;

    /// <summary>The header with the number of bytes that the leader has of an upload that broke off.</summary>
    public const string KeptHeader = "x-orc-kept";
}

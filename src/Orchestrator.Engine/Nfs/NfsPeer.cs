namespace Orchestrator.Engine.Nfs;

/// <summary>A node whose clients may reach a server through one of the <see cref="NfsNetworks"/>.</summary>
public readonly record struct NfsPeer(int Node, bool IsEncrypted);

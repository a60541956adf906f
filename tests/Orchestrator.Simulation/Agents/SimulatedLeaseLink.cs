using Orchestrator.Model;
using Orchestrator.Simulation.Links;

namespace Orchestrator.Simulation.Agents;

/// <summary>The connection over which a standby extends the owner's lease. It has the pauses of the real one, and
/// leaves all decisions to the real <c>LeaseGrants</c> and <c>NodeLease</c>.</summary>
internal sealed class SimulatedLeaseLink(SimulatedAgent agent, StandbyOrder first)
{
    private const long StepMs = 500, IdleMs = 15_000, RetryMs = 1000, PatienceMs = 4000, IdlePatienceMs = 30_000;

    private SimulatedStream? _stream;
    private SimulatedAgent? _owner;
    private long _answeredMs, _ownerAnsweredMs;
    private int _turn;

    /// <summary>The newest order for the group. Null: the link has ended.</summary>
    public StandbyOrder? Order => agent.Copies.Orders.Followed.FirstOrDefault(IsSame);

    public bool IsSame(StandbyOrder order) => order.PeerId == first.PeerId && order.Volumes.Equals(first.Volumes);

    public void Step()
    {
        var isIdle = _stream is not null && !agent.Grants.IsCutOff && agent.Machine.BootMs - _answeredMs < IdleMs;
        if (Order is not { } order)
            _stream?.CloseByClient();
        else if (!order.ExtendsLease || isIdle)
            Next(StepMs, Step);
        else
            Offer(order);
    }

    private void Offer(StandbyOrder order)
    {
        var isNew = _stream is null;
        if ((isNew ? Connect() : _stream) is not { } stream)
        {
            Fail();
            return;
        }
        var owner = _owner!;
        var extends = !isNew && agent.Cluster.Rules.TryGrant(agent.Grants, order);
        Next(isNew || !agent.Grants.IsCutOff ? IdlePatienceMs : PatienceMs, Fail);
        stream.SendUp(() => owner.Do(() => Answer(owner, stream, extends)));
    }

    // Only a server can give the ticket for a new connection.
    private SimulatedStream? Connect()
    {
        _owner = agent.Cluster.Machine(first.PeerId)!.Agent;
        if (agent.ConnectedSinceMs is null || _owner is null
            || !agent.Cluster.Network.ReachBoth(agent.NodeId, first.PeerId))
            return null;
        var stream = agent.Cluster.Network.Open(agent.NodeId, first.PeerId);
        stream.OnClientClosed = () => DoIfOpen(stream, Fail);
        _ownerAnsweredMs = 0;
        return _stream = stream;
    }

    private void Answer(SimulatedAgent owner, SimulatedStream stream, bool extends)
    {
        if (owner.Copies.OwnedFor(agent.NodeId, first) is not { } owned)
        {
            stream.CloseByServer();
            return;
        }
        if (stream != _stream)
            return;
        if (extends && _ownerAnsweredMs > 0 && owned.ExtendsLease)
            owner.Lease.Extend(owned.Volumes.Select(volume => volume.Name), _ownerAnsweredMs);
        _ownerAnsweredMs = owner.Machine.BootMs;
        stream.SendDown(() => DoIfOpen(stream, NoteAnswer));
    }

    private void NoteAnswer()
    {
        _answeredMs = agent.Machine.BootMs;
        Next(StepMs, Step);
    }

    private void Fail()
    {
        _stream?.CloseByClient();
        _stream = null;
        Next(RetryMs, Step);
    }

    private void DoIfOpen(SimulatedStream stream, Action action) => agent.Do(() =>
    {
        if (stream == _stream)
            action();
    });

    // The action takes the place of the one that was planned before.
    private void Next(long delayMs, Action action)
    {
        var turn = ++_turn;
        agent.After(delayMs, () =>
        {
            if (turn == _turn)
                action();
        });
    }
}

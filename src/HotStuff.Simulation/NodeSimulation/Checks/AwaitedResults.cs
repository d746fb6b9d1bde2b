using HotStuff.Client;
using HotStuff.ClientProtocol;
using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>
/// Checks that the replicas keep the results of every batch that its client may still retry. It asks the reference execution, so it does
/// not depend on faults that make a client lose its replies.
/// </summary>
internal sealed class AwaitedResults(NodeWorld world)
{
    private readonly List<(SimulatedProcess Process, ReconnectingClient Client)> _clients = [];

    // What was unanswered at the first commit of each block, and so also when the block's batches were signed.
    private readonly Dictionary<BlockId, Submit[]> _unanswered = [];

    public ReconnectingClient Watch(SimulatedProcess process, ReconnectingClient client)
    {
        _clients.Add((process, client));
        return client;
    }

    public void Committed(Block block)
    {
        if (block.IsEmpty || !world.Genesis.Limits.SignedCommands)
            return;
        _unanswered[block.Id] = [.. _clients.Where(one => !one.Process.IsDead).SelectMany(one => one.Client.Connected?.Unanswered ?? [])];
    }

    /// <summary>Checks the states of a replay while they pass.</summary>
    public IEnumerable<ReplicatedState> Check(IEnumerable<ReplicatedState> replay)
    {
        var mayBeEvicted = false;
        foreach (var state in replay)
        {
            mayBeEvicted |= state.KeptResultBytes > state.Limits.KeptResultBytes / 2;
            if (state.Last is { } block && _unanswered.Remove(block.Id, out var batches) && !mayBeEvicted)
                Array.ForEach(batches, batch => RequireKept(batch.Batch.Memory, state));
            yield return state;
        }
    }

    private void RequireKept(ReadOnlyMemory<byte> encoded, ReplicatedState state)
    {
        var batch = CommandBatch.TryRead(ref encoded, int.MaxValue)!;
        // An epoch may have narrowed the window.
        if (state.FindResults(batch) is not { Execution: { } execution }
            || batch.FirstSequence <= state.HighestExecuted(batch.Client) - state.Limits.ClientWindow)
        {
            return;
        }

        world.Count("awaited results");
        if (execution == default)
            world.Fail(Checks.KeepsResults, $"after height {state.Height.Number}, a retry of the unanswered batch {batch} gets no results");
    }
}

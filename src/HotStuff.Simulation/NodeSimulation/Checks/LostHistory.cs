using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>What one restore has given up: everything above the block that the owners approved. None of it may return.</summary>
internal sealed class LostHistory(NodeWorld world, Block approved, IEnumerable<Block> committed) : IExecutionObserver
{
    private readonly ILookup<ClientId, BatchKey> _batches = committed.Where(block => block.Height > approved.Height)
        .SelectMany(block => block.Batches).ToLookup(batch => batch.Client, batch => batch.Key);

    private readonly HashSet<BlockId> _blocks = [.. committed.Where(block => block.Height > approved.Height).Select(block => block.Id)];
    private long _sequence;

    public int Commands => _batches.Sum(batches => batches.Sum(batch => batch.Count));

    public bool Has(Block block) => _blocks.Contains(block.Id)
        || (block.Epoch == approved.Epoch && block.Height > approved.Height
            && (EpochChange.In(block) is not { } change || EpochChange.SalvageOf(change) is null));

    public void Begin(in CommandContext context, long sequence, ReadOnlySpan<byte> command) => _sequence = sequence;

    public void Executed(in CommandContext context, ReadOnlySpan<byte> command, ReadOnlySpan<byte> result)
    {
        if (context.Height > approved.Height
            && _batches[context.Client].Any(batch => batch.FirstSequence <= _sequence && _sequence < batch.FirstSequence + batch.Count))
        {
            world.Fail(Checks.OneHistory, $"the lost command {_sequence} of {context.Client} has run at height {context.Height.Number}");
        }
    }
}

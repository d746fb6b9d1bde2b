using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>A safety-relevant action. proofs/HotStuff.dfy defines the legal steps (docs/internals/proofs.md).</summary>
internal closed record SafetyStep(Epoch Epoch)
{
    /// <summary>The replica started, or began an epoch.</summary>
    public sealed record Started(Epoch Epoch, ReplicaId Replica, string Protocol, ImmutableArray<ReplicaId> Members, RecordOutline Record)
        : SafetyStep(Epoch);

    /// <summary>A block arrived.</summary>
    public sealed record Received(Epoch Epoch, BlockOutline Block) : SafetyStep(Epoch);

    /// <summary>The record is durable.</summary>
    public sealed record Wrote(Epoch Epoch, RecordOutline Record) : SafetyStep(Epoch);

    /// <summary>A vote was sent or counted.</summary>
    public sealed record Voted(Epoch Epoch, VoteStatement Vote) : SafetyStep(Epoch);

    /// <summary>A complaint was sent or counted.</summary>
    public sealed record Complained(Epoch Epoch, View View) : SafetyStep(Epoch);

    /// <summary>A proposal was sent.</summary>
    public sealed record Proposed(Epoch Epoch, BlockId Block) : SafetyStep(Epoch);

    /// <summary>Blocks were committed, oldest first.</summary>
    public sealed record Committed(Epoch Epoch, ImmutableArray<BlockId> Blocks) : SafetyStep(Epoch);

    /// <summary>An end share was sent.</summary>
    public sealed record Closed(Epoch Epoch, BlockId Closing) : SafetyStep(Epoch);

    /// <summary>A recovery request was answered.</summary>
    public sealed record Answered(Epoch Epoch, ReplicaId To) : SafetyStep(Epoch);
}

/// <summary>A <see cref="SafetyRecord"/> without signatures. View 0 means none.</summary>
internal sealed record RecordOutline(
    VoteStatement? LastVote,
    VoteStatement? LastProposal,
    View HighestComplaint,
    VoteStatement Lock,
    VoteStatement HighQc,
    View HighTc,
    View Floor)
{
    public View? Reserved => LastProposal is { View: var view, Block: var block } && block == SafetyRecord.AnyBlock ? view : null;

    public static RecordOutline Of(SafetyRecord record) => new(
        record.LastVote?.Statement,
        record.LastProposal,
        record.HighestComplaint,
        record.Lock.Statement,
        record.HighQc.Statement,
        record.HighTc?.View ?? View.Genesis,
        record.Floor);
}

/// <summary>Kind of block payload.</summary>
internal enum BlockContent
{
    Nothing,

    Commands,

    Change,
}

/// <summary>A block's place in the chain.</summary>
internal sealed record BlockOutline(BlockId Id, View View, VoteStatement Justify, BlockContent Content)
{
    public static BlockOutline Of(Block block) => new(
        block.Id,
        block.View,
        block.Justify.Statement,
        EpochChange.In(block) is not null ? BlockContent.Change : block.IsEmpty ? BlockContent.Nothing : BlockContent.Commands);
}

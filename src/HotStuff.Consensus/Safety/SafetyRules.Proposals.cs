namespace HotStuff.Consensus;

/// <content>
/// Leaders never propose twice in a view, even across crashes. A proposal therefore awaits the disk, unless an earlier write reserved its
/// view. After a crash, reservations count as used.
/// </content>
internal sealed partial class SafetyRules
{
    /// <summary>The record without its unused reservation; null if none.</summary>
    internal SafetyRecord? WithoutReservation =>
        _reserved is { } view ? Guard.CheckRecord(Record with { LastProposal = Reservation(view.Previous) }) : null;

    /// <summary>The highest view in which this replica may have proposed.</summary>
    private View LastProposed =>
        Record.LastProposal is not { View: var last } ? View.Genesis : last == _reserved ? last.Previous : last;

    /// <summary>Whether a block that this replica proposed is newer than the record.</summary>
    public bool HasForgotten(Block own) => own.View > Record.Floor && own.View > LastProposed;

    /// <summary>Signs a proposal; null if it might equivocate. A stateful signer may also refuse because of an unsent proposal.</summary>
    public Proposal? SignProposal(Block block)
    {
        var statement = new VoteStatement(block.Epoch, block.View, block.Id, rules.Phases[0]);
        if (!Decisions.MayPropose(block.View.Number, LastProposed.Number, isLast: statement == Record.LastProposal, Record.Floor.Number))
            return null;

        var signature = Guard.SignProposal(statement);
        if (signature == Signature.None)
            return null;
        Record = Record with { LastProposal = statement };
        _reserved = null;
        return new Proposal(block, rules.ViewOpenedBy(block.Justify) == block.View ? null : HighTc, signature);
    }

    /// <summary>Reserves a view, effective once <see cref="Record"/> is durable.</summary>
    internal void Reserve(View view)
    {
        if (view <= LastProposed)
            return;
        Record = Record with { LastProposal = Reservation(view) };
        _reserved = view;
    }

    internal bool HasReserved(View view) => _reserved == view;

    private VoteStatement Reservation(View view) => new(Record.Epoch, view, SafetyRecord.AnyBlock, rules.Phases[0]);
}

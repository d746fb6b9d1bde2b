using HotStuff.Consensus;

namespace HotStuff.Signer;

/// <summary>A statement that can contradict another one of the same replica.</summary>
internal abstract record RecordedStatement
{
    private RecordedStatement()
    {
    }

    /// <summary>Parses untrusted bytes; null unless they are the canonical encoding for a history of this chain.</summary>
    public static RecordedStatement? TryRead(ChainId chain, StatementKind kind, ReadOnlySpan<byte> bytes)
    {
        var reader = new CanonicalReader(bytes);
        reader.Take(reader.Byte());
        reader.Digest();
        var epoch = new Epoch(new CanonicalReader(bytes[reader.Position..]).Int64());
        RecordedStatement? statement =
            kind == StatementKind.Vote ? new Vote(reader.ReadVote())
            : kind == StatementKind.Complaint ? new Complaint(reader.ReadComplaint())
            : kind == StatementKind.Proposal ? ReadProposal(ref reader)
            : kind == StatementKind.Checkpoint ? new Checkpoint(reader.ReadCheckpoint())
            : kind == StatementKind.End ? new End(ReadEnd(ref reader))
            : null;
        var history = reader.AtEnd ? default : reader.Digest();
        var isWhole = reader.AtEnd && epoch >= Epoch.Genesis && statement is not Vote { Statement.Phase: > Phase.Commit };
        return isWhole && statement is not null && bytes.SequenceEqual(statement.Bytes(new(chain, history))) ? statement : null;
    }

    public static Proposal ReadProposal(ref CanonicalReader reader) =>
        new(new Epoch(reader.Int64()), new View(reader.Int64()), new BlockId(reader.Digest()));

    public static EndStatement ReadEnd(ref CanonicalReader reader) => new(
        new Epoch(reader.Int64()), new Height(reader.Int64()), new BlockId(reader.Digest()), new BlockId(reader.Digest()), reader.Digest());

    private byte[] Bytes(SigningScope scope) => this switch
    {
        Vote vote => scope.Vote(vote.Statement),
        Complaint complaint => scope.Complaint(complaint.Statement),
        Proposal proposal => scope.Proposal(proposal.Epoch, proposal.View, proposal.Block),
        Checkpoint checkpoint => scope.Checkpoint(checkpoint.Statement),
        End end => scope.End(end.Statement),
        _ => [],
    };

    public sealed record Vote(VoteStatement Statement) : RecordedStatement;

    public sealed record Complaint(ComplaintStatement Statement) : RecordedStatement;

    public sealed record Proposal(Epoch Epoch, View View, BlockId Block) : RecordedStatement;

    public sealed record Checkpoint(CheckpointStatement Statement) : RecordedStatement;

    public sealed record End(EndStatement Statement) : RecordedStatement;
}

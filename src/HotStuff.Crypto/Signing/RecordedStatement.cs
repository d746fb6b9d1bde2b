using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>A statement that can contradict another one of the same replica.</summary>
internal abstract record RecordedStatement
{
    private RecordedStatement()
    {
    }

    /// <summary>Parses untrusted bytes; null unless they are the canonical <see cref="SignedBytes"/> encoding for this chain.</summary>
    public static RecordedStatement? TryRead(ChainId chain, StatementKind kind, ReadOnlySpan<byte> bytes)
    {
        var reader = new CanonicalReader(bytes);
        reader.Take(reader.Byte());
        reader.Digest();
        var epoch = new Epoch(reader.Int64());
        RecordedStatement? statement =
            kind == StatementKind.Vote
                ? new Vote(new VoteStatement(epoch, new View(reader.Int64()), new BlockId(reader.Digest()), (Phase)reader.Byte()))
            : kind == StatementKind.Complaint ? new Complaint(new ComplaintStatement(epoch, new View(reader.Int64())))
            : kind == StatementKind.Proposal ? new Proposal(epoch, new View(reader.Int64()), new BlockId(reader.Digest()))
            : kind == StatementKind.Checkpoint
                ? new Checkpoint(new CheckpointStatement(epoch, new Height(reader.Int64()), new BlockId(reader.Digest()), reader.Digest()))
            : kind == StatementKind.End
                ? new End(new EndStatement(
                    epoch, new Height(reader.Int64()), new BlockId(reader.Digest()), new BlockId(reader.Digest()), reader.Digest()))
            : null;
        var isWhole = reader.AtEnd && epoch >= Epoch.Genesis && statement is not Vote { Statement.Phase: > Phase.Commit };
        return isWhole && statement is not null && bytes.SequenceEqual(statement.Bytes(chain)) ? statement : null;
    }

    protected abstract byte[] Bytes(ChainId chain);

    public sealed record Vote(VoteStatement Statement) : RecordedStatement
    {
        protected override byte[] Bytes(ChainId chain) => SignedBytes.Vote(chain, Statement);
    }

    public sealed record Complaint(ComplaintStatement Statement) : RecordedStatement
    {
        protected override byte[] Bytes(ChainId chain) => SignedBytes.Complaint(chain, Statement);
    }

    public sealed record Proposal(Epoch Epoch, View View, BlockId Block) : RecordedStatement
    {
        protected override byte[] Bytes(ChainId chain) => SignedBytes.Proposal(chain, Epoch, View, Block);
    }

    public sealed record Checkpoint(CheckpointStatement Statement) : RecordedStatement
    {
        protected override byte[] Bytes(ChainId chain) => SignedBytes.Checkpoint(chain, Statement);
    }

    public sealed record End(EndStatement Statement) : RecordedStatement
    {
        protected override byte[] Bytes(ChainId chain) => SignedBytes.End(chain, Statement);
    }
}

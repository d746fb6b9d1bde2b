namespace HotStuff.Consensus;

/// <summary>
/// The <see cref="SignedBytes"/> of one history of a chain. A restore can use epoch numbers again, so from then on each statement about an
/// epoch ends with the <see cref="ProtocolLimits.HistoryId"/>.
/// </summary>
internal readonly record struct SigningScope(ChainId Chain, Digest History)
{
    public byte[] Vote(VoteStatement statement) => Bind(SignedBytes.Vote(Chain, statement));

    public byte[] Complaint(ComplaintStatement statement) => Bind(SignedBytes.Complaint(Chain, statement));

    public byte[] Status(Epoch epoch, View view, VotedBlock? last) => Bind(SignedBytes.Status(Chain, epoch, view, last));

    public byte[] Proposal(Epoch epoch, View view, BlockId block) => Bind(SignedBytes.Proposal(Chain, epoch, view, block));

    public byte[] Checkpoint(CheckpointStatement statement) => Bind(SignedBytes.Checkpoint(Chain, statement));

    public byte[] End(EndStatement statement) => Bind(SignedBytes.End(Chain, statement));

    /// <summary>Completes the bytes of any statement that names an epoch.</summary>
    public byte[] Bind(byte[] statement) => History == default ? statement : [.. statement, .. History.ToArray()];
}

using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>
/// A quorum's statuses, which identify the possibly committed block that a new view must extend. Carried as a justify of
/// <see cref="Phase.Status"/>.
/// </summary>
/// <param name="View">New view.</param>
/// <param name="Statuses">Statuses by strictly ascending signer.</param>
/// <remarks>
/// <para>
/// Rule. Extend the most often named block of the highest view. If that view has several blocks, its leader equivocated: ignore its status
/// and require n-f others.
/// </para>
/// <para>
/// Safety (proofs/Fast.dfy, for any n). Let b be committed in view w.
/// 1. At least n-2f honest replicas voted for b. Every later status quorum contains n-3f of them.
/// 2. They name b or a later block, which extends b by induction.
/// 3. If w is the highest view and b its only named block, b is chosen.
/// 4. If b has a rival, the Byzantine leader is ignored. At least n-3f+1 honest voters of b then count, against at most 2f-1 others. So b
///       wins, because n >= 5f-1.
/// </para>
/// <para>
/// Encoding, big-endian: view (8), block count (1), blocks (view 8, block 32, proposer 4, signature length 1, signature), status count (1),
/// statuses (signer 4, block index 1, signature length 1, signature). Indexes start at 1; 0 means none.
/// </para>
/// </remarks>
internal sealed record StatusCertificate(View View, ImmutableArray<SignedStatus> Statuses)
{
    /// <summary>Largest committee for which every certificate fits a <see cref="Signature"/>.</summary>
    public const int MaxCommittee = 100;

    private const int BlockSize = 8 + Digest.Size + 4 + 1;
    private const int StatusSize = 4 + 1 + 1;

    /// <summary>Reads a justify's statuses without verifying; null if malformed.</summary>
    public static StatusCertificate? TryRead(QuorumCertificate justify)
    {
        if (justify.Statement.Phase != Phase.Status)
            return null;
        var encoded = justify.Signature.Bytes;
        var reader = new CanonicalReader(encoded.Span);
        var view = new View(reader.Int64());
        var blocks = new VotedBlock[reader.Byte()];
        for (var i = 0; i < blocks.Length && !reader.Failed; i++)
        {
            blocks[i] = new VotedBlock(
                new View(reader.Int64()), new BlockId(reader.Digest()), new ReplicaId(reader.Int32()), ReadSignature(ref reader, encoded));
        }

        var count = reader.Byte();
        var statuses = ImmutableArray.CreateBuilder<SignedStatus>(count);
        for (var i = 0; i < count && !reader.Failed; i++)
        {
            var signer = new ReplicaId(reader.Int32());
            var named = reader.Byte();
            if (named > blocks.Length || (i > 0 && signer.CompareTo(statuses[i - 1].Signer) <= 0))
                return null;
            statuses.Add(new SignedStatus(signer, named == 0 ? null : blocks[named - 1], ReadSignature(ref reader, encoded)));
        }

        return reader.AtEnd ? new StatusCertificate(view, statuses.DrainToImmutable()) : null;
    }

    /// <summary>Chooses the permitted parents, several on a tie, from distinct replicas' statuses.</summary>
    /// <returns>Null if more statuses are needed. Empty if none names a vote: extend the epoch's first block.</returns>
    public static IReadOnlyList<VotedBlock>? Choose(
        IReadOnlyCollection<SignedStatus> statuses, Committee committee, ILeaderElection leaders)
    {
        var highest = statuses.Max(status => status.Last?.View) ?? View.Genesis;
        var named = statuses.Where(status => status.Last?.View == highest).ToList();
        var hasTwoBlocks = named.DistinctBy(status => status.Last!.Block).Skip(1).Any();
        var equivocator = hasTwoBlocks ? leaders.LeaderAfterTimeout(highest) : (ReplicaId?)null;
        if (statuses.Count(status => status.Signer != equivocator) < committee.Quorum)
            return null;
        var choices = named.Where(status => status.Signer != equivocator).GroupBy(status => status.Last!.Block).ToList();
        var max = choices.Count == 0 ? 0 : choices.Max(choice => choice.Count());
        return [.. choices.Where(choice => choice.Count() == max).Select(choice => choice.First().Last!)];
    }

    /// <summary>Whether the statuses permit this parent and name only blocks of rightful leaders.</summary>
    public bool Allows(VoteStatement parent, Committee committee, ILeaderElection leaders)
    {
        return Statuses.Select(status => status.Last).OfType<VotedBlock>()
                .All(last => last.View < View && leaders.LeaderAfterTimeout(last.View) == last.Proposer)
            && Choose(Statuses, committee, leaders) is { } choices
            && (choices.Count == 0
                ? parent.View == View.Genesis
                : choices.Any(choice => choice.Block == parent.Block && choice.View == parent.View));
    }

    /// <summary>The justify of a block that extends <paramref name="parent"/>.</summary>
    public QuorumCertificate Justify(Block parent) =>
        new QuorumCertificate(new VoteStatement(parent.Epoch, parent.View, parent.Id, Phase.Status), new Signature(Encode()));

    private byte[] Encode()
    {
        // List each distinct entry, not each distinct block id: a Byzantine leader may sign one block for several views.
        var blocks = Statuses.Select(status => status.Last).OfType<VotedBlock>().Distinct().ToList();
        var encoded = new byte[
            8 + 1 + 1 + blocks.Sum(block => BlockSize + block.Signature.Bytes.Length)
            + Statuses.Sum(status => StatusSize + status.Signature.Bytes.Length)];
        var writer = new CanonicalWriter(encoded);
        writer.Int64(View.Number);
        writer.Byte(checked((byte)blocks.Count));
        foreach (var block in blocks)
        {
            writer.Int64(block.View.Number);
            writer.Digest(block.Block.Hash);
            writer.Int32(block.Proposer.Index);
            Write(ref writer, block.Signature);
        }

        writer.Byte(checked((byte)Statuses.Length));
        foreach (var status in Statuses)
        {
            writer.Int32(status.Signer.Index);
            writer.Byte((byte)(status.Last is { } last ? 1 + blocks.IndexOf(last) : 0));
            Write(ref writer, status.Signature);
        }

        return encoded;
    }

    private static void Write(ref CanonicalWriter writer, Signature signature)
    {
        writer.Byte(checked((byte)signature.Bytes.Length));
        writer.Bytes(signature.Bytes.Span);
    }

    private static Signature ReadSignature(ref CanonicalReader reader, ReadOnlyMemory<byte> encoded)
    {
        var length = reader.Byte();
        var start = reader.Position;
        return reader.Take(length).Length == length ? new Signature(encoded.Slice(start, length)) : Signature.None;
    }
}

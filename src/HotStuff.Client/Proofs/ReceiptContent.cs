using System.Collections.Immutable;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>Unverified content of a <see cref="Receipt"/>.</summary>
internal sealed class ReceiptContent
{
    private Digest? _own;

    public required ChainId Chain { get; init; }

    /// <summary>The signers' epoch.</summary>
    public required Epoch Epoch { get; init; }

    public required Height Height { get; init; }

    public required ClientId Client { get; init; }

    public required long Sequence { get; init; }

    public required ReadOnlyMemory<byte> Command { get; init; }

    public required ReadOnlyMemory<byte> Result { get; init; }

    public required ImmutableArray<ReceiptSignature> Signatures { get; init; }

    public required ImmutableArray<Handover> Handovers { get; init; }

    /// <summary>Rebuilds the bytes that the signature must cover.</summary>
    public byte[] StatementOf(ReceiptSignature signature)
    {
        ReadOnlySpan<Digest> all = [.. signature.Before, _own ??= ToDigest(), .. signature.After];
        var digests = new byte[all.Length * Digest.Size];
        for (var i = 0; i < all.Length; i++)
            all[i].CopyTo(digests.AsSpan(i * Digest.Size));
        return SignedBytes.Reply(Chain, Epoch, signature.Replica, Client, Digest.Of(digests));
    }

    private Digest ToDigest()
    {
        var encoded = new byte[1 + Varint.SizeOf(Result.Length) + Result.Length];
        encoded[0] = (byte)CommandStatus.Executed;
        Varint.Write(encoded.AsSpan(1), Result.Length);
        Result.CopyTo(encoded.AsMemory(encoded.Length - Result.Length));
        var execution = new Execution(Height, CommandSegment.Create(Client, Sequence, [Command]).BodyDigest);
        return new SegmentResults(Client, Sequence, 1, encoded, execution).ToReceipt();
    }
}

using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.ClientProtocol;

/// <summary>A reply's signature covers a list with one digest per batch (<see cref="BatchResults.ReceiptsOf"/>).</summary>
internal static class ReceiptDigests
{
    /// <summary>Maximum batches in a reply that may become part of a receipt, since the receipt contains the whole list.</summary>
    public const int MaxPerSignature = 8;

    /// <summary>The digest that a batch of only this command has.</summary>
    public static Digest Of(ReadOnlySpan<byte> command, CommandResult result, Height height)
    {
        Span<byte> length = stackalloc byte[Varint.MaxSize];
        var header = new CanonicalWriter(stackalloc byte[8 + 4 + 8 + Digest.Size + 1]);
        header.Int64(result.Sequence);
        header.Int32(1);
        header.Int64(height.Number);
        header.Digest(Digest.Of([.. length[..Varint.Write(length, command.Length)], .. command]));
        header.Byte((byte)result.Status);
        return Digest.Of([.. header.Written, .. length[..Varint.Write(length, result.Result.Length)], .. result.Result.Span]);
    }

    public static Digest OfList(ReadOnlySpan<Digest> digests)
    {
        var bytes = new byte[digests.Length * Digest.Size];
        for (var i = 0; i < digests.Length; i++)
            digests[i].CopyTo(bytes.AsSpan(i * Digest.Size));
        return Digest.Of(bytes);
    }
}

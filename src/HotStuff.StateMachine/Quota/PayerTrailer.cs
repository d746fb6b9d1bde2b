using System.Buffers.Binary;

namespace HotStuff.StateMachine;

/// <summary>The bytes of one entry that an account of the <see cref="StorageLedger"/> pays for.</summary>
internal readonly record struct PaidShare(ushort Account, int Bytes);

/// <summary>
/// Encodes who pays for an entry at the end of its stored value: account (2) and bytes (4) of each share, the number of shares (2), and the
/// state's marker. An entry of its own for the payers would double the cost of every insert.
/// </summary>
/// <param name="marker">Derived from the block in which the ledger began, so no older value can end with it.</param>
internal sealed class PayerTrailer(byte[] marker)
{
    public const int MarkerBytes = 16;
    public const int MaxBytes = (ushort.MaxValue * ShareBytes) + EndBytes;

    private const int ShareBytes = 2 + 4;
    private const int EndBytes = 2 + MarkerBytes;

    private byte[] _joined = [];

    public ReadOnlySpan<byte> Marker => marker;

    /// <summary>Takes the value of the entry with the <see cref="StorageLedger.Key"/>.</summary>
    public static PayerTrailer OfLedger(ReadOnlySpan<byte> ledger) => new(ledger[..MarkerBytes].ToArray());

    /// <summary>The value as the state machine wrote it.</summary>
    public ReadOnlySpan<byte> ValueOf(ReadOnlySpan<byte> stored) => stored.EndsWith(Marker)
        ? stored[..^(EndBytes + (ShareBytes * BinaryPrimitives.ReadUInt16BigEndian(stored[^EndBytes..])))]
        : stored;

    /// <summary>Adds the shares of a stored value to a list, and returns the length of the value itself.</summary>
    public int Split(ReadOnlySpan<byte> stored, List<PaidShare> shares)
    {
        var length = ValueOf(stored).Length;
        for (var rest = stored[length..]; rest.Length > EndBytes; rest = rest[ShareBytes..])
            shares.Add(new PaidShare(BinaryPrimitives.ReadUInt16BigEndian(rest), BinaryPrimitives.ReadInt32BigEndian(rest[2..])));
        return length;
    }

    /// <summary>The value to store, valid until the next call.</summary>
    public ReadOnlySpan<byte> Join(ReadOnlySpan<byte> value, ReadOnlySpan<PaidShare> shares)
    {
        // Every member knows the marker, so a value that imitates a trailer gets a real one.
        if (shares.IsEmpty && !value.EndsWith(Marker))
            return value;
        var length = value.Length + (shares.Length * ShareBytes) + EndBytes;
        if (_joined.Length < length)
            _joined = new byte[Math.Max(length, 2 * _joined.Length)];
        value.CopyTo(_joined);
        var rest = _joined.AsSpan(value.Length);
        foreach (var (account, bytes) in shares)
        {
            BinaryPrimitives.WriteUInt16BigEndian(rest, account);
            BinaryPrimitives.WriteInt32BigEndian(rest[2..], bytes);
            rest = rest[ShareBytes..];
        }

        BinaryPrimitives.WriteUInt16BigEndian(rest, (ushort)shares.Length);
        Marker.CopyTo(rest[2..]);
        return _joined.AsSpan(0, length);
    }
}

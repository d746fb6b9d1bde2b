using System.Globalization;

namespace HotStuff.Consensus;

/// <summary>A protocol round with one leader. Replicas start in view 1.</summary>
/// <param name="Number">0 and up; grows by one with each certificate.</param>
public readonly record struct View(long Number) : IComparable<View>
{
    /// <summary>View 0, which has no votes.</summary>
    public static View Genesis => new(0);

    /// <summary>The next view.</summary>
    public View Next => new(Number + 1);

    /// <summary>The previous view; undefined for genesis.</summary>
    public View Previous => new(Number - 1);

    /// <summary>Adds <paramref name="count"/> views.</summary>
    public View Plus(long count) => new(Number + count);

    /// <inheritdoc/>
    public int CompareTo(View other) => Number.CompareTo(other.Number);

    /// <summary>Earlier than.</summary>
    public static bool operator <(View left, View right) => left.Number < right.Number;

    /// <summary>Later than.</summary>
    public static bool operator >(View left, View right) => left.Number > right.Number;

    /// <summary>Earlier than or the same.</summary>
    public static bool operator <=(View left, View right) => left.Number <= right.Number;

    /// <summary>Later than or the same.</summary>
    public static bool operator >=(View left, View right) => left.Number >= right.Number;

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"v{Number}");
}

/// <summary>A block's distance from genesis.</summary>
/// <param name="Number">0 and up.</param>
public readonly record struct Height(long Number) : IComparable<Height>
{
    /// <summary>Height 0.</summary>
    public static Height Genesis => new(0);

    /// <summary>The height of a child.</summary>
    public Height Next => new(Number + 1);

    /// <inheritdoc/>
    public int CompareTo(Height other) => Number.CompareTo(other.Number);

    /// <summary>Lower than.</summary>
    public static bool operator <(Height left, Height right) => left.Number < right.Number;

    /// <summary>Higher than.</summary>
    public static bool operator >(Height left, Height right) => left.Number > right.Number;

    /// <summary>Lower than or the same.</summary>
    public static bool operator <=(Height left, Height right) => left.Number <= right.Number;

    /// <summary>Higher than or the same.</summary>
    public static bool operator >=(Height left, Height right) => left.Number >= right.Number;

    /// <inheritdoc/>
    public override string ToString() => $"h{Number}";
}

/// <summary>A period with one validator set. The genesis file describes epoch 0.</summary>
/// <param name="Number">0 and up.</param>
public readonly record struct Epoch(long Number) : IComparable<Epoch>
{
    /// <summary>Epoch 0.</summary>
    public static Epoch Genesis => new(0);

    /// <summary>The next epoch.</summary>
    public Epoch Next => new(Number + 1);

    /// <inheritdoc/>
    public int CompareTo(Epoch other) => Number.CompareTo(other.Number);

    /// <summary>Earlier than.</summary>
    public static bool operator <(Epoch left, Epoch right) => left.Number < right.Number;

    /// <summary>Later than.</summary>
    public static bool operator >(Epoch left, Epoch right) => left.Number > right.Number;

    /// <summary>Earlier than or the same.</summary>
    public static bool operator <=(Epoch left, Epoch right) => left.Number <= right.Number;

    /// <summary>Later than or the same.</summary>
    public static bool operator >=(Epoch left, Epoch right) => left.Number >= right.Number;

    /// <inheritdoc/>
    public override string ToString() => $"e{Number}";
}

/// <summary>A replica's permanent number, never reused on its chain.</summary>
/// <param name="Index">Assigned consecutively from 0. Decoders must check it against the <see cref="Committee"/>.</param>
public readonly record struct ReplicaId(int Index) : IComparable<ReplicaId>
{
    /// <inheritdoc/>
    public int CompareTo(ReplicaId other) => Index.CompareTo(other.Index);

    /// <inheritdoc/>
    public override string ToString() => $"r{Index}";
}

/// <summary>SHA-256 of a block's canonical header.</summary>
/// <param name="Hash">The digest itself.</param>
public readonly record struct BlockId(Digest Hash)
{
    /// <summary>First eight hexadecimal digits, for logs.</summary>
    public override string ToString() => Hash.ToString()[..8];
}

/// <summary>Deployment identity: a genesis digest, included in every signed statement.</summary>
/// <param name="Hash">The digest itself.</param>
public readonly record struct ChainId(Digest Hash)
{
    /// <summary>First eight hexadecimal digits, for logs.</summary>
    public override string ToString() => Hash.ToString()[..8];
}

/// <summary>
/// A client session's id. Signing clients bind it to their key (<see cref="Of"/>) against impersonation; others choose it randomly.
/// </summary>
/// <param name="Value">128 bits.</param>
public readonly record struct ClientId(UInt128 Value) : IComparable<ClientId>
{
    /// <summary>Bytes of the encoded identifier.</summary>
    public const int Size = 16;

    /// <summary>Maximum birth height: 40 bits.</summary>
    public const long MaxBirth = (1L << BirthBits) - 1;

    private const int BirthBits = 40;
    private const int KeyBits = (8 * Size) - BirthBits;

    // Split to allow precompilation (see Digest).
    private readonly ulong _high = (ulong)(Value >> 64);
    private readonly ulong _low = (ulong)Value;

    /// <summary>128 bits.</summary>
    public UInt128 Value
    {
        get => new(_high, _low);
        init => (_high, _low) = ((ulong)(value >> 64), (ulong)value);
    }

    /// <summary>Creation height of a keyed session. The bounded client table recognizes evicted sessions by it.</summary>
    public Height Birth => new((long)(Value >> KeyBits));

    /// <summary>
    /// Derives an id: birth (5 bytes), then the first 11 bytes of SHA-256 over tag, chain, birth and public key. Birth is an already
    /// reached height, at most <see cref="MaxBirth"/>.
    /// </summary>
    public static ClientId Of(ChainId chain, Height birth, ReadOnlySpan<byte> sessionKey)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(birth.Number);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(birth.Number, MaxBirth);
        Span<byte> buffer = stackalloc byte[1 + 32 + Digest.Size + 8 + BatchProof.KeySize];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/client/1"u8);
        writer.Digest(chain.Hash);
        writer.Int64(birth.Number);
        writer.Bytes(sessionKey);
        Span<byte> hash = stackalloc byte[Digest.Size];
        Digest.Of(buffer[..writer.Length]).CopyTo(hash);
        return new ClientId(
            ((UInt128)(ulong)birth.Number << KeyBits) | (System.Buffers.Binary.BinaryPrimitives.ReadUInt128BigEndian(hash) >> BirthBits));
    }

    /// <summary>The whole id, as receipts, exports and operators' views spell it. A client could match a shorter form.</summary>
    internal string ToHex() => Value.ToString("x32", null);

    /// <summary>Binds a derived id to a history by its <see cref="ProtocolLimits.SessionMark"/>. Zero leaves it unchanged.</summary>
    internal ClientId In(ulong mark) => new(Value ^ mark);

    /// <summary>The mark with which this id belongs to a session key. For any other key, it is the mark of no history.</summary>
    internal UInt128 MarkFor(ChainId chain, ReadOnlySpan<byte> sessionKey) => Value ^ Of(chain, Birth, sessionKey).Value;

    /// <summary>
    /// Randomized per process against hash flooding. Uses 32-bit parts, because <see cref="HashCode"/> mixes only the XOR of a 64-bit
    /// value's halves.
    /// </summary>
    public override int GetHashCode() => HashCode.Combine((int)(_high >> 32), (int)_high, (int)(_low >> 32), (int)_low);

    /// <inheritdoc/>
    public int CompareTo(ClientId other) => _high == other._high ? _low.CompareTo(other._low) : _high.CompareTo(other._high);

    /// <summary>
    /// First eight hexadecimal digits of the id's SHA-256. Hashed because keyed ids share prefixes, and unkeyed ids allow impersonation.
    /// </summary>
    public override string ToString()
    {
        Span<byte> bytes = stackalloc byte[Size];
        System.Buffers.Binary.BinaryPrimitives.WriteUInt128BigEndian(bytes, Value);
        return Digest.Of(bytes).ToString()[..8];
    }
}

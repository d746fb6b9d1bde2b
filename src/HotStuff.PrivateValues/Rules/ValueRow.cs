using System.Buffers.Binary;
using HotStuff.Consensus;

namespace HotStuff.PrivateValues;

/// <summary>What a member has to do about a value. The numbers are stored.</summary>
internal enum HolderState : byte
{
    /// <summary>It must fetch the value, and acknowledge it.</summary>
    Awaiting = 0,
    Holding = 1,

    /// <summary>It must delete the value, and confirm that.</summary>
    Erasing = 2,
    Done = 3,

    /// <summary>The sender has named it, but no command with the value has succeeded.</summary>
    Named = 4,

    /// <summary>The rules have revoked it. It may be the only holder, so it keeps the value while a reader awaits it.</summary>
    Handing = 5,
}

/// <summary>What decides a value's lifetime, besides an erasure and its time. The numbers are stored.</summary>
internal enum Stage : byte
{
    /// <summary>It was shared in typed format 5, so nobody knows which rows hold it.</summary>
    Untracked = 0,

    /// <summary>No command with it has succeeded.</summary>
    Registered = 1,

    /// <summary>No row has ever held it, so it has a time of erasure.</summary>
    Released = 2,

    /// <summary>It lives while a row holds it.</summary>
    Stored = 3,
}

/// <summary>The chain's record of a value. Times are Unix milliseconds.</summary>
internal sealed record ValueRow
{
    public const long Never = long.MaxValue;
    public const int CommitmentBytes = 32;

    /// <summary>Values up to this size share their pack's file, and do not wait behind larger ones.</summary>
    public const int SmallBytes = 8 * 1024;

    private const int DueAt = Ids.Bytes + CommitmentBytes + 4 + 8;
    private const int HolderBytes = Ids.MemberBytes + 1;
    private const int TailBytes = 1 + 1 + 4;

    public required Guid Id { get; init; }

    public required byte[] Commitment { get; init; }

    public required int Length { get; init; }

    public required long EraseAt { get; init; }

    /// <summary>When the value is erased, which is earlier while no command has used it. After that, when the row is removed.</summary>
    public required long Due { get; init; }

    public bool IsErased { get; init; }

    /// <summary>The digest of the request identifier; empty for none.</summary>
    public required byte[] Request { get; init; }

    /// <summary>The sender, the readers that it has named, and then those that the rules have added.</summary>
    public required ImmutableArray<(string Member, HolderState State)> Holders { get; init; }

    /// <summary>Whether typed format 6 has written it. Otherwise its encoding ends here, and a timer watches its due time.</summary>
    public bool HasTail { get; init; }

    public Stage Stage { get; init; }

    public required int NamedReaders { get; init; }

    /// <summary>The number of the service's rows that hold it.</summary>
    public int Rows { get; init; }

    /// <summary>The row as the ledger has found it; null for a new one. It is not stored.</summary>
    public ValueRow? Origin { get; init; }

    public string Sender => Holders[0].Member;

    public static PrivateValueStatus StatusOf(ValueRow? row) => row is null
        ? new(IsErased: true, [], [])
        : new(
            row.IsErased,
            row.IsErased ? [] : row.MembersIn(HolderState.Awaiting, HolderState.Named),
            // A member that must erase may never have had the value, so the rules must not take it for a holder of a live one.
            row is { HasTail: true, IsErased: false }
                ? row.MembersIn(HolderState.Holding, HolderState.Handing)
                : row.MembersIn(HolderState.Holding, HolderState.Erasing));

    public static long DueIn(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt64BigEndian(bytes[DueAt..]);

    public static ValueRow Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new CanonicalReader(bytes);
        var (id, commitment) = (Ids.Read(reader.Take(Ids.Bytes)), reader.Take(CommitmentBytes).ToArray());
        var (length, eraseAt, due, isErased) = (reader.Int32(), reader.Int64(), reader.Int64(), reader.Byte() != 0);
        var request = reader.Take(reader.Byte()).ToArray();
        var holders = ImmutableArray.CreateBuilder<(string, HolderState)>(reader.Remaining / HolderBytes);
        while (reader.Remaining >= HolderBytes)
            holders.Add((Convert.ToHexStringLower(reader.Take(Ids.MemberBytes)), (HolderState)reader.Byte()));
        var hasTail = reader.Remaining > 0;
        // A reader returns 0 after the end of its bytes.
        return new ValueRow
        {
            Id = id,
            Commitment = commitment,
            Length = length,
            EraseAt = eraseAt,
            Due = due,
            IsErased = isErased,
            Request = request,
            HasTail = hasTail,
            Stage = (Stage)reader.Byte(),
            NamedReaders = hasTail ? reader.Byte() : holders.Count - 1,
            Rows = reader.Int32(),
            Holders = holders.MoveToImmutable(),
        };
    }

    public byte[] ToBytes()
    {
        var bytes = new byte[DueAt + 8 + 1 + 1 + Request.Length + (Holders.Length * HolderBytes) + (HasTail ? TailBytes : 0)];
        var writer = new CanonicalWriter(bytes);
        writer.Bytes(Ids.BytesOf(Id));
        writer.Bytes(Commitment);
        writer.Int32(Length);
        writer.Int64(EraseAt);
        writer.Int64(Due);
        writer.Byte(IsErased ? (byte)1 : (byte)0);
        writer.Byte((byte)Request.Length);
        writer.Bytes(Request);
        foreach (var (member, state) in Holders)
        {
            writer.Bytes(Convert.FromHexString(member));
            writer.Byte((byte)state);
        }

        if (!HasTail)
            return bytes;
        writer.Byte((byte)Stage);
        writer.Byte((byte)NamedReaders);
        writer.Int32(Rows);
        return bytes;
    }

    /// <summary>Null for a member that has never been named or granted the value.</summary>
    public HolderState? StateOf(string member) => IndexOf(member) is >= 0 and var index ? Holders[index].State : null;

    /// <summary>Whether the member may fetch and open the value.</summary>
    public bool IsFor(string member) => StateOf(member) is HolderState.Awaiting or HolderState.Holding;

    /// <summary>Whether the member says that it has the value, and must deliver it.</summary>
    public bool IsAt(string member) => StateOf(member) is HolderState.Holding or HolderState.Handing;

    /// <summary>Whether the member's copy is erased or revoked. Erasing a used value also ends a copy that is set aside.</summary>
    public bool HasEndedFor(string member) =>
        StateOf(member) is HolderState.Erasing or HolderState.Done || (IsErased && Stage != Stage.Registered);

    /// <summary>Whether the chain says what becomes of the member's copy.</summary>
    public bool Decides(string member) => Knows(member) || HasEndedFor(member);

    /// <summary>Whether the chain has ever let the member have the value.</summary>
    public bool Knows(string member) => StateOf(member) is not (null or HolderState.Named);

    public bool Has(HolderState state) => Holders.Any(holder => holder.State == state);

    public ImmutableArray<string> MembersIn(params HolderState[] states) =>
        [.. Holders.Where(holder => states.Contains(holder.State)).Select(holder => holder.Member)];

    /// <summary>Sets a member's state, and adds the member if it is new.</summary>
    public ValueRow With(string member, HolderState state) =>
        this with { Holders = IndexOf(member) is >= 0 and var at ? Holders.SetItem(at, (member, state)) : Holders.Add((member, state)) };

    public ValueRow Moved(HolderState from, HolderState to) => Has(from)
        ? this with { Holders = ImmutableArray.CreateRange(Holders, holder => holder.State == from ? (holder.Member, to) : holder) }
        : this;

    /// <summary>Lets the readers have the value, and keeps it beyond its first day.</summary>
    public ValueRow Released(Stage stage) =>
        IsErased ? this with { Stage = stage } : Moved(HolderState.Named, HolderState.Awaiting) with { Stage = stage, Due = EraseAt };

    public ValueRow Erased() => this with
    {
        IsErased = true,
        Holders = ImmutableArray.CreateRange(
            Holders, holder => holder.State is HolderState.Done or HolderState.Named ? holder : (holder.Member, HolderState.Erasing)),
    };

    public PrivateValue ToValue() => new(
        Id,
        Sender,
        ImmutableArray.CreateRange(Holders, 1, NamedReaders, holder => holder.Member),
        Length,
        Convert.ToHexStringLower(Commitment),
        EraseAt == Never ? null : DateTimeOffset.FromUnixTimeMilliseconds(EraseAt));

    private int IndexOf(string member)
    {
        var index = Holders.Length - 1;
        while (index >= 0 && Holders[index].Member != member)
            index--;
        return index;
    }
}

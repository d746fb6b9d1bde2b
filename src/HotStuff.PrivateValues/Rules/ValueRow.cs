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
}

/// <summary>The chain's record of a value. Times are Unix milliseconds.</summary>
internal sealed class ValueRow
{
    public const long Never = long.MaxValue;
    public const int CommitmentBytes = 32;

    /// <summary>Values up to this size share their pack's file, and do not wait behind larger ones.</summary>
    public const int SmallBytes = 8 * 1024;

    public required Guid Id { get; init; }

    public required byte[] Commitment { get; init; }

    public required int Length { get; init; }

    public required long EraseAt { get; init; }

    /// <summary>When the value is erased, which is earlier while no command has used it. After that, when the row is removed.</summary>
    public required long Due { get; set; }

    public bool IsErased { get; set; }

    /// <summary>The digest of the request identifier; empty for none.</summary>
    public required byte[] Request { get; init; }

    /// <summary>The sender, and then the readers.</summary>
    public required (string Member, HolderState State)[] Holders { get; init; }

    public string Sender => Holders[0].Member;

    public static PrivateValueStatus StatusOf(ValueRow? row) => row is null
        ? new(IsErased: true, [], [])
        : new(row.IsErased, row.MembersIn(HolderState.Awaiting), row.MembersIn(HolderState.Holding, HolderState.Erasing));

    public static ValueRow Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new CanonicalReader(bytes);
        var row = new ValueRow
        {
            Id = Ids.Read(reader.Take(Ids.Bytes)),
            Commitment = reader.Take(CommitmentBytes).ToArray(),
            Length = reader.Int32(),
            EraseAt = reader.Int64(),
            Due = reader.Int64(),
            IsErased = reader.Byte() != 0,
            Request = reader.Take(reader.Byte()).ToArray(),
            Holders = new (string, HolderState)[reader.Remaining / (Ids.MemberBytes + 1)],
        };
        for (var i = 0; i < row.Holders.Length; i++)
            row.Holders[i] = (Convert.ToHexStringLower(reader.Take(Ids.MemberBytes)), (HolderState)reader.Byte());
        return row;
    }

    public byte[] ToBytes()
    {
        var bytes = new byte[Ids.Bytes + CommitmentBytes + 4 + 8 + 8 + 1 + 1 + Request.Length + (Holders.Length * (Ids.MemberBytes + 1))];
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

        return bytes;
    }

    /// <summary>The member's position among the <see cref="Holders"/>, or -1.</summary>
    public int IndexOf(string member) => Array.FindIndex(Holders, holder => holder.Member == member);

    public HolderState? StateOf(string member) => IndexOf(member) is >= 0 and var index ? Holders[index].State : null;

    /// <summary>Whether the member may have the value.</summary>
    public bool IsFor(string member) => StateOf(member) is HolderState.Awaiting or HolderState.Holding;

    public PrivateValue ToValue() => new(
        Id,
        Sender,
        [.. Holders.Skip(1).Select(holder => holder.Member)],
        Length,
        Convert.ToHexStringLower(Commitment),
        EraseAt == Never ? null : DateTimeOffset.FromUnixTimeMilliseconds(EraseAt));

    private ImmutableArray<string> MembersIn(params HolderState[] states) =>
        [.. Holders.Where(holder => states.Contains(holder.State)).Select(holder => holder.Member)];
}

namespace HotStuff.PrivateValues;

/// <summary>What all members know of a value that only its sender and its readers hold. Commands and rows may contain it.</summary>
/// <remarks>
/// Only the sender can put it into a command, and only as <see cref="PrivateValueClient"/> has returned it. The replicas refuse any other
/// command before the rules see it, so the rules can rely on all of its properties.
/// </remarks>
/// <param name="Id">Identifies the value among those of its sender.</param>
/// <param name="Sender">The id of the member that has shared it, as in <c>Caller.Owner</c>.</param>
/// <param name="Readers">The ids of the other members that its sender has named, in ordinal order. Later grants are not listed.</param>
/// <param name="Length">Its size in bytes.</param>
/// <param name="Commitment">Its salted SHA-256, in hexadecimal digits.</param>
/// <param name="EraseAt">When it is erased at the latest; null for never.</param>
[NeedsPart(typeof(PrivateValueTable))]
public sealed record PrivateValue(
    Guid Id, string Sender, ImmutableArray<string> Readers, int Length, string Commitment, DateTimeOffset? EraseAt = null)
{
    /// <summary>The size limit of a value: 100 MiB.</summary>
    public const int MaxLength = 100 * 1024 * 1024;

    /// <summary>Returns its key in an <c>IPrivateValueSubscriber</c>'s database: ASCII text of up to 180 characters.</summary>
    /// <remarks>Another member can copy its <see cref="Id"/> and its <see cref="Commitment"/>, so neither is a key.</remarks>
    public string ToKey() => ValueKey.TextOf(Sender, Id, Commitment, EraseAt?.ToUnixTimeMilliseconds() ?? ValueRow.Never);

    /// <summary>Whether all properties are equal, including the elements of <see cref="Readers"/>.</summary>
    public bool Equals(PrivateValue? other) => other is not null && Id == other.Id && Sender == other.Sender && Length == other.Length
        && Commitment == other.Commitment && EraseAt == other.EraseAt && Readers.AsSpan().SequenceEqual(other.Readers.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode() => Id.GetHashCode();
}

/// <summary>Who has a <see cref="PrivateValue"/>, by the members' own statements. The lists have their ids.</summary>
/// <param name="IsErased">Whether it is erased, or was never shared.</param>
/// <param name="Undelivered">The readers that are still waiting for it.</param>
/// <param name="Holders">The members that have it. After its erasure, those that have not confirmed that.</param>
public sealed record PrivateValueStatus(bool IsErased, ImmutableArray<string> Undelivered, ImmutableArray<string> Holders);

/// <summary>How much one sender can make one reader hold. Erased values do not count.</summary>
/// <param name="Values">The number of values.</param>
/// <param name="Bytes">The sum of their lengths.</param>
public sealed record ReaderShare(long Values, long Bytes);

/// <summary>The request that <c>WhyDenied</c> receives when a client shares, opens, delivers or erases private values.</summary>
public sealed record UsePrivateValues;

/// <summary>The codes of a <see cref="RefusedException"/> about a private value, for <see cref="RefusedException.Is"/>.</summary>
public enum PrivateValueProblem
{
    /// <summary>A reader is no member, the time of erasure has passed, no row holds the value, or its JSON is bad (status 400).</summary>
    ValueInvalid,

    /// <summary>The member is no reader, is not the sender that a command needs, or may not erase a value that a row holds (403).</summary>
    ValueForbidden,

    /// <summary>The value is erased or revoked, or was never shared in this form (410).</summary>
    ValueErased,

    /// <summary>The value exceeds <see cref="PrivateValue.MaxLength"/> (413).</summary>
    ValueTooLarge,

    /// <summary>No holder has delivered the value, or this member cannot store it. A retry may succeed (503).</summary>
    ValueUnavailable,

    /// <summary>The sender has used up its <see cref="ReaderShare"/> at one of the readers (507).</summary>
    ReaderShareFull,
}

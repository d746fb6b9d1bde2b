using System.Collections.Immutable;
using HotStuff.Typed;

namespace PrivateValues;

public sealed record PublishContact(Contact Contact) : ICommand;
public sealed record AcknowledgeValue(ValueKey Key, string Commitment) : ICommand;
public sealed record EraseValue(Guid Id) : ICommand;
[TimerOnly] public sealed record ExpireValue(ValueKey Key) : ICommand;
public sealed record ConfirmErasure(ValueKey Key) : ICommand;

public sealed record GetPeers : IQuery<PeerList>;
public sealed record ListValues(string Sender, string? Cursor = null) : IQuery<TablePage<ValueRow>>;
public sealed record IsValueErased(Guid Id) : IQuery<bool>;

/// <summary>Returns the row of the caller's value, if the holder of this certificate may fetch it.</summary>
public sealed record AuthorizeFetch(Guid Id, string Fingerprint) : IQuery<ValueRow>;

/// <summary>The key includes the sender's member id, so no member can take another's ids.</summary>
public sealed record ValueKey(string Sender, Guid Id);

/// <summary>
/// What the chain knows of a value. <c>Undelivered</c> lists the readers that have not acknowledged it, and <c>Holders</c> the members
/// that have not confirmed its erasure. The row only shrinks, so a full storage quota never prevents an erasure.
/// </summary>
public sealed record ValueRow(
    ValueKey Key,
    string Commitment,
    DateTimeOffset EraseAt,
    ImmutableArray<string> Readers,
    ImmutableArray<string> Undelivered,
    ImmutableArray<string> Holders,
    bool IsErased = false);

/// <summary>A member's port, and the SHA-256 of its certificate. It has no host name, so that no member can redirect another.</summary>
public sealed record Contact(int Port, string Fingerprint);

/// <summary>The revision changes when this member registers or erases a value that the caller holds.</summary>
public sealed record Peer(string Id, string Name, Contact? Contact = null, Guid? Revision = null);

public sealed record PeerList(string Self, ImmutableArray<Peer> Peers);

public enum ValueProblem { Invalid, NotFound, NotEntitled, IdInUse, TooManyValues, Erased, NoCopy }

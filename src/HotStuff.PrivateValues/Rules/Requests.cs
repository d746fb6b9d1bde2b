using HotStuff.StateMachine;

namespace HotStuff.PrivateValues;

// These records are in blocks and timers, so their names and properties must never change. Ids of values are those of one sender.

/// <summary>A holder's queues of work. The numbers are stored.</summary>
internal enum Work : byte
{
    Erase = 0,
    FetchSmall = 1,
    FetchLarge = 2,
}

/// <summary>Only a registration needs room in the storage quota. It bounds what the others write, and erasing must always work.</summary>
internal interface IValueRequest : IPartRequest
{
    object IPartRequest.Purpose => new UsePrivateValues();

    Allowance IPartRequest.Allowance => this is RegisterPrivateValues ? Allowance.Quota : Allowance.Unlimited;

    int IPartRequest.Format => this is DropPrivateValues or ExpireDuePrivateValues ? 6 : 1;
}

/// <summary>Registers values of the caller. Readers are names or ids, or <c>*</c> for all members.</summary>
internal sealed record RegisterPrivateValues(ImmutableArray<string> Readers, ImmutableArray<NewValue> Values)
    : ICommand<Registration>, IValueRequest;

internal sealed record NewValue(Guid Id, byte[] Commitment, int Length, DateTimeOffset? EraseAt = null, byte[]? Request = null);

/// <summary>The ids of the readers, and the values that were not registered.</summary>
internal sealed record Registration(ImmutableArray<string> Readers, ImmutableArray<Rejection> Rejections);

/// <summary>It has either a problem, or the value that the same request identifier has registered before.</summary>
internal sealed record Rejection(Guid Id, PrivateValueProblem? Problem = null, string? Detail = null, Guid? Earlier = null);

internal sealed record AcknowledgePrivateValues(string Sender, ImmutableArray<Guid> Ids) : ICommand, IValueRequest;

/// <summary>From the sender, it erases the values that no row holds. From a reader, it gives up that reader's copies.</summary>
internal sealed record ErasePrivateValues(string Sender, ImmutableArray<Guid> Ids) : ICommand, IValueRequest;

/// <summary>Gives up the caller's copies, even if it is the sender.</summary>
internal sealed record DropPrivateValues(string Sender, ImmutableArray<Guid> Ids) : ICommand, IValueRequest;

/// <summary>Erases some of the caller's values whose time has come, or removes their rows. Returns their number.</summary>
internal sealed record ExpireDuePrivateValues(string Sender) : ICommand<int>, IValueRequest;

internal sealed record ConfirmPrivateErasures(string Sender, ImmutableArray<Guid> Ids) : ICommand, IValueRequest;

/// <summary>See <see cref="PackTimers"/>.</summary>
[TimerOnly]
internal sealed record ExpirePrivateValues(string Sender, Guid Pack) : ICommand, IValueRequest;

/// <summary>Replaces the caller's contact for the same replica.</summary>
internal sealed record PublishPrivateContact(Contact Contact) : ICommand, IValueRequest;

internal sealed record WithdrawPrivateContact(int? Replica) : ICommand, IValueRequest;

/// <summary>One of a member's hosts. Its address comes from the epoch, which the members have approved.</summary>
/// <param name="Port">Its port.</param>
/// <param name="Fingerprint">The SHA-256 of its certificate.</param>
/// <param name="Replica">The replica in its process; null for none.</param>
/// <param name="IsLeaving">Whether its operator has switched private values off.</param>
internal sealed record Contact(int Port, string Fingerprint, int? Replica = null, bool IsLeaving = false);

internal sealed record GetPrivatePeers : IQuery<Overview>, IValueRequest;

/// <summary>The caller's id, the current members, and all senders of values that the caller holds or held.</summary>
internal sealed record Overview(string Self, ImmutableArray<Peer> Members, ImmutableArray<Backlog> Senders);

internal sealed record Peer(string Id, string Name, ImmutableArray<Contact> Contacts);

/// <summary>The caller's queues for a sender that are not empty, and when to send <see cref="ExpireDuePrivateValues"/>.</summary>
internal sealed record Backlog(string Sender, ImmutableArray<Work> Queues, long? Due = null);

internal sealed record GetPrivateValues(string Sender, ImmutableArray<Guid> Ids) : IQuery<FoundValues>, IValueRequest;

/// <summary>The encoded rows that exist, and the current members. One read thus decides who may fetch a value.</summary>
internal sealed record FoundValues(ImmutableArray<byte[]> Rows, ImmutableArray<Peer> Members);

/// <summary>Lists one of the caller's queues, or without a queue the values that the caller has acknowledged or sent.</summary>
internal sealed record ListPrivateValues(string Sender, Work? Queue, Guid? After, int Size) : IQuery<IdPage>, IValueRequest;

/// <summary>The cursor is null on the last page. <c>Erasures</c> is the length of the caller's queue of erasures.</summary>
internal sealed record IdPage(ImmutableArray<Guid> Ids, Guid? Next, long Erasures);

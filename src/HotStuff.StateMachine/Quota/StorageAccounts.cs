using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace HotStuff.StateMachine;

/// <summary>The bytes that a member pays for.</summary>
/// <param name="Owner">The <see cref="ClientGrant.Owner"/>; <c>all</c> for the clients of a chain without authorities.</param>
/// <param name="Bytes">The sum of its shares in all entries.</param>
internal readonly record struct MemberUsage(string Owner, long Bytes);

/// <summary>The epoch's storage quota, and how much of it each member uses.</summary>
internal sealed record StorageUsage(long Quota, IReadOnlyList<MemberUsage> Members);

/// <summary>Each member's usage. Accounts are numbered in the order of their members' first commands, and are never removed.</summary>
internal sealed class StorageAccounts
{
    // An epoch has at most 64 authorities, so only a thousand epochs can use up the numbers. Later members would share the last one.
    private const int MaxAccounts = ushort.MaxValue;

    private readonly OrderedDictionary<string, long> _usage = new(StringComparer.Ordinal);

    // The commands of a batch have the same owner.
    private (string? Owner, ushort Account) _last;

    /// <summary>Whether anything has changed since the last <see cref="Write"/>.</summary>
    public bool HasChanged { get; private set; }

    public long this[ushort account] => _usage.GetAt(account).Value;

    /// <summary>Reads each account: the length of its owner (LEB128), the owner, and its usage (8). Null if malformed.</summary>
    public static StorageAccounts? TryRead(ReadOnlySpan<byte> bytes)
    {
        var accounts = new StorageAccounts();
        for (; !bytes.IsEmpty; bytes = bytes[8..])
        {
            if (!KeyValueFields.TryRead(ref bytes, out var owner) || !BinaryPrimitives.TryReadInt64BigEndian(bytes, out var usage)
                || !accounts._usage.TryAdd(Encoding.UTF8.GetString(owner), usage))
            {
                return null;
            }
        }

        return accounts;
    }

    public void Write(IBufferWriter<byte> destination)
    {
        foreach (var (owner, usage) in _usage)
        {
            KeyValueFields.Write(destination, Encoding.UTF8.GetBytes(owner));
            BinaryPrimitives.WriteInt64BigEndian(destination.GetSpan(8), usage);
            destination.Advance(8);
        }

        HasChanged = false;
    }

    /// <summary>Finds a member's account, or opens one.</summary>
    public ushort Of(string owner)
    {
        if (ReferenceEquals(owner, _last.Owner))
            return _last.Account;
        HasChanged |= _usage.Count < MaxAccounts && _usage.TryAdd(owner, 0);
        _last = (owner, (ushort)(_usage.IndexOf(owner) is >= 0 and var index ? index : MaxAccounts - 1));
        return _last.Account;
    }

    public void Add(ushort account, long bytes)
    {
        _usage.SetAt(account, this[account] + bytes);
        HasChanged = true;
    }

    /// <summary>A copy, in the order of the accounts.</summary>
    public List<MemberUsage> ToList() => [.. _usage.Select(account => new MemberUsage(account.Key, account.Value))];
}

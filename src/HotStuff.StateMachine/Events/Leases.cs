using System.Security.Cryptography;
using System.Text;

namespace HotStuff.StateMachine.Events;

/// <summary>The leases of a space.</summary>
/// <remarks>Block time plays no part, because a faulty leader can make it lag. Contenders measure timeouts on their own clocks.</remarks>
internal sealed class Leases(Space space)
{
    private const int DigestBytes = 8;
    private const int RememberedReleases = 32;

    public void Read(string name, WireWriter response)
    {
        if (space.Read(EntryKind.Lease, name) is { HasMore: true } entry)
            response.Raw(LeaseState.Read(entry).Write().Span);
    }

    /// <summary>With <paramref name="remembers"/>, a holder that has released the lease cannot take it by a delayed command.</summary>
    public EventStatus Change(EventOperation operation, string name, WireReader from, WireWriter response, bool remembers)
    {
        var entry = space.Read(EntryKind.Lease, name);
        var (lease, caller) = (LeaseState.Read(entry), from.Text());
        var (acquires, releases) = (operation == EventOperation.Acquire, operation == EventOperation.Release);
        var (timeout, expired) = acquires ? (from.Number(EventLimits.LeaseTicks), from.Number()) : (lease.TimeoutTicks, 0);
        if (!from.IsComplete || caller.Length == 0)
            return EventStatus.Malformed;

        var released = entry.Rest.Span;
        var digest = SHA256.HashData(Encoding.UTF8.GetBytes(caller)).AsSpan(0, DigestBytes);
        var hasReleased = released.IndexOf(digest) >= 0;
        var changes = lease.Holder == caller || (acquires && !hasReleased && (lease.Holder.Length == 0 || lease.Version == expired));
        if (changes)
            lease = new LeaseState(lease.Version + 1, releases ? "" : caller, timeout);
        if (releases && remembers && !hasReleased)
        {
            var kept = released[..Math.Min(released.Length, (RememberedReleases - 1) * DigestBytes)];
            space.Put(EntryKind.Lease, name, 0, lease.Write().Raw(digest).Raw(kept).Span);
        }
        else if (changes)
        {
            space.Put(EntryKind.Lease, name, 0, lease.Write().Raw(released).Span);
        }

        response.Raw(lease.Write().Span);
        return EventStatus.Ok;
    }
}

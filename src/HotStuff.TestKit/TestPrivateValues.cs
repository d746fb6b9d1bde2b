using HotStuff.Client;
using HotStuff.PrivateValues;

namespace HotStuff.TestKit;

/// <summary>
/// The private values of a test's members, in memory and without a network. Nothing runs in the background: a member gets a value when it
/// opens it, or in <see cref="DeliverAsync"/>.
/// </summary>
public sealed class TestPrivateValues
{
    private readonly List<Member> _members = [];

    /// <summary>Starts a member's host, and returns its client. A second call for a member only replaces its grant.</summary>
    /// <param name="member">A client with the member's grant, such as <c>chain.As("alpha")</c>.</param>
    /// <exception cref="RefusedException">The client has no grant, or the rules have no <see cref="PrivateValueTable"/>.</exception>
    public async Task<PrivateValueClient> StartAsync(IHotStuffClient member)
    {
        await CallerContext.LeaveAsync();
        ArgumentNullException.ThrowIfNull(member);
        var holder = new Holder(member, new MemoryFiles(), new MemoryNetwork());
        var self = await holder.SelfAsync(CancellationToken.None);
        var started = new Member(self, holder, new Synchronizer(holder), new(() => Task.FromResult(holder), patience: TimeSpan.Zero));
        lock (_members)
        {
            if (_members.Find(one => one.Id == self) is { } earlier)
            {
                earlier.Holder.Chain = holder.Chain;
                return earlier.Client;
            }

            _members.Add(started);
        }

        var contact = await started.Synchronizer.ListenAsync(CancellationToken.None);
        await holder.Chain.SendAsync(new PublishPrivateContact(contact), CancellationToken.None);
        return started.Client;
    }

    /// <summary>Does the hosts' background work: the started members fetch their values, and delete the erased ones.</summary>
    /// <remarks>A member that the test has not started is like one that is down.</remarks>
    public async Task DeliverAsync()
    {
        await CallerContext.LeaveAsync();
        List<Member> members;
        lock (_members)
            members = [.. _members];
        // A member may fetch from one that comes after it, and a revoked one deletes only after that.
        foreach (var member in members.Concat(members).Concat(members))
        {
            await member.Synchronizer.PollAsync(isPatient: false, CancellationToken.None);
            await member.Synchronizer.WhenIdleAsync();
        }
    }

    private sealed record Member(string Id, Holder Holder, Synchronizer Synchronizer, PrivateValueClient Client);
}

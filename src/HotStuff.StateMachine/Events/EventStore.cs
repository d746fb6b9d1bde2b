using System.Buffers;
using HotStuff.StateMachine.Events;

namespace HotStuff.StateMachine;

/// <summary>
/// The events, snapshots and leases of Akka.NET applications, each in its own <em>space</em>. Its client is the package
/// HotStuff.Persistence. It never interprets a payload.
/// </summary>
public sealed class EventStore : StoredStateMachine
{
    /// <inheritdoc cref="MachineViews.WasRepeated"/>
    internal bool WasRepeated { get; private set; }

    /// <summary>
    /// Reads need the read right, and writes the write right. A scope limits a grant to the space of that name. A space whose name begins
    /// with an authority's key and a slash accepts writes only from that authority's clients.
    /// </summary>
    public override string? WhyDenied(ClientGrant grant, ReadOnlySpan<byte> command, bool isQuery)
    {
        ArgumentNullException.ThrowIfNull(grant);
        var (operation, space) = Header(new WireReader(command[..Math.Min(command.Length, 2 * EventLimits.SpaceBytes)].ToArray()));
        var isRead = operation < EventOperation.Append;
        if (grant.WhyLacksRight(isRead) is { } lack)
            return lack;
        if (grant.Scope.Length > 0 && grant.Scope != space)
            return $"{grant.Name} may use only the space \"{grant.Scope}\"";
        // Every authority can issue every scope, so scopes do not protect members from each other.
        return !isRead && space.Split('/', 2) is [{ Length: 64 } owner, _] && !owner.Equals(grant.Owner, StringComparison.Ordinal)
            ? $"{grant.Name} may not write to a space of another authority"
            : null;
    }

    /// <inheritdoc/>
    protected override void OnCommand(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result) =>
        Run(command, context, result);

    /// <inheritdoc/>
    protected override void OnQuery(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => Run(query, block: null, result);

    private static (EventOperation Operation, string Space) Header(WireReader request) =>
        ((EventOperation)request.Number(byte.MaxValue), request.Text(EventLimits.SpaceBytes));

    private void Run(ReadOnlySpan<byte> bytes, CommandContext? block, IBufferWriter<byte> result)
    {
        var (request, response) = (new WireReader(bytes.ToArray()), new WireWriter());
        var (operation, spaceName) = Header(request);
        var (space, name) = (new Space((CommandStore)State, spaceName), request.Text());
        // Only short reads may be ordered, because every replica executes them and keeps their results.
        var status = block is { } context && operation >= EventOperation.Page
            ? Write(operation, space, name, request, response, context)
            : Read(operation, space, name, request, response);
        WasRepeated = space.WasRepeated;
        result.Write([(byte)status]);
        if (status == EventStatus.Ok)
            result.Write(response.Span);
    }

    private static EventStatus Read(EventOperation operation, Space space, string name, WireReader from, WireWriter response)
    {
        var (log, status) = (new EventLog(space), EventStatus.Ok);
        switch (operation)
        {
            case EventOperation.End:
                var (position, deletions) = log.End(from.Index(), name);
                response.Number(position).Number(deletions);
                break;
            case EventOperation.Snapshots:
                new ActorSnapshots(space, name).List(from.Number(), response);
                break;
            case EventOperation.Lease:
                response.Raw(space.Read(EntryKind.Lease, name).Rest.Span);
                break;
            case EventOperation.Page:
                status = log.Page(from.Index(), name, from.Number(), from.Number(), response);
                break;
            case EventOperation.Rewind:
                response.Number(log.Rewind(name, from.Index(), from.Number(), (int)from.Number(EventLimits.Rewind)));
                break;
            case EventOperation.Growth:
                log.Growth(from.Number(), from.Number(), from.Number(), response);
                break;
            case EventOperation.Download:
                status = new Uploads(space).Download(name, from.Number(), response);
                break;
            default:
                return EventStatus.Malformed;
        }

        return from.IsComplete ? status : EventStatus.Malformed;
    }

    private static EventStatus Write(
        EventOperation operation, Space space, string name, WireReader from, WireWriter response, in CommandContext context)
    {
        switch (operation)
        {
            case EventOperation.Append:
                return new EventLog(space).Append(name, from, context);
            case EventOperation.Delete when from.Number() is var last && from.IsComplete:
                response.Flag(new EventLog(space).Delete(name, last));
                return EventStatus.Ok;
            case EventOperation.Upload when (from.Number(), from.Bytes(EventLimits.PageBytes)) is var (position, part) && from.IsComplete:
                return new Uploads(space).Add(name, position, part.Span, context.Height.Number);
            case EventOperation.SaveSnapshot when (from.Number(), from.Number(DateTime.MaxValue.Ticks)) is var (sequence, ticks)
                && Blob.Read(from, EventLimits.SnapshotBytes) is { Tail.Length: <= EventLimits.PageBytes } blob && from.IsComplete:
                return new ActorSnapshots(space, name).Save(sequence, ticks, blob, context.Height.Number);
            case EventOperation.DeleteSnapshot when (from.Number(), from.Text()) is var (sequence, upload) && from.IsComplete:
                new ActorSnapshots(space, name).Delete(sequence, upload);
                return EventStatus.Ok;
            case EventOperation.Acquire or EventOperation.Renew or EventOperation.Release:
                return ChangeLease(operation, space, name, from, response);
            default:
                return EventStatus.Malformed;
        }
    }

    // Block time plays no part, because a faulty leader can make it lag. Contenders measure the timeout on their own clocks.
    private static EventStatus ChangeLease(EventOperation operation, Space space, string name, WireReader from, WireWriter response)
    {
        var (lease, caller) = (LeaseState.Read(space.Read(EntryKind.Lease, name)), from.Text());
        var acquires = operation == EventOperation.Acquire;
        var (timeout, expired) = acquires ? (from.Number(EventLimits.LeaseTicks), from.Number()) : (lease.TimeoutTicks, 0);
        if (!from.IsComplete || caller.Length == 0)
            return EventStatus.Malformed;
        if (lease.Holder == caller || (acquires && (lease.Holder.Length == 0 || lease.Version == expired)))
        {
            lease = new LeaseState(lease.Version + 1, operation == EventOperation.Release ? "" : caller, timeout);
            space.Put(EntryKind.Lease, name, 0, lease.Write().Span);
        }

        response.Raw(lease.Write().Span);
        return EventStatus.Ok;
    }
}

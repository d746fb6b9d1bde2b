using System.Buffers;
using HotStuff.StateMachine.Events;

namespace HotStuff.StateMachine;

/// <summary>
/// The events, snapshots and leases of Akka.NET applications, each in its own <em>space</em>. Its client is the package
/// HotStuff.Persistence. It never interprets a payload.
/// </summary>
public sealed class EventStore : StoredStateMachine
{
    /// <summary>Creates an empty store.</summary>
    public EventStore() => ((IStoredMachine)this).Store.IsWrittenOnce = Space.IsWrittenOnce;

    /// <inheritdoc/>
    public override string StateMachineName => Consensus.MachineNames.Events;

    /// <inheritdoc cref="MachineViews.WasRepeated"/>
    internal bool WasRepeated { get; private set; }

    private protected override bool HasOwnRules => false;

    /// <summary>
    /// Reads need the read right, and writes the write right. A scope limits a grant to the space of that name. A space whose name begins
    /// with a member's id (<see cref="ClientGrant.Owner"/>) and a slash accepts writes only from that member's clients.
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
            ? WriteWithinQuota(operation, space, name, request, response, context)
            : Read(operation, space, name, request, response);
        WasRepeated = space.WasRepeated;
        result.Write([(byte)status]);
        if (status == EventStatus.Ok)
            result.Write(response.Span);
    }

    private EventStatus WriteWithinQuota(
        EventOperation operation, Space space, string name, WireReader from, WireWriter response, in CommandContext context)
    {
        ((IStoredMachine)this).Store.ChargeCaller(context);
        var allowance = AllowanceOf(operation, space, name);
        var status = Write(operation, space, name, from, response, context);
        if (((CommandStore)State).FitsQuota(allowance))
            return status;
        State.Undo();
        if (space.DiscardedUpload is { } upload)
            new Uploads(space).Discard(upload);
        return EventStatus.QuotaExceeded;
    }

    private static Allowance AllowanceOf(EventOperation operation, Space space, string name) => operation switch
    {
        // These lengthen only counters.
        EventOperation.Delete or EventOperation.Renew => Allowance.Unlimited,
        // An application needs its leases to start the actors that delete events.
        EventOperation.Acquire or EventOperation.Release when space.Has(EntryKind.Lease, name) => Allowance.Reserve,
        _ => Allowance.Quota,
    };

    private static EventStatus Read(EventOperation operation, Space space, string name, WireReader from, WireWriter response)
    {
        var (log, status) = (new EventLog(space), EventStatus.Ok);
        switch (operation)
        {
            case EventOperation.End:
                var (position, deletions, saves) = log.End(from.Index(), name);
                response.Number(position).Number(deletions);
                if (saves > 0)
                    response.Number(saves);
                break;
            case EventOperation.Snapshots:
                new ActorSnapshots(space, name).List(from.Number(), response);
                break;
            case EventOperation.Lease:
                new Leases(space).Read(name, response);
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
            case EventOperation.Spaces:
                foreach (var used in space.UsedWithPrefix().Take(EventLimits.SpacesPerList))
                    response.Text(used);
                break;
            default:
                return EventStatus.Malformed;
        }

        return from.IsComplete ? status : EventStatus.Malformed;
    }

    private static EventStatus Write(
        EventOperation operation, Space space, string name, WireReader from, WireWriter response, in CommandContext context)
    {
        var format = EventFormats.Of(context);
        if (format.UnknownOperations.Contains(operation))
            return EventStatus.Malformed;
        switch (operation)
        {
            case EventOperation.Append:
                return new EventLog(space).Append(name, from, context);
            case EventOperation.Delete when from.Number() is var last && from.IsComplete:
                response.Flag(new EventLog(space).Delete(name, last, format.DeletesAtomically));
                return EventStatus.Ok;
            case EventOperation.Upload when (from.Number(), from.Bytes(EventLimits.PageBytes)) is var (position, part) && from.IsComplete:
                return new Uploads(space).Add(name, position, part.Span, context.Height.Number);
            case EventOperation.Discard when from.IsComplete:
                new Uploads(space).Discard(name);
                return EventStatus.Ok;
            case EventOperation.SaveSnapshot:
            case EventOperation.ReplaceSnapshot:
                return SaveSnapshot(operation, new ActorSnapshots(space, name), from, context.Height.Number);
            case EventOperation.DeleteSnapshot when (from.Number(), from.Text()) is var (sequence, upload) && from.IsComplete:
                new ActorSnapshots(space, name).Delete(sequence, upload);
                return EventStatus.Ok;
            case EventOperation.Import:
                return new EventImport(space).Append(from, context);
            case EventOperation.ImportHighest when from.Number(long.MaxValue - 1) is var highest && from.IsComplete:
                return new EventImport(space).RaiseHighest(name, highest, context.Height.Number);
            case EventOperation.Acquire or EventOperation.Renew or EventOperation.Release:
                return new Leases(space).Change(operation, name, from, response, format.RemembersReleases);
            default:
                return EventStatus.Malformed;
        }
    }

    private static EventStatus SaveSnapshot(EventOperation operation, ActorSnapshots snapshots, WireReader from, long height)
    {
        var (sequence, ticks, blob) = (from.Number(), from.Number(DateTime.MaxValue.Ticks), Blob.Read(from, EventLimits.SnapshotBytes));
        long? saves = operation == EventOperation.ReplaceSnapshot ? from.Number() : null;
        return from.IsComplete && blob.Tail.Length <= EventLimits.PageBytes
            ? snapshots.Save(sequence, ticks, blob, saves, height)
            : EventStatus.Malformed;
    }
}

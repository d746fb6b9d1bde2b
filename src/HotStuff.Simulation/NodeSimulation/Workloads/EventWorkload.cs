using System.Text;
using HotStuff.Client;
using HotStuff.StateMachine;
using HotStuff.StateMachine.Events;

namespace HotStuff.NodeSimulation;

/// <summary>Clients of the event store. They compete for one persistence id and one lease, save snapshots, and follow a tag.</summary>
internal sealed class EventWorkload(NodeWorld world) : Workload(world)
{
    private const string Shared = "shared";

    // The events of the shared id. Each has a unique name as its payload.
    private readonly List<(long Sequence, string Name)> _acknowledged = [];
    private readonly List<(long Sequence, string Name)> _followed = [];
    private readonly List<string> _refused = [];
    private string? _leaseHolder;
    private int _names;

    private long Highest => _acknowledged.Select(one => one.Sequence).DefaultIfEmpty().Max();

    public override IStateMachine CreateMachine(int version) => new EventStore();

    public override void Start()
    {
        _acknowledged.Clear();
        _followed.Clear();
        _leaseHolder = null;
        base.Start();
        var follower = NewClient("follower");
        World.Launch(follower.Process, () => FollowAsync(follower));
    }

    public override Task FinishAsync(SimulatedProcess judge) => Task.CompletedTask;

    public override string? WhyUnfinished() =>
        _followed.LastOrDefault().Sequence < Highest ? $"the follower, which has {_followed.Count} of {Highest} events" : null;

    public override void Verify()
    {
        if (_followed.Where((one, index) => one.Sequence != index + 1).Any())
            World.Fail(Checks.ChangesInOrder, $"the follower got the events {string.Join(", ", _followed)}");
        // A disaster may interrupt the follower. At the end of a run, it has reached the last acknowledged event.
        foreach (var lost in _acknowledged.Where(one => one.Sequence <= _followed.Count).Except(_followed))
            World.Fail(Checks.Linearizable, $"the acknowledged event {lost} is not in the journal");
        foreach (var stored in _followed.Where(one => _refused.Contains(one.Name)))
            World.Fail(Checks.MayHaveRun, $"the refused event {stored} is in the journal");
        World.Count("journal events", _followed.Count);
    }

    public override (Func<Task> Allowed, Func<Task>[] Forbidden) RequestsOf(SimulatedClient tenant) => (
        () => tenant.Raw.ReadAsync(Request(EventOperation.Lease, Shared).Memory),
        [
            () => tenant.Raw.ReadAsync(Request(EventOperation.Delete, Shared).Number(1).Memory),
            () => tenant.Raw.QueryAsync(Request(EventOperation.Lease, Shared, space: "other").Memory),
        ]);

    protected override Task RequestAsync(SimulatedClient client) => client.Dice.Below(8) switch
    {
        0 => ReplaceEventBySnapshotAsync(client, NewName()),
        1 or 2 => UseLeaseAsync(client, NewName()),
        _ => AppendAsync(client, NewName()),
    };

    protected override Task WriteAsync(SimulatedClient client) => AppendAsync(client, NewName());

    private static WireWriter Request(EventOperation operation, string name, string space = Tenant.Scope) =>
        new WireWriter().Number((long)operation).Text(space).Text(name);

    private static WireWriter Event(long sequence, string name, string[] tags) =>
        new WireWriter().Number(sequence).Tags(tags).Text(name.PadRight(100));

    private static WireReader Open(ReadOnlyMemory<byte> response) => response.Span is [(byte)EventStatus.Ok, ..]
        ? new WireReader(response[1..])
        : throw new InvalidOperationException($"the event store responded with {Convert.ToHexString(response.Span)}");

    private string NewName() => $"name-{++_names}";

    private async Task AppendAsync(SimulatedClient client, string name)
    {
        var (known, read) = (Highest, Request(EventOperation.End, Shared).Number((long)EventIndex.ById).Memory);
        var last = Open((await client.Raw.TryQueryLatestAsync(read))?.Result ?? (await client.Raw.ReadAsync(read)).Result).Number();
        if (last < known)
            World.Fail(Checks.Linearizable, $"{client.Name} recovered {last} events, after {known} had been acknowledged");
        var append = Request(EventOperation.Append, Shared).Text(client.Name).Number(last)
            .Text("").Number(0).Bytes(Event(last + 1, name, [Shared]).Span);
        if (await client.Raw.SubmitAsync(append.Memory) is not { Status: CommandStatus.Executed } outcome)
            return;
        if (outcome.Result.Span is [(byte)EventStatus.Conflict])
            _refused.Add(name);
        else
            _acknowledged.Add((last + 1, name));
    }

    /// <summary>Sends both the event and the snapshot in two parts.</summary>
    private async Task ReplaceEventBySnapshotAsync(SimulatedClient client, string id)
    {
        var state = client.Process.RandomBytes(client.Dice.Pick([10, 6000]));
        await UploadAsync(Request(EventOperation.Append, id).Text(client.Name).Number(0), NewName(), Event(1, id, [id]).Memory);
        await UploadAsync(Request(EventOperation.SaveSnapshot, id).Number(1).Number(0), NewName(), state);
        await SubmitAsync(client, Request(EventOperation.Delete, id).Number(1));

        var saved = SnapshotInfo.Read(await QueryAsync(client, Request(EventOperation.Snapshots, id).Number(1)));
        if (!(await QueryAsync(client, Request(EventOperation.Download, saved.Upload).Number(0))).Rest.Span.SequenceEqual(state))
            World.Fail(Checks.Linearizable, $"{client.Name} loaded another snapshot than it had saved");
        if ((await ReadPageAsync(client, EventIndex.ById, id, first: 1, last: 1)).Events.Count > 0)
            World.Fail(Checks.Linearizable, $"{client.Name} recovered an event that it had deleted");
        await SubmitAsync(client, Request(EventOperation.DeleteSnapshot, id).Number(1).Text(saved.Upload));

        async Task UploadAsync(WireWriter command, string upload, ReadOnlyMemory<byte> blob)
        {
            var half = blob.Length / 2;
            await SubmitAsync(client, Request(EventOperation.Upload, upload).Number(0).Bytes(blob.Span[..half]));
            await SubmitAsync(client, command.Text(upload).Number(half).Bytes(blob.Span[half..]));
        }
    }

    private async Task UseLeaseAsync(SimulatedClient client, string name)
    {
        var acquire = Request(EventOperation.Acquire, Shared).Text(name).Number(EventLimits.LeaseTicks).Number(0);
        if (LeaseState.Read(await SubmitAsync(client, acquire)).Holder != name)
            return;
        if (_leaseHolder is not null)
            World.Fail(Checks.Linearizable, $"{client.Name} acquired the lease that {_leaseHolder} holds");
        _leaseHolder = client.Name;
        if (LeaseState.Read(await SubmitAsync(client, Request(EventOperation.Renew, Shared).Text(name))).Holder != name)
            World.Fail(Checks.Linearizable, $"{client.Name} lost a lease that had not expired");
        _leaseHolder = null;
        await SubmitAsync(client, Request(EventOperation.Release, Shared).Text(name));
    }

    /// <summary>Sends the requests of the plugin's live queries.</summary>
    private async Task FollowAsync(SimulatedClient follower)
    {
        var (poller, offset, readUpTo, hasMore) = (new ChainPoller(follower.Raw), 0L, 0L, false);
        while (true)
        {
            var growth = Open(await PersistAsync(follower.Process, () => poller.NextAsync(
                upTo => Request(EventOperation.Growth, "").Number(offset).Number(0).Number(upTo.Number).Span.ToArray(),
                hasMore,
                CancellationToken.None)));
            hasMore = growth.Flag();
            while (growth.HasMore)
            {
                var (index, name, end) = (growth.Index(), growth.Text(), growth.Number());
                offset = index == EventIndex.All ? end : offset;
                while ((index, name) is (EventIndex.ByTag, Shared) && readUpTo < end)
                {
                    (readUpTo, var events) = await ReadPageAsync(follower, index, name, readUpTo + 1, end, poller.UpTo);
                    _followed.AddRange(events);
                }
            }
        }
    }

    private async Task<(long Last, List<(long Sequence, string Name)> Events)> ReadPageAsync(
        SimulatedClient client, EventIndex index, string name, long first, long last, Height? atLeast = null)
    {
        var page = await QueryAsync(client, Request(EventOperation.Page, name).Number((long)index).Number(first).Number(last), atLeast);
        var (covered, events) = (page.Number(), new List<(long, string)>());
        while (page.HasMore)
        {
            var (_, sequence, record) = (page.Text(), page.Number(), EventRecord.Read(new WireReader(page.Bytes())));
            events.Add((sequence, Encoding.UTF8.GetString(record.Payload.Span).TrimEnd()));
        }

        return (covered, events);
    }

    /// <summary>Retries as the plugin does, which relies on every command being idempotent.</summary>
    private async Task<WireReader> SubmitAsync(SimulatedClient client, WireWriter command) =>
        Open((await PersistAsync(client.Process, () => client.Raw.ReadAsync(command.Memory))).Result);

    private async Task<WireReader> QueryAsync(SimulatedClient client, WireWriter query, Height? atLeast = null) => Open((await PersistAsync(
        client.Process,
        () => atLeast is { } height ? client.Raw.QueryAsync(query.Memory, height) : client.Raw.QueryAsync(query.Memory))).Result);
}

using Akka.Coordination;
using Akka.Streams.Dsl;

namespace HotStuff.Persistence.Tests;

/// <summary>
/// Two nodes compete for one persistence id and one lease. Calls overlap only where a <see cref="FaultyCall"/> holds one up, so the seed
/// decides the order of their requests, and the threads do not.
/// </summary>
internal sealed class Script(int seed, Script.Node[] nodes)
{
    private const string Id = "a";

    // One command deletes 20 events with so many tags.
    private static readonly string[] Tags = [.. Enumerable.Range(0, 100).Select(tag => $"{tag}")];

    private static readonly Call[] Mix = [.. Enum.GetValues<Call>(), Call.Recover, Call.Persist, Call.Save, Call.Delete];

    private readonly Random _random = new(seed);
    private readonly List<StoreModel> _history = [StoreModel.Empty];
    private readonly List<Func<Task>> _delayed = [];
    private int _calls;
    private int _lastSave;
    private Node? _holder;

    private enum Call
    {
        Query,
        Recover,
        Persist,
        Save,
        Delete,
        DeleteSnapshot,
    }

    public List<string> Trace { get; } = [];

    private StoreModel Model => _history[^1];

    public async Task RunAsync(int steps)
    {
        for (var step = 0; step < steps; step++)
        {
            var (node, fault) = (nodes[_random.Next(2)], (LinkFault)_random.Next(Enum.GetValues<LinkFault>().Length));
            await (_random.Next(6) == 0 ? UseLeaseAsync(node) : CallAsync(node, fault, Mix[_random.Next(Mix.Length)]));
            if (_delayed.Count > 0 && _random.Next(3) == 0)
            {
                Trace.Add("a delayed command arrives");
                await _delayed[^_random.Next(1, Math.Min(_delayed.Count, 12) + 1)]();
            }
        }
    }

    private async Task CallAsync(Node node, LinkFault fault, Call kind)
    {
        kind = node.Entity is null ? Call.Recover : kind;
        // A reader that stops sends no more requests.
        fault = fault == LinkFault.Restart && kind is Call.Query or Call.Recover ? LinkFault.CutResponse : fault;
        var (index, restarted) = (_random.Next(kind == Call.Persist ? 2 : 3), new TaskCompletionSource<Task<Entity>>());
        var call = new FaultyCall(fault, index, fault == LinkFault.Restart ? RestartAsync : () => InterfereAsync(nodes[1 - node.Number]), _delayed);
        node.Link.Route = call.RouteAsync;
        Trace.Add($"call {++_calls} of node {node.Number}, {fault} at request {index}:");
        var checkedCall = kind switch
        {
            Call.Persist => PersistAsync(node, call),
            Call.Save => SaveAsync(node, call),
            Call.Delete => DeleteAsync(node, call),
            Call.DeleteSnapshot => DeleteSnapshotAsync(node, call),
            Call.Query => QueryAsync(node, call),
            _ => RecoverAsync(node, call),
        };
        await Task.WhenAny(checkedCall, restarted.Task);
        if (!restarted.Task.IsCompleted)
        {
            await checkedCall;
            return;
        }

        // The successor must see the whole effect of the call.
        node.Entity = await await restarted.Task;
        Assert.True(Model.Explains(node.Entity, Model.Latest), $"the successor recovered {Show(node.Entity)}");

        async Task RestartAsync()
        {
            node.App.System.Stop(node.Entity!.Actor);
            await node.Entity.Actor.WatchAsync();
            restarted.SetResult(node.App.RecoverAsync(Id));
        }
    }

    /// <summary>A part of an actor's usual life.</summary>
    private async Task InterfereAsync(Node node)
    {
        Trace.Add("meanwhile {");
        foreach (var kind in Enum.GetValues<Call>().Where(_ => _random.Next(3) > 0))
            await CallAsync(node, LinkFault.None, kind);
        Trace.Add("}");
    }

    private async Task PersistAsync(Node node, FaultyCall call)
    {
        var (entity, count, isStored) = (node.Entity!, _random.Next(5) == 0 ? 25 : _random.Next(1, 4), false);
        string[] events = [.. Enumerable.Range(0, count).Select(i => $"event {_calls}.{i}")];
        Trace.Add($"  persist {count} after {entity.Highest}");
        call.Effect = status =>
        {
            // A failed call discards its upload.
            isStored = entity.Highest == Model.Events.Count && !(call.IsCut && status == EventStatus.Missing);
            if (isStored)
                _history.Add(Model with { Events = Model.Events.AddRange(events) });
        };

        var outcome = await entity.PersistAsync([.. events.Select(one => new Tagged(one, count > 3 ? Tags : Tags[..1]))]);

        Assert.True(outcome == "ok" ? isStored : !isStored || call.IsCut || Model.Deleted >= entity.Highest + count, $"the write gave {outcome}");
        node.Entity = outcome == "ok" ? entity with { Highest = entity.Highest + count } : null;
    }

    private async Task SaveAsync(Node node, FaultyCall call)
    {
        var (number, save, isStored) = ((int)node.Entity!.Highest, _calls, false);
        var (state, day) = ($"snapshot {save}".PadRight(_random.Next(4) == 0 ? 10_000 : 0), _random.Next(1, 100));
        Trace.Add($"  save at {number} on day {day}");
        call.Effect = status =>
        {
            // A save that has failed must not replace a later one.
            isStored = status == EventStatus.Ok && !(call.IsCut && _lastSave > save);
            if (!isStored)
                return;
            _history.Add(Model with { Snapshots = Model.Snapshots.SetItem(number, state) });
            _lastSave = save;
        };

        var isAcknowledged = await node.App.SaveAsync(Id, number, day, state);

        Assert.True(isAcknowledged ? isStored : call.IsCut || _lastSave > save || (isStored && !Model.Snapshots.ContainsValue(state)), "wrong outcome");
    }

    private async Task DeleteAsync(Node node, FaultyCall call)
    {
        var last = Math.Max(0, (int)node.Entity!.Highest - _random.Next(3));
        Trace.Add($"  delete up to {last}");
        call.Effect = _ => _history.Add(Model with { Deleted = Math.Max(Model.Deleted, last) });

        var outcome = await node.Entity.RunAsync(actor => actor.DeleteMessages(last));

        Assert.True(outcome == "ok" ? Model.Deleted >= last : call.IsCut, $"the deletion gave {outcome}");
        // Look at what an interrupted deletion has left, before the next one removes it.
        if (call.IsCut)
            await CallAsync(node, LinkFault.None, Call.Query);
    }

    private async Task DeleteSnapshotAsync(Node node, FaultyCall call)
    {
        var (number, listed) = (Model.Snapshots.Keys.ElementAtOrDefault(^_random.Next(1, 4)), Model);
        Trace.Add($"  delete the snapshot at {number}");
        node.Link.Route = (operation, execute) => call.RouteAsync(operation, () =>
        {
            listed = operation == EventOperation.Snapshots ? Model : listed;
            return execute();
        });
        // It deletes the snapshot that it has seen, and no later one.
        call.Effect = _ => _history.Add(IsLeft() ? Model with { Snapshots = Model.Snapshots.Remove(number) } : Model);

        var outcome = await node.Entity!.RunAsync(actor => actor.DeleteSnapshot(number));

        Assert.True(outcome == "ok" ? !IsLeft() : call.IsCut, $"the deletion gave {outcome}");

        bool IsLeft() => listed.Snapshots.TryGetValue(number, out var seen) && Model.Snapshots.ContainsValue(seen);
    }

    private async Task RecoverAsync(Node node, FaultyCall call)
    {
        Trace.Add("  recover");
        node.Entity?.Actor.Tell(PoisonPill.Instance);
        (node.Entity, var start) = (null, _history.Count - 1);

        var failure = await Record.ExceptionAsync(async () => node.Entity = await node.App.RecoverAsync(Id));

        var during = _history[start..];
        if (node.Entity is { } entity)
            Assert.True(during.Exists(one => during.Exists(other => one.Explains(entity, other.Latest))), $"it recovered {Show(entity)}");
        else
            Assert.True(call.IsCut || (during.Count > 1 && failure is InvalidOperationException), $"the recovery failed: {failure}");
    }

    private async Task QueryAsync(Node node, FaultyCall call)
    {
        var (start, kind, after) = (_history.Count - 1, _random.Next(3), Math.Max(0, Model.Events.Count + _random.Next(-40, 3)));
        var (queries, offset, events) = (node.App.Queries, Offset.Sequence(after), new List<string>());
        Trace.Add($"  query {kind} after {after}");
        var source = kind switch
        {
            0 => queries.CurrentEventsByPersistenceId(Id, after + 1, long.MaxValue),
            1 => queries.CurrentEventsByTag(Tags[0], offset),
            _ => queries.CurrentAllEvents(offset),
        };

        var failure = await Record.ExceptionAsync(async () => events = await node.App.AllAsync(source.Select(one => (string)one.Event)));

        // Queries by offset skip events that are deleted meanwhile.
        var (first, last) = (_history[start], Model);
        StoreModel[] views = kind == 0 ? [first, last] : [first, last, first with { Deleted = last.Deleted }];
        if (failure is null)
            Assert.Contains(views, view => view.After(after).SequenceEqual(events) && (kind == 0 || after <= view.Events.Count));
        else
            Assert.True(call.IsCut || (kind == 0 ? last.Deleted > first.Deleted : after > first.Events.Count), $"the query failed: {failure}");
    }

    /// <summary>Makes up to three calls without waiting. The first is slow. If a release follows, it may also fail, and run later.</summary>
    private async Task UseLeaseAsync(Node node)
    {
        bool[] acquires = [.. Enumerable.Range(0, _random.Next(1, 4)).Select(_ => _random.Next(2) == 0)];
        var (isCut, resume, requests) = (acquires is [true, false, ..] && _random.Next(2) == 0, new TaskCompletionSource(), 0);
        Trace.Add($"node {node.Number}: {string.Join(", ", acquires.Select(one => one ? "acquire" : "release"))}{(isCut ? ", first cut" : "")}");
        node.Link.Route = async (operation, execute) =>
        {
            var isFirst = requests++ == 0;
            // A late copy of an Acquire that nobody has released may rightly take the lease.
            if (operation == EventOperation.Release || (isFirst && acquires.Contains(false)))
                _delayed.Add(execute);
            await (isFirst ? resume.Task : Task.CompletedTask);
            await (isFirst && isCut ? throw new IOException("the link is cut") : execute());
        };

        var calls = Array.ConvertAll(acquires, one => one ? node.Lease.Acquire() : node.Lease.Release());
        resume.SetResult();
        Assert.Equal(isCut, await Record.ExceptionAsync(() => Task.WhenAll(calls).Soon()) is LeaseException);

        if (_holder is null || _holder == node)
            _holder = acquires[^1] ? node : null;
        Assert.True(await calls[^1] == (!acquires[^1] || _holder == node), $"the lease should belong to node {_holder?.Number}");
        Assert.All(nodes, one => Assert.Equal(one == _holder, one.Lease.CheckLease()));
    }

    private static string Show(Entity entity) => $"{$"{entity.Snapshot}".Trim()} and {entity.Events.Count} events up to {entity.Highest}";

    internal sealed class Node(int number, App app, Tap link)
    {
        public int Number => number;

        public App App { get; } = app;

        public Tap Link => link;

        public Lease Lease { get; } = app.Lease("owner");

        /// <summary>The running actor, if any, with the highest number that it knows.</summary>
        public Entity? Entity { get; set; }
    }
}

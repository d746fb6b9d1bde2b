using System.Buffers;
using System.Text;
using HotStuff.Client;
using HotStuff.Simulation;
using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>Clients of the key-value store, which use commands, bulk submission, queries, proofs of values and a watch.</summary>
internal sealed class KeyValueWorkload(NodeWorld world) : Workload(world)
{
    private static readonly string[] Keys = ["key-a", "key-b", "key-c", "key-d", "key-e", "key-f"];

    private readonly List<LoggedOperation> _history = [];
    private readonly List<Observation> _observed = [];
    private readonly List<KeyValueChange> _watched = [];
    private KeyValueWatch? _watch;
    private Height _lastWrite;
    private long _clock;

    // The height at which the current clients started.
    private int _start;

    public override IStateMachine CreateMachine(int version) => World.Plan.IsPlain ? new PlainStore() : new KeyValueStore();

    public override byte[] Garbage(byte[] junk, SimulatedProcess process) => junk.Length == 0 ? [0xee] : KeyValueCommand.Noop(junk);

    public override void Start()
    {
        _history.Clear();
        _observed.Clear();
        _watched.Clear();
        var values = ValuesByHeight();
        _start = values.Count - 1;
        foreach (var (key, value) in Keys.Zip(values[^1]).Where(entry => entry.Second is not null))
            End(Begin(KeyValueCommand.Put(Bytes(key), Bytes(value!))), new[] { (byte)KeyValueStatus.Ok });
        base.Start();
        var watcher = NewClient("watcher");
        _watch = new KeyValueWatch(watcher.Raw, Bytes("key-"), new Height(_start));
        World.Launch(watcher.Process, () => WatchAsync(watcher));
    }

    public override Task FinishAsync(SimulatedProcess judge)
    {
        var values = ValuesByHeight();
        _lastWrite = new Height(Enumerable.Range(1, values.Count - 1)
            .LastOrDefault(height => !values[height].SequenceEqual(values[height - 1], StringComparer.Ordinal)));
        return Task.CompletedTask;
    }

    public override string? WhyUnfinished() =>
        _watch?.Place.Height < _lastWrite.Number ? $"the watcher, which is at height {_watch.Place.Height} of {_lastWrite.Number}" : null;

    public override void Verify()
    {
        if (LinearizabilityChecker.FindViolation(_history, new KeyModel(), KeyModel.KeyOf) is { } violation)
            World.Fail(Checks.Linearizable, $"no order of the commands explains {KeyModel.Describe(violation.Impossible)}");
        var values = ValuesByHeight();
        foreach (var (check, key, value, height, isExact) in _observed)
        {
            if (!values.Skip((int)height.Number).Take(isExact ? 1 : int.MaxValue).Any(state => state[key] == value))
                World.Fail(check, $"{Keys[key]} did not have the value that a client got for height {height.Number}: {value?.TrimEnd()}");
        }

        VerifyWatch(values);
    }

    public override (Func<Task> Allowed, Func<Task>[] Forbidden) RequestsOf(SimulatedClient tenant)
    {
        var (own, other) = (Bytes(Tenant.Scope), Bytes(Keys[1]));
        byte[][] forbidden = [KeyValueCommand.Put(own, []), KeyValueCommand.Increment(own, 1), KeyValueCommand.Scan(own, [], limit: 1)];
        return (
            () => tenant.Raw.ReadAsync(KeyValueCommand.ScanPrefix(own, limit: 1)),
            [
                () => tenant.Raw.QueryAsync(KeyValueCommand.Get(other)),
                .. forbidden.Select(command => (Func<Task>)(() => tenant.Raw.ReadAsync(command))),
            ]);
    }

    protected override async Task RequestAsync(SimulatedClient client)
    {
        var key = client.Dice.Below(Keys.Length);
        switch (client.Dice.Below(15))
        {
            case 0 or 1:
                var answer = await client.Raw.QueryAsync(KeyValueCommand.Get(Bytes(Keys[key])));
                _observed.Add(new Observation(Checks.Linearizable, key, ValueIn(answer.Result), answer.Height, IsExact: false));
                break;
            case 2 or 3 when World.Plan.Limits.SignedCommands && !World.Plan.IsPlain:
                await ProveAsync(client, key);
                break;
            case 4:
                await SubmitManyAsync(client);
                break;
            case 5 when client.Dice.Chance(400):
                await WatchAheadAsync(client);
                break;
            case 5:
                await ScanAsync(client);
                break;
            case 6:
                await SubmitInvalidAsync(client);
                break;
            case 7:
                using (var patience = new CancellationTokenSource(TimeSpan.FromMilliseconds(client.Dice.Below(30)), client.Process.Time))
                    await SubmitAsync(client, NewCommand(client.Dice, key), patience.Token);
                break;
            case 8 or 9 or 10:
                // The first read gives a liar an answer that the command makes stale.
                await QueryLatestAsync(client, key);
                await SubmitAsync(client, NewCommand(client.Dice, key));
                await QueryLatestAsync(client, key);
                break;
            default:
                await SubmitAsync(client, NewCommand(client.Dice, key));
                break;
        }
    }

    protected override Task WriteAsync(SimulatedClient client) =>
        SubmitAsync(client, KeyValueCommand.Increment(Bytes(client.Dice.Pick(Keys)), 1));

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static string? Text(ReadOnlyMemory<byte>? value) => value is { } bytes ? Encoding.UTF8.GetString(bytes.Span) : null;

    private static string? ValueIn(ReadOnlyMemory<byte> result) =>
        KeyValueResult.TryRead(result) is { Status: KeyValueStatus.Value } found ? Text(found.Value) : null;

    private byte[] NewCommand(Dice dice, int key)
    {
        var (name, value) = (Bytes(Keys[key]), Bytes($"{++_clock * 1000}".PadRight(dice.Pick([0, 0, 3000]))));
        return dice.Below(8) switch
        {
            0 => KeyValueCommand.Get(name),
            1 => KeyValueCommand.Delete(name),
            2 => KeyValueCommand.PutIfAbsent(name, value),
            3 => KeyValueCommand.CompareAndSwap(name, Bytes("1"), value),
            4 or 5 => KeyValueCommand.Increment(name, 1),
            _ => KeyValueCommand.Put(name, value),
        };
    }

    private int Begin(byte[] command)
    {
        _history.Add(new LoggedOperation(default, ++_clock, Returned: null, command, Result: default));
        return _history.Count - 1;
    }

    private void End(int operation, ReadOnlyMemory<byte> result) =>
        _history[operation] = _history[operation] with { Returned = ++_clock, Result = result.ToArray() };

    private async Task SubmitAsync(SimulatedClient client, byte[] command, CancellationToken cancellation = default)
    {
        var operation = Begin(command);
        try
        {
            if (await client.Raw.SubmitAsync(command, cancellation) is { Status: CommandStatus.Executed } result)
                End(operation, result.Result);
        }
        catch (HotStuffClientException failure) when (!failure.MayHaveRun)
        {
            // If it did run, no order explains the later reads.
            _history[operation] = _history[operation] with { Command = KeyValueCommand.Get(Bytes("unused")) };
            throw;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // The command may still run.
        }
    }

    private async Task QueryLatestAsync(SimulatedClient client, int key)
    {
        var (query, invoked) = (KeyValueCommand.Get(Bytes(Keys[key])), ++_clock);
        if (await client.Raw.TryQueryLatestAsync(query) is not { } answer)
            return;
        _history.Add(new LoggedOperation(default, invoked, ++_clock, query, answer.Result.ToArray()));
        _observed.Add(new Observation(Checks.Linearizable, key, ValueIn(answer.Result), answer.Height, IsExact: false));
        World.Count("reads without a block");
    }

    private async Task ScanAsync(SimulatedClient client)
    {
        var (first, limit) = (client.Dice.Below(Keys.Length), client.Dice.Between(1, Keys.Length));
        var invoked = ++_clock;
        var answer = await client.Raw.ReadAsync(KeyValueCommand.Scan(Bytes(Keys[first]), [], limit));
        var returned = ++_clock;
        foreach (var entry in KeyValueResult.TryRead(answer.Result)!.Entries)
        {
            var key = Array.IndexOf(Keys, Text(entry.Key));
            if (key < first || limit-- == 0)
                World.Fail(Checks.Linearizable, $"the scan of {client.Name} returned {Text(entry.Key)}, which is outside its range");
            // Each entry counts as a read of its key, because a scan may run in the middle of a block.
            byte[] result = [(byte)KeyValueStatus.Value, .. entry.Value.Span];
            _history.Add(new LoggedOperation(default, invoked, returned, KeyValueCommand.Get(entry.Key.Span), result));
        }
    }

    /// <summary>Sends a command that is cut off or too large. The histories of the keys show if it changes anything.</summary>
    private async Task SubmitInvalidAsync(SimulatedClient client)
    {
        byte[] command = client.Dice.Chance(800) ? [(byte)client.Dice.Between(1, 9)] : KeyValueCommand.Noop(new byte[5000]);
        try
        {
            if (await client.Raw.SubmitAsync(command) is { Status: CommandStatus.Executed } answer
                && KeyValueResult.TryRead(answer.Result)?.Status != KeyValueStatus.BadCommand)
            {
                World.Fail(Checks.Linearizable, $"an invalid command of {client.Name} was accepted");
            }
        }
        catch (HotStuffClientException failure) when (failure.Reason == ClientFailure.CommandTooLarge && command.Length > 1)
        {
            // As it should be.
        }
    }

    private async Task SubmitManyAsync(SimulatedClient client)
    {
        var commands = Enumerable.Range(0, Keys.Length).Select(key => NewCommand(client.Dice, key)).ToList();
        var sink = new Sink(this, commands.ConvertAll(Begin));
        await client.Raw.SubmitManyAsync(commands.Select(command => (ReadOnlyMemory<byte>)command).ToArray(), sink);
        await sink.Done;
    }

    private async Task ProveAsync(SimulatedClient client, int key)
    {
        try
        {
            var proven = await client.Raw.ReadWithProofAsync(Bytes(Keys[key]));
            _observed.Add(new Observation(Checks.ProofsAreTrue, key, Text(proven.Value), proven.Height, IsExact: true));
            if (StateProof.Read(proven.Proof.ToJson()).Verify(World.Genesis, out var problem) is null)
                World.Fail(Checks.ProofsAreTrue, $"a third party rejects the proof that {client.Name} got: {problem}");
        }
        catch (HotStuffClientException failure) when (failure.Reason == ClientFailure.NoCheckpoint)
        {
            // There is no checkpoint yet.
        }
    }

    private async Task WatchAsync(SimulatedClient watcher)
    {
        try
        {
            while (await PersistAsync(watcher.Process, () => _watch!.NextAsync(CancellationToken.None)) is { } changes)
                _watched.AddRange(changes);
        }
        catch (OtherHistoryException) when (_watched.Count == 0 && ClientCapabilities.Of(watcher.Raw).History() != 0)
        {
            // A watch that knows no block cannot tell that a salvage has lost nothing.
        }

        // The changes of the key-value store are not in its snapshots, so they are gone once too many replicas have restarted.
        _watch = null;
    }

    /// <summary>Watches from a height that the chain has not reached, as a watcher of a restored chain would.</summary>
    private static async Task WatchAheadAsync(SimulatedClient client)
    {
        try
        {
            var watch = new KeyValueWatch(client.Raw, Bytes("key-"), new Height(1_000_000));
            // During an outage the watch cannot tell yet.
            while (await watch.NextAsync(CancellationToken.None) is not null)
            {
                await client.Process.Delay(TimeSpan.FromSeconds(1));
                await client.Raw.ReadAsync(KeyValueCommand.Noop([]));
            }
        }
        catch (OtherHistoryException)
        {
            // As it should be.
        }
    }

    private void VerifyWatch(List<string?[]> values)
    {
        if (_watched.Zip(_watched.Skip(1)).FirstOrDefault(pair => !pair.Second.Place.IsAfter(pair.First.Place)) is (not null, var repeated))
            World.Fail(Checks.ChangesInOrder, $"the watcher got the change at {repeated.Place} out of order");
        var state = values[_start].ToArray();
        var changes = _watched.ToLookup(change => change.Place.Height);
        for (var height = _start + 1; height < (_watched.LastOrDefault()?.Place.Height ?? 0); height++)
        {
            foreach (var change in changes[height])
                state[Array.IndexOf(Keys, Text(change.Key))] = change.Value is null ? null : Text(change.Value);
            if (!state.SequenceEqual(values[height], StringComparer.Ordinal))
                World.Fail(Checks.ChangesInOrder, $"the changes that the watcher got do not give the state at height {height}");
        }
    }

    /// <summary>The value of each key at each height, by the reference execution.</summary>
    private List<string?[]> ValuesByHeight() => [.. World.Chain.Replay(new KeyValueStore()).Select(state => Array.ConvertAll(Keys, key =>
    {
        var result = new ArrayBufferWriter<byte>();
        state.Query(KeyValueCommand.Get(Bytes(key)), result);
        return ValueIn(result.WrittenMemory);
    }))];

    /// <summary>A value that a key must have had at a height, or, if it is not exact, at a later one.</summary>
    private sealed record Observation(string Check, int Key, string? Value, Height Height, bool IsExact);

    /// <summary>Hides the store's entries from the node, which then has only the methods that every state machine must have.</summary>
    private sealed class PlainStore : IStateMachine
    {
        private readonly IStateMachine _store = new KeyValueStore();

        public void Apply(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result) =>
            _store.Apply(context, command, result);

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => _store.Query(query, result);

        public string? WhyDenied(ClientGrant grant, ReadOnlySpan<byte> command, bool isQuery) => _store.WhyDenied(grant, command, isQuery);

        public void Snapshot(IBufferWriter<byte> destination) => _store.Snapshot(destination);

        public void Restore(ReadOnlySpan<byte> snapshot) => _store.Restore(snapshot);
    }

    private sealed class Sink(KeyValueWorkload workload, List<int> operations) : IResultSink
    {
        private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _outcomes;

        public Task Done => _done.Task;

        public void OnResults(ReadOnlySpan<CommandOutcome> outcomes)
        {
            foreach (var outcome in outcomes)
            {
                if (outcome is { Failure: ClientFailure.None, Status: CommandStatus.Executed })
                    workload.End(operations[outcome.Index], outcome.Result);
                if (++_outcomes == operations.Count)
                    _done.SetResult();
            }
        }
    }
}

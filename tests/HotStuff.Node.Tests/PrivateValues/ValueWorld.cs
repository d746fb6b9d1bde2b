using System.Buffers;
using System.Text;
using HotStuff.Consensus;
using HotStuff.Typed;

namespace HotStuff.PrivateValues.Tests;

/// <summary>Members with real directories on a chain in memory, which a test can take back as a restore does.</summary>
internal sealed class ValueWorld : IAsyncDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly List<ValueMember> _members = [];

    public ValueWorld(int? format = null) =>
        Chain = new InMemoryClient(Machine, clock: Clock) { TypedFormat = format ?? ProtocolLimits.LatestTypedFormat };

    public TestClock Clock { get; } = new();

    public Rules Machine { get; } = new();

    public InMemoryClient Chain { get; }

    public long History { get; private set; }

    /// <summary>The replicas that the epochs list.</summary>
    public Dictionary<int, NodePlace> Nodes { get; } = [];

    /// <summary>The hosts' clock, which a test can put forward.</summary>
    public ShiftedTime Time { get; } = new();

    public string PathOf(string name) => _directory.File(name);

    /// <summary>The top folders that have a text.</summary>
    public string[] PlacesOf(string text) => [.. Marker.FilesWith(text, _directory.Path).Select(file => file.Split('/')[0]).Distinct()];

    /// <summary>Starts a member on its directory, in place of its earlier host. "alpha@4" is its host with the replica r4.</summary>
    public async Task<ValueMember> StartAsync(string name, IValueNetwork? network = null, bool hasBackup = false, bool isSwitchedOff = false)
    {
        await StopAsync(name);
        var own = new DiskFiles(PathOf(name));
        own.Prepare();
        var backup = new BackupVolume(new(PathOf(""), PathOf("data"), PathOf(name), PathOf($"{name}-backup"), Chain: ""), PathOf($"{name}-backup"));
        IValueFiles files = hasBackup ? new MirroredFiles(own, backup.Files, backup.Prepare) : own;
        var parts = name.Split('@');
        var hosts = new MemberHosts(
            () => parts is [_, var index] ? int.Parse(index, provider: null) : null, replica => Nodes.GetValueOrDefault(replica.Index), isSwitchedOff);
        var holder = new Holder(new Restorable(Chain.As(parts[0]), this), files, network ?? new MemoryNetwork(), hosts, new ShiftedRuntime(Time));
        var member = new ValueMember(name, holder);
        _members.Add(member);
        member.Contact = await member.Synchronizer.ListenAsync(CancellationToken.None);
        await member.Holder.Chain.SendAsync(new PublishPrivateContact(member.Contact), CancellationToken.None);
        return member;
    }

    public async Task StopAsync(string name)
    {
        foreach (var member in _members.Where(member => member.Name == name))
            await member.Holder.Network.DisposeAsync();
        _members.RemoveAll(member => member.Name == name);
    }

    public async Task SettleAsync(int secondsPerRound = 0)
    {
        for (var round = 0; round < 3; round++)
        {
            Time.Shift += TimeSpan.FromSeconds(secondsPerRound);
            foreach (var member in _members)
                await member.WorkAsync();
        }
    }

    public byte[] Backup()
    {
        var snapshot = new ArrayBufferWriter<byte>();
        ((IStateMachine)Machine).Snapshot(snapshot);
        return snapshot.WrittenSpan.ToArray();
    }

    public void Restore(byte[] backup)
    {
        ((IStateMachine)Machine).Restore(backup);
        History++;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var member in _members)
            await member.Holder.Network.DisposeAsync();
        _directory.Dispose();
    }

    /// <summary>Releases a value that has a time of erasure. No row holds it, so its sender may erase it.</summary>
    public sealed record Keep(PrivateValue Value) : ICommand;

    public sealed record Store(PrivateValue Value) : ICommand;

    public sealed record Discard(Guid Id) : ICommand;

    public sealed record Pass(Guid Id, string From, string To) : ICommand;

    public sealed class Rules : TypedStateMachine
    {
        private readonly Table<Guid, PrivateValue> _rows = new("rows");
        private readonly PrivateValueTable _values = new();

        public static void Apply(Keep keep) => _ = keep;

        public void Apply(Store store) => _rows[store.Value.Id] = store.Value;

        public void Apply(Discard discard) => _rows.Remove(discard.Id);

        public void Apply(Pass pass)
        {
            _values.Revoke(_rows[pass.Id], pass.From);
            _values.Grant(_rows[pass.Id], pass.To);
        }
    }

    private sealed class Restorable(InMemoryClient inner, ValueWorld world) : IHotStuffClient
    {
        public ClientStatistics Statistics => inner.Statistics;

        public int MaxCommandBytes => inner.MaxCommandBytes;

        public ClientCapabilities Capabilities => inner.Capabilities;

        public long History => world.History;

        public ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
            inner.SubmitAsync(command, cancellationToken);

        public Task<CommandResult> ReadAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
            inner.ReadAsync(command, cancellationToken);

        public ValueTask SubmitManyAsync(
            ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink, long tag = 0, CancellationToken cancellationToken = default) =>
            inner.SubmitManyAsync(commands, sink, tag, cancellationToken);

        public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken = default) =>
            inner.QueryAsync(query, cancellationToken);

        public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, CancellationToken cancellationToken = default) =>
            inner.QueryAsync(query, atLeast, cancellationToken);

        public Task<IReadOnlyList<NodeStatus?>> StatusAsync(bool includeDigest, TimeSpan timeout, CancellationToken cancellationToken = default) =>
            inner.StatusAsync(includeDigest, timeout, cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}

internal sealed class ShiftedRuntime(TimeProvider time) : HostRuntime
{
    public override TimeProvider Time => time;
}

internal sealed class ShiftedTime : TimeProvider
{
    private int _timersCreated;

    public TimeSpan Shift { get; set; }

    public TimeProvider Timers { get; set; } = System;

    public int TimersCreated => Volatile.Read(ref _timersCreated);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Interlocked.Increment(ref _timersCreated);
        return Timers.CreateTimer(callback, state, dueTime, period);
    }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Shift;

    public override long GetTimestamp() => base.GetTimestamp() + (long)(Shift.TotalSeconds * TimestampFrequency);
}

internal sealed class ValueMember(string name, Holder holder)
{
    public string Name => name;

    public string Id => TestAuthorities.OwnerOf(name.Split('@')[0]);

    public Holder Holder => holder;

    public Synchronizer Synchronizer { get; } = new(holder);

    public PrivateValueClient Client { get; } = new(() => Task.FromResult(holder), patience: TimeSpan.Zero);

    public Contact Contact { get; set; } = null!;

    public string Problems => string.Join('\n', Synchronizer.Jobs.Select(job => job.Trouble?.Problem).Where(problem => problem is { Length: > 0 })
        .Concat(holder.Holdings.SelectMany(holding => holding.Missing.All).Select(missing => missing.Trouble.Problem)));

    public async Task WorkAsync()
    {
        await Synchronizer.PollAsync(isPatient: false, CancellationToken.None);
        await Synchronizer.WhenIdleAsync().Soon();
    }

    /// <summary>Shares a value that no row holds.</summary>
    public async Task<PrivateValue> ShareAsync(string text, string readers, int length = 100, DateTimeOffset? eraseAt = null, string? request = null)
    {
        var value = await Client.ShareAsync(StreamOf(text, length), readers.Split(','), eraseAt ?? DateTimeOffset.UnixEpoch.AddYears(500), request);
        await SendAsync(new ValueWorld.Keep(value));
        return value;
    }

    public async Task<PrivateValue> StoreAsync(string text, string readers, int length = 100, DateTimeOffset? eraseAt = null)
    {
        var value = await Client.ShareAsync(StreamOf(text, length), readers.Split(','), eraseAt);
        await SendAsync(new ValueWorld.Store(value));
        return value;
    }

    public Task SendAsync(ICommand command) => holder.Chain.SendAsync(command, CancellationToken.None);

    public async Task<string> OpenAsync(PrivateValue value)
    {
        using var reader = new StreamReader(await Client.OpenAsync(value));
        return (await reader.ReadToEndAsync()).TrimEnd();
    }

    private static MemoryStream StreamOf(string text, int length) => new(Encoding.ASCII.GetBytes(text.PadRight(length)));
}

using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Persistence;
using HotStuff.Signer;
using HotStuff.StateMachine;
using HotStuff.Typed;

namespace HotStuff.Released.Tests;

/// <summary>Opens the files that released versions wrote: keys, genesis files, settings and the data of whole chains.</summary>
[Collection(StoredFiles.FixedPorts)]
[Trait("Run", "long")]
public sealed class StoredDataTests : IAsyncLifetime
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    private readonly TemporaryDirectory _files = new();
    private readonly List<ReplicaSigner> _signers = [];
    private readonly List<ReplicaNode> _nodes = [];

    // The replicas with an index below this number move their state to disk.
    private int _onDisk;
    private HostRuntime _runtime = HostRuntime.Default;
    private ClientCredentials? _alice;

    [Fact]
    [Trait("Run", "long")]
    public Task A_released_chain_with_BLS_signatures_opens_completely_and_continues() =>
        A_released_chain_opens_completely_in_memory_and_on_disk_and_continues("hotstuff2-bls", onDisk: 2);

    [Theory]
    [InlineData("chained-ed25519", 0)]
    public async Task A_released_chain_opens_completely_in_memory_and_on_disk_and_continues(string name, int onDisk)
    {
        _onDisk = onDisk;
        var directory = new ClusterDirectory(_files.Extract(name));
        var genesis = Relocated(Genesis.Load(directory.GenesisFile));
        genesis.Save(directory.GenesisFile);
        var replicas = genesis.Validators.Select(validator => validator.Replica).ToArray();

        // Keys and values, and then the value of a counter.
        var lines = await File.ReadAllLinesAsync(_files.File($"{name}.expected"));
        var entries = lines[..^1].Select(line => line.Split('\t')).ToDictionary(entry => entry[0], entry => entry[1]);
        entries["visits"] = lines[^1];

        // Alone, a replica has only what its own disk holds.
        var alone = new List<Digest>();
        foreach (var replica in replicas)
        {
            var node = await StartAsync(directory, genesis, replica);
            alone.Add(await StateAsync(genesis, [replica]));
            await node.StopAsync();
        }

        foreach (var replica in replicas)
            await StartAsync(directory, genesis, replica);
        var together = await StateAsync(genesis, replicas);
        Assert.All(alone, state => Assert.Equal(together, state));
        await using var client = await HotStuffClient.ConnectAsync(new ClientOptions { Genesis = genesis, ConnectTimeout = Bound });
        Assert.Equal(entries, await EntriesAsync(client));

        await client.SubmitAsync(KeyValueCommand.Increment("visits"u8, 1));
        await client.SubmitAsync(KeyValueCommand.Put("later"u8, "new"u8));
        entries["visits"] = "29";
        entries["later"] = "new";
        Assert.Equal(entries, await EntriesAsync(client));
        Assert.NotEqual(together, await StateAsync(genesis, replicas));

        await ChangeAsync(directory, genesis);
        await client.SubmitAsync(KeyValueCommand.Increment("visits"u8, 1));
        entries["visits"] = "30";
        Assert.Equal(entries, await EntriesAsync(client));
    }

    // Each chain has replaced r3 or the keys of r2, has granted rights to alice, and has revoked those of bob. r0 had a signer process.
    [Theory]
    [Trait("Run", "long")]
    [InlineData("chained-bls")]
    [InlineData("fast-ed25519")]
    [InlineData("hotstuff2-ed25519")]
    public async Task A_chain_of_data_format_2_keeps_its_entries_rights_and_signing_record_and_continues(string name)
    {
        var directory = new ClusterDirectory(_files.Extract($"format-2/{name}"));
        string PathOf(string file) => Path.Combine(directory.Root, file);
        var genesis = Genesis.Load(directory.GenesisFile);
        var current = NextEpoch.Load(PathOf("present.json")).Configuration;
        using (var signed = SigningRecordFile.Open(PathOf("signer-0"), new RecordOwner(genesis.ChainId, new ReplicaId(0))))
            Assert.NotNull(signed.Record.LastVote);

        foreach (var replica in current.Committee.Validators)
        {
            var settings = SettingsOf(directory, replica) with
            {
                DataDirectory = PathOf($"data-{replica.Index}"),
                NextEpochFile = genesis.Committee.Contains(replica) ? null : PathOf("present.json"),
            };
            _signers.Add(ReplicaKeyFile.LoadOfAnyEpoch(settings.KeyFile, current));
            _nodes.Add(await ReplicaNode.StartAsync(settings, genesis, _signers[^1], new KeyValueStore(), []));
        }

        using var alice = ClientCredentials.Load(PathOf("alice.key"), PathOf("alice.grant"));
        using var bob = ClientCredentials.Load(PathOf("bob.key"), PathOf("bob.grant"));
        var options = new ClientOptions { Genesis = genesis, ConnectTimeout = Bound };
        await using var client = await HotStuffClient.ConnectAsync(options with { Credentials = alice });

        var lines = await File.ReadAllLinesAsync(_files.File($"{name}.expected"));
        Assert.Equal(lines.Select(line => line.Split('\t')).ToDictionary(entry => entry[0], entry => entry[1]), await EntriesAsync(client));
        var visits = await client.SubmitAsync(KeyValueCommand.Increment("visits"u8, 7));
        Assert.Equal("35", Text(KeyValueResult.TryRead(visits.Result)!.Value));
        var denied = await Assert.ThrowsAsync<HotStuffClientException>(async () =>
        {
            await using var revoked = await HotStuffClient.ConnectAsync(options with { Credentials = bob });
            await revoked.SubmitAsync(KeyValueCommand.Put("orders/2"u8, "tea"u8));
        });
        Assert.Contains("revoked", denied.Message, StringComparison.Ordinal);
    }

    // Each chain has changed its epoch once, the restored ones by a salvage. Replica 2 was killed, in format 8 also replica 0.
    [Theory]
    [Trait("Run", "long")]
    [InlineData(3, "chained-memory-whole", 0)]
    [InlineData(3, "hotstuff2-disk-pages", 4)]
    [InlineData(4, "defaults", 0)]
    [InlineData(4, "restored", 2)]
    [InlineData(5, "restored", 2)]
    [InlineData(6, "restored", 2)]
    [InlineData(7, "restored", 3)]
    [InlineData(8, "restored", 2)]
    public async Task A_key_value_chain_keeps_its_entries_executes_new_commands_and_refills_an_empty_replica(int format, string name, int onDisk)
    {
        _onDisk = onDisk;
        var directory = new ClusterDirectory(_files.Extract($"format-{format}/{name}"));
        var genesis = Genesis.Load(directory.GenesisFile);
        var replicas = genesis.Validators.Select(validator => validator.Replica).ToArray();

        foreach (var replica in replicas)
            await StartAsync(directory, genesis, replica);
        await using var client = await HotStuffClient.ConnectAsync(new ClientOptions { Genesis = genesis, ConnectTimeout = Bound });

        Assert.StartsWith(await ScanDigestAsync(client), await File.ReadAllTextAsync(_files.File($"{name}.expected")), StringComparison.Ordinal);
        var visits = await client.SubmitAsync(KeyValueCommand.Increment("visits"u8, 7));
        Assert.Equal("35", Text(KeyValueResult.TryRead(visits.Result)!.Value));
        await StateAsync(genesis, replicas);

        await _nodes[3].StopAsync();
        Directory.Delete(directory.DataDirectory(replicas[3]), recursive: true);
        await StartAsync(directory, genesis, replicas[3]);
        await StateAsync(genesis, replicas);
    }

    // The counter changed after the last checkpoint. Replicas 0 and 1 learn that from their notes, and a quorum needs one of them.
    [Fact]
    [Trait("Run", "long")]
    public async Task The_next_checkpoint_of_a_state_on_disk_includes_the_changes_that_its_notes_list()
    {
        _onDisk = 2;
        var directory = new ClusterDirectory(_files.Extract("format-7/restored"));
        var genesis = Genesis.Load(directory.GenesisFile);
        foreach (var validator in genesis.Validators)
            await StartAsync(directory, genesis, validator.Replica);

        var proven = await Tool.RunAsync(
            2 * Bound, "kv", "get", "visits", "--raw", "--proof", _files.File("proof.json"), "--wait", "60s", "--dir", directory.Root);

        Assert.Equal("28", proven.Succeeded());
    }

    // Two actors persisted six events each, and tagged every second one. After three, "a" saved a snapshot and deleted its events.
    // In data formats 5 and 6, the first two events of each were imported, and the snapshot replaced another one. In format 8, the
    // application has a grant, so its space begins with its member's id.
    [Theory]
    [Trait("Run", "long")]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(8)]
    public async Task An_event_store_keeps_its_events_snapshots_deletions_tags_and_offsets(int format)
    {
        await using var client = await StartEventStoreAsync(format);
        using var system = Application("shop", client);

        Assert.Equal("a1a2a3a4a5a6new", await system.ActorOf(Props.Create<Cart>("a")).Ask<string>("new", Bound));
        Assert.Equal("b1b2b3b4b5b6new", await system.ActorOf(Props.Create<Cart>("b")).Ask<string>("new", Bound));
        var tagged = await TaggedEventsAsync(system);
        Assert.Equal(["4 b2", "7 a4", "8 b4", "11 a6", "12 b6"], tagged.Select(one => $"{((Sequence)one.Offset).Value} {one.Event}"));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task An_event_store_keeps_an_application_out_of_an_unfinished_import()
    {
        await using var client = await StartEventStoreAsync(format: 6);
        using var system = Application("unfinished", client);

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => TaggedEventsAsync(system));

        Assert.Contains("the import into the space unfinished has not finished", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Run", "long")]
    [InlineData(3)]
    [InlineData(4)]
    public async Task A_typed_chain_keeps_its_rows_changes_and_pending_timer_and_continues_in_typed_format_2(int format)
    {
        var chain = _files.Extract($"format-{format}/auctions-memory");
        var genesis = await StartTypedAsync(chain, () => new AuctionHouse());
        var replicas = genesis.Validators.Select(validator => validator.Replica).ToArray();
        await using var client = await HotStuffClient.ConnectAsync(new ClientOptions { Genesis = genesis, ConnectTimeout = Bound });
        var house = new TypedClient(client);

        var position = await AssertRowsChangesAndTimerAsync(chain, house, hasPositions: format > 3);
        Assert.Equal("new", (await house.SendAsync(new OpenLot("new", 1, 5))).Item);
        await StateAsync(genesis, replicas);

        if (genesis.Limits.TypedFormat == 1)
            await MigrateUnderLoadAsync(house, genesis, position);
        foreach (var lot in RowsOf(chain))
            Assert.Equal(lot, await house.ReadAsync(new GetLot(lot.Id)));
        await StateAsync(genesis, replicas);
    }

    // The chain began version 2, filled its storage quota, and was killed. Its responses expire after a day, so the clock is set back.
    [Theory]
    [Trait("Run", "long")]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_chain_of_typed_format_3_also_keeps_its_index_responses_and_used_quota_in_memory_and_on_disk(int onDisk)
    {
        (_onDisk, _runtime) = (onDisk, new EarlierRuntime(new DateTimeOffset(2026, 12, 31, 5, 0, 0, TimeSpan.Zero)));
        var chain = _files.Extract("format-5/auctions-disk");
        var genesis = await StartTypedAsync(chain, () => new IndexedAuctionHouse());
        await using var client = await HotStuffClient.ConnectAsync(new ClientOptions { Genesis = genesis, ConnectTimeout = Bound }.On(_runtime));
        var house = new TypedClient(client);

        await AssertRowsChangesAndTimerAsync(chain, house, hasPositions: true);
        await AssertIndexResponsesAndQuotaAsync(chain, house);
    }

    // The chain began at version 2, migrated all lots but the clock to version 3, filled alpha's storage quota, and was killed.
    [Theory]
    [Trait("Run", "long")]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_chain_of_typed_format_4_also_keeps_its_used_history_quota_unmigrated_rows_and_owner_names(int onDisk)
    {
        (_onDisk, _runtime) = (onDisk, new EarlierRuntime(new DateTimeOffset(2027, 1, 1, 23, 27, 30, TimeSpan.Zero)));
        var chain = _files.Extract("format-6/auctions-disk");
        var genesis = await StartTypedAsync(chain, () => new MigratedAuctionHouse());
        using var alice = ClientCredentials.Load($"{chain}/alice.key", $"{chain}/alice.grant");
        await using var client = await HotStuffClient.ConnectAsync(
            new ClientOptions { Genesis = genesis, ConnectTimeout = Bound, Credentials = alice }.On(_runtime));
        var house = new TypedClient(client);
        using var bound = new CancellationTokenSource(Bound);

        Assert.Equal(["alpha", "beta"], (await house.GetOwnersAsync(bound.Token)).Select(owner => owner.Name));
        // The usage starts near 140,000 bytes. It falls by 291 per second, and each new block adds about 2,500.
        var history = (await _nodes[0].ReportAsync(withDigest: false, bound.Token)).CommandUsage!;
        Assert.InRange(Assert.Single(history.Members).Bytes, 120_000, 155_000);

        await AssertRowsChangesAndTimerAsync(chain, house, hasPositions: true);
        await AssertIndexResponsesAndQuotaAsync(chain, house);
        var opened = await house.ChangesAsync(default, bound.Token).FirstAsync(change => change.Is<OpenLot>(out _), bound.Token);
        Assert.Equal("2 alpha alice", $"{opened.Version} {opened.Caller!.OwnerName} {opened.Caller.Name}");
        var (_, unmigrated) = await ((IOperatedNode)_nodes[0]).Inspected!.ListAsync(new(InspectedView.Unmigrated, Limit: 10), bound.Token);
        Assert.Equal(
            [$"3 migration {RowsOf(chain).Single(lot => lot.Item == "clock").Id}"],
            unmigrated.Items.Select(row => $"{row["version"]} {row["failed"]} {row["key"]}"));
    }

    // After the last checkpoint, a copy stored its position. Then the lamp's price rose by 10 cents, and a rise by 11 exceeded the limit.
    [Theory]
    [Trait("Run", "long")]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_chain_that_limits_table_operations_replays_to_the_same_rows_and_its_copy_continues(int onDisk)
    {
        _onDisk = onDisk;
        var chain = _files.Extract("format-7/auctions-disk");
        await using var client = await StartLimitedAsync(chain, minutesLater: 10);
        var house = new TypedClient(client);
        using var bound = new CancellationTokenSource(Bound);

        await AssertRowsChangesAndTimerAsync(chain, house, hasPositions: true);
        var update = await house.CopyAsync(await File.ReadAllTextAsync($"{chain}/copy.position"), bound.Token).FirstAsync(bound.Token);
        Assert.False(update.IsReset);
        Assert.Contains(RowsOf(chain).Single(lot => lot.Item == "lamp"), update.Rows.Select(row => Parse<Lot>(Text(row.Row))));
    }

    // The clock's lot was opened in version 1, which keeps responses for a day, and the lamp's in version 2, which keeps them for an hour.
    [Theory]
    [Trait("Run", "long")]
    [InlineData(50, "clock", "lamp")]
    [InlineData(70, "clock")]
    public async Task A_stored_response_keeps_the_retention_of_the_version_in_which_its_command_ran(int minutesLater, params string[] kept)
    {
        _onDisk = 1;
        var chain = _files.Extract("format-7/auctions-disk");
        await using var client = await StartLimitedAsync(chain, minutesLater);
        var house = new TypedClient(client);

        foreach (var lot in RowsOf(chain))
        {
            var retried = await house.SendAsync(new OpenLot(lot.Item, 100, 2_000_000_000), lot.Item);
            Assert.Equal(kept.Contains(lot.Item, StringComparer.Ordinal), retried.Id == lot.Id);
        }
    }

    // The replica was killed twice while a query hung. It has banned the query for the vase, and marked that for the rug as running.
    [Fact]
    [Trait("Run", "long")]
    public async Task A_replica_keeps_its_banned_read_and_bans_the_read_during_which_it_was_killed()
    {
        var chain = _files.Extract("format-7/auctions-disk");
        await AssignBansToThisBuildAsync($"{chain}/data-0");
        await using var client = await StartLimitedAsync(chain, minutesLater: 10);
        var house = new TypedClient(client);

        foreach (var item in (string[])["vase", "rug"])
        {
            var banned = await Assert.ThrowsAsync<RefusedException>(() => house.ReadAsync(new Appraise(item)));
            Assert.Contains(ReadBans.Reason, banned.Message, StringComparison.Ordinal);
        }

        Assert.Equal(4, await house.ReadAsync(new Appraise("lamp")));
    }

    // Bans apply only to the build of the state machine that hung, so both files get the id of this assembly.
    private static async Task AssignBansToThisBuildAsync(string data)
    {
        var (bans, running) = (await File.ReadAllTextAsync($"{data}/banned-reads"), await File.ReadAllBytesAsync($"{data}/running"));
        var (stored, own) = (Parse<JsonElement>(bans).GetProperty("Program").GetGuid(), typeof(LimitedAuctionHouse).Module.ModuleVersionId);
        own.ToByteArray().CopyTo(running, running.AsSpan().IndexOf(stored.ToByteArray()));
        await File.WriteAllBytesAsync($"{data}/running", running);
        await File.WriteAllTextAsync($"{data}/banned-reads", bans.Replace($"{stored}", $"{own}", StringComparison.Ordinal));
    }

    private async Task<HotStuffClient> StartLimitedAsync(string chain, int minutesLater)
    {
        var written = new DateTimeOffset(2027, 1, 3, 18, 27, 0, TimeSpan.Zero);
        _runtime = new EarlierRuntime(written.AddMinutes(minutesLater));
        var genesis = await StartTypedAsync(chain, () => new LimitedAuctionHouse());
        return await HotStuffClient.ConnectAsync(new ClientOptions { Genesis = genesis, ConnectTimeout = Bound }.On(_runtime));
    }

    private async Task<HotStuffClient> StartEventStoreAsync(int format)
    {
        var directory = new ClusterDirectory(_files.Extract($"format-{format}/events"));
        var genesis = Genesis.Load(directory.GenesisFile);
        await StartAsync(directory, genesis, new ReplicaId(0), new EventStore());
        _alice = format >= 8 ? ClientCredentials.Load($"{directory.Root}/alice.key", $"{directory.Root}/alice.grant") : null;
        return await HotStuffClient.ConnectAsync(new ClientOptions { Genesis = genesis, ConnectTimeout = Bound, Credentials = _alice });
    }

    private static ActorSystem Application(string space, HotStuffClient client) => ActorSystem.Create(space, ActorSystemSetup.Create(
        BootstrapSetup.Create().WithConfig(HotStuffPersistence.DefaultConfiguration), new HotStuffClientSetup(client)));

    private static async Task<IEnumerable<EventEnvelope>> TaggedEventsAsync(ActorSystem system) =>
        await PersistenceQuery.Get(system).ReadJournalFor<HotStuffReadJournal>(HotStuffReadJournal.Identifier)
            .CurrentEventsByTag("even", Offset.NoOffset()).RunWith(Sink.Seq<EventEnvelope>(), system).Soon();

    private static async Task AssertIndexResponsesAndQuotaAsync(string chain, TypedClient house)
    {
        Assert.Equal(RowsOf(chain), await house.ReadAsync(new ListOpenLots()));
        var retried = await house.SendAsync(new OpenLot("clock", 100, 2_000_000_000), "clock");
        Assert.Equal(RowsOf(chain).Single(lot => lot.Item == "clock"), retried);
        var full = await Assert.ThrowsAsync<RefusedException>(() => house.SendAsync(new OpenLot(new string('日', 100), 1, 5)));
        Assert.Equal(RefusedException.StorageQuotaExceeded, full.Code);
    }

    private async Task<Genesis> StartTypedAsync(string chain, Func<IStateMachine> machine)
    {
        var directory = new ClusterDirectory(chain);
        var genesis = Genesis.Load(directory.GenesisFile);
        Directory.CreateDirectory($"{chain}/data");
        foreach (var replica in genesis.Validators.Select(validator => validator.Replica))
        {
            Directory.Move($"{chain}/data-{replica.Index}", directory.DataDirectory(replica));
            await StartAsync(directory, genesis, replica, machine());
        }

        return genesis;
    }

    /// <summary>Returns the position of the last stored change.</summary>
    private static async Task<ChangePosition> AssertRowsChangesAndTimerAsync(string chain, TypedClient house, bool hasPositions)
    {
        foreach (var lot in RowsOf(chain))
            Assert.Equal(lot, await house.ReadAsync(new GetLot(lot.Id)));

        // The file holds the server-sent events of the change feed.
        var expected = (await File.ReadAllLinesAsync($"{chain}/changes.expected"))
            .Where(line => line.StartsWith("data: ", StringComparison.Ordinal))
            .Select(line => Parse<ChangedLot>(line["data: ".Length..]))
            .ToList();
        using var bound = new CancellationTokenSource(Bound);
        var changes = await house.ChangesAsync(default, bound.Token).Take(expected.Count).ToListAsync(bound.Token);
        Assert.Equal(expected, changes.Select(change => new ChangedLot(
            change.Height.Number,
            change.Time,
            change.StartsVersion ? null : Parse<Lot>(Text(change.Answer)),
            hasPositions ? change.Position.ToString() : null)));

        // This lot was still open when the chain stopped.
        var ended = await house.ReadAsync(new GetLot(Guid.Parse(await File.ReadAllTextAsync($"{chain}/timer.id"))));
        Assert.True(ended.IsClosed);
        return changes[^1].Position;
    }

    private static IEnumerable<Lot> RowsOf(string chain) => File.ReadAllLines($"{chain}/rows.expected").Select(Parse<Lot>);

    private async Task MigrateUnderLoadAsync(TypedClient house, Genesis genesis, ChangePosition subscribedAfter)
    {
        using var bound = new CancellationTokenSource(2 * Bound);
        var stored = await house.SendAsync(new OpenLot("ваза", 1, 3600), "stored");
        var timed = await house.SendAsync(new OpenLot("timed", 1, 4));
        var subscriber = house.ChangesAfterAsync(subscribedAfter, bound.Token)
            .TakeWhile(change => !(change.Is<OpenLot>(out var open) && open.Item == "last")).ToListAsync(bound.Token);
        var next = _signers.Aggregate(
            NextEpoch.Draft(EpochConfiguration.Of(genesis), limits: genesis.Limits with { TypedFormat = 2 }),
            (approved, signer) => approved.Approve(signer));

        var opened = new List<Lot>();
        while (_nodes.Exists(node => node.Configuration.Epoch < next.Configuration.Epoch)
            || !(await house.ReadAsync(new GetLot(timed.Id), bound.Token)).IsClosed)
        {
            var load = Task.WhenAll(Enumerable.Range(0, 20).Select(_ => house.SendAsync(new OpenLot("load", 1, 3600), null, bound.Token)));
            if (_nodes[0].Configuration.Epoch < next.Configuration.Epoch)
                _nodes[0].Propose(next);
            opened.AddRange(await load);
        }

        Assert.Equal(stored, await house.SendAsync(new OpenLot("ваза", 1, 3600), "stored"));
        await house.SendAsync(new OpenLot("in format 2", 1, 3600));
        await house.SendAsync(new OpenLot("last", 1, 3600));
        var changes = await subscriber;
        Assert.Equal(Enumerable.Range(1, changes.Count).Select(i => subscribedAfter.Number + i), changes.Select(change => change.Number));
        Assert.Equal(opened.Select(lot => lot.Id).Order(), changes.Select(change => Parse<Lot>(Text(change.Answer)))
            .Where(lot => lot.Item == "load").Select(lot => lot.Id).Order());
        Assert.Equal((null, 1), (changes[0].Version, changes[^1].Version));
    }

    /// <summary>The last replica leaves and a new one comes; where keys belong together another variant of the protocol begins.</summary>
    private async Task ChangeAsync(ClusterDirectory directory, Genesis genesis)
    {
        var present = EpochConfiguration.Of(genesis);
        NextEpoch next;
        if (SignatureSuites.Get(genesis.Signatures).HasCommitments)
        {
            next = NextEpoch.Draft(present, protocol: "basic");
        }
        else
        {
            var keys = ReplicaKeys.Create(present, new ReplicaId(present.NextReplica));
            ReplicaKeyFile.Save(directory.KeyFile(keys.Replica), keys);
            var first = genesis.Validators[0].Address.Ports.Ops;
            next = NextEpoch.Draft(present, [.. genesis.Validators[..^1], keys.Describe(PortPlan.From(first).Local(keys.Replica.Index))]);
            _signers.Add(keys.CreateSigner());
        }

        next = _signers.DistinctBy(signer => signer.Replica).Aggregate(next, (approved, signer) => approved.Approve(signer));
        next.Save(_files.File("next.json"));
        if (next.Configuration.NextReplica > present.NextReplica)
        {
            var joining = next.Configuration.Validators[^1].Replica;
            var settings = SettingsOf(directory, joining) with { NextEpochFile = _files.File("next.json") };
            _nodes.Add(await ReplicaNode.StartAsync(settings, genesis, _signers[^1], new KeyValueStore(), []));
        }

        var node = _nodes[^2];
        var started = TimeProvider.System.GetTimestamp();
        while (_nodes.TakeLast(4).Any(one => one.Configuration.Epoch < next.Configuration.Epoch))
        {
            if (node.Configuration.Epoch < next.Configuration.Epoch)
                node.Propose(next);
            await Task.Delay(TimeSpan.FromMilliseconds(50));
            Assert.True(TimeProvider.System.GetElapsedTime(started) < Bound, "the next epoch did not begin");
        }
    }

    /// <inheritdoc/>
    public Task InitializeAsync() => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.StopAsync()));
        foreach (var signer in _signers)
            signer.Dispose();
        _alice?.Dispose();
        _files.Dispose();
    }

    // Nobody operates these replicas, and the cluster for operators stores nothing.
    private NodeSettings SettingsOf(ClusterDirectory directory, ReplicaId id)
    {
        var settings = directory.NodeSettings(id);
        return settings with { Ops = settings.Ops with { Enabled = false }, State = new StateSettings(IsOnDisk: id.Index < _onDisk) };
    }

    private async Task<ReplicaNode> StartAsync(ClusterDirectory directory, Genesis genesis, ReplicaId id, IStateMachine? stateMachine = null)
    {
        var settings = SettingsOf(directory, id);
        var signer = ReplicaKeyFile.Load(settings.KeyFile, genesis);
        _signers.Add(signer);
        var node = await ReplicaNode.StartCheckedAsync(
            new NodeEnvironment(_runtime), _ => { }, settings, genesis, signer, stateMachine ?? new KeyValueStore(), [], null, null, default);
        _nodes.Add(node);
        return node;
    }

    private static async Task<Dictionary<string, string>> EntriesAsync(HotStuffClient client)
    {
        var answer = await client.ReadAsync(KeyValueCommand.ScanPrefix([], KeyValueCommand.MaxScanEntries));
        var result = KeyValueResult.TryRead(answer.Result)!;
        Assert.False(result.HasMore);
        return result.Entries.ToDictionary(entry => Text(entry.Key), entry => Text(entry.Value));
    }

    /// <summary>The SHA-256 of the output of <c>hotstuff kv scan --hex</c>.</summary>
    private static async Task<string> ScanDigestAsync(HotStuffClient client)
    {
        var lines = new List<string>();
        var scan = KeyValueCommand.ScanPrefix([], KeyValueCommand.MaxScanEntries);
        while (true)
        {
            var result = KeyValueResult.TryRead((await client.ReadAsync(scan)).Result)!;
            lines.AddRange(result.Entries.Select(entry => $"{Hex(entry.Key)}\t{Hex(entry.Value)}\n"));
            if (!result.HasMore)
                return Hex(SHA256.HashData(Encoding.ASCII.GetBytes(string.Concat(lines))));
            scan = KeyValueCommand.Scan([.. result.Entries[^1].Key.Span, 0], [], KeyValueCommand.MaxScanEntries);
        }
    }

    private static T Parse<T>(string json) => JsonSerializer.Deserialize<T>(json, JsonSerializerOptions.Web)!;

    private static string Hex(ReadOnlyMemory<byte> bytes) => Convert.ToHexStringLower(bytes.Span);

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    /// <summary>Waits until these replicas answer and have the same state, and returns its digest.</summary>
    private static async Task<Digest> StateAsync(Genesis genesis, ReplicaId[] replicas)
    {
        var started = TimeProvider.System.GetTimestamp();
        while (true)
        {
            var answers = await HotStuffClient.AskStatusAsync(genesis, includeDigest: true, TimeSpan.FromSeconds(2));
            var states = replicas.Select(replica => answers[replica.Index]?.StateDigest).Distinct().ToArray();
            if (states is [{ } state])
                return state;
            Assert.True(TimeProvider.System.GetElapsedTime(started) < Bound, $"no common state: {string.Join(", ", states)}");
        }
    }

    // Addresses are no part of the chain's identity.
    private static Genesis Relocated(Genesis genesis)
    {
        var ports = PortPlan.From(FreePorts.BasePort(genesis.Validators.Length));
        return Genesis.Create(
            genesis.Chain, genesis.Protocol, genesis.Leaders, genesis.Signatures, genesis.Limits,
            genesis.Validators.Select(validator => validator with { Address = ports.Local(validator.Replica.Index) }),
            genesis.Commitments);
    }

    private sealed record ChangedLot(long Height, DateTimeOffset Time, Lot? Answer, string? Position);
}

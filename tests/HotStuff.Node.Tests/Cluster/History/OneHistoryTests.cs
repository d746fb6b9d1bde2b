using System.Buffers;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Crypto.Tests;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

[Trait("Run", "long")]
public sealed class OneHistoryTests : IDisposable
{
    private static readonly ForkedChain Chain = new();

    private readonly TemporaryDirectory _files = new();
    private readonly MemoryStore _store = new(Chain.Genesis.ChainId);

    public void Dispose()
    {
        _files.Dispose();
        _store.Dispose();
    }

    [Theory]
    [InlineData(false, 12)]
    [InlineData(true, 4)]
    public void A_start_installs_a_fetched_snapshot_only_if_the_history_has_it(bool isRestored, long committed)
    {
        var (manifest, certificate, contents) = Chain.CheckpointAfter(Chain.Lost);
        _store.Commit(Chain.Kept[..4]);
        _store.Snapshots.Write(manifest, new ReadOnlySequence<byte>(contents));
        _store.Snapshots.Certify(certificate);

        StoredHistory.Reconcile(_store, isRestored ? Chain.Restored : Chain.First);

        Assert.Equal(committed, _store.CommittedHeight.Number);
        Assert.Equal(isRestored, _store.Snapshots.All.Count == 0);
    }

    [Fact]
    public void A_store_that_has_committed_an_abandoned_block_does_not_start()
    {
        _store.Commit(Chain.Lost);

        Assert.Throws<AbandonedStateException>(() => StoredHistory.Reconcile(_store, Chain.Restored));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_replica_stops_at_a_second_history_unless_its_genesis_file_decides(bool isTrusted)
    {
        var real = Chain.End(Chain.Lost[..4], NextEpoch.Draft(Chain.First.Latest)).Epochs;
        var known = new KnownEpochs(Chain.Trusting(isTrusted ? real : Chain.First), []);
        var factory = new EpochFactory(NodeSettings.From(NodeConfiguration.Reference), _store, known, _ => Chain.Signers[0], null, 1, HostRuntime.Default);
        List<string> warnings = [];
        var epochs = new ReplicaEpochs(factory, _store, default, factory.Create(Epoch.Genesis, true, true).Current, [], _ => { }, () => { })
        {
            Warn = warnings.Add,
        };
        foreach (var peer in (ReplicaId[])[new(1), new(3)])
            epochs.OnEnd(new EpochEnd(peer, real.HandoverOf(Epoch.Genesis)!), peer, ForkedChain.Peers());

        var stop = Record.Exception(() => epochs.OnEnd(new EpochEnd(new ReplicaId(2), Renewed().Epochs.HandoverOf(Epoch.Genesis)!), null, ForkedChain.Peers()));

        Assert.Equal(isTrusted, stop is null);
        Assert.StartsWith("there are two conflicting histories", stop?.Message ?? Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_new_replica_finds_itself_in_a_recent_genesis_file_and_rejects_its_peers_retired_keys()
    {
        using var joined = ReplicaKeys.Create(Chain.First.Latest, new ReplicaId(4)).CreateSigner();
        var self = new Validator(joined.Replica, joined.IdentityKey, joined.ShareKey, PortPlan.Default.Local(4));
        var (blocks, renewed) = Chain.End(Chain.Lost, Chain.First.Renewing(1));
        var recent = renewed.EndAt(Chain.Child(blocks[^1]), NextEpoch.Draft(renewed.Latest, [.. renewed.Latest.Validators, self]), Chain.Signers.Skip(1));

        var (joining, emptied) = (Open(joined), Open(Chain.Signers[1]));

        Assert.Equal(self, joining.Self);
        Assert.Equal([false, true, true, true], Chain.Signers.Select(peer => emptied.Known.VerifyValidator(peer.Replica, new byte[1], peer.Sign(new byte[1]))));

        NodeEpochs Open(ReplicaSigner own) =>
            new(NodeSettings.From(NodeConfiguration.Reference), Chain.Trusting(recent), own, _store, new(Chain.Trusting(recent), []), null, 1, HostRuntime.Default);
    }

    [Fact]
    public void An_observer_that_was_removed_before_it_stored_anything_learns_that_from_a_recent_genesis_file()
    {
        using var own = ReplicaKeys.Create(Chain.First.Latest, new ReplicaId(4)).CreateSigner();
        var self = new Validator(own.Replica, own.IdentityKey, own.ShareKey, PortPlan.Default.Local(4));
        var (blocks, joined) = Chain.End(Chain.Lost, NextEpoch.DraftWithObservers(Chain.First.Latest, [self]));
        var recent = Chain.Trusting(joined.EndAt(Chain.Child(blocks[^1]), NextEpoch.DraftWithObservers(joined.Latest, []), Chain.Signers));

        var epochs = new NodeEpochs(NodeSettings.From(NodeConfiguration.Reference), recent, own, _store, new(recent, []), null, 1, HostRuntime.Default);

        Assert.Equal(self, epochs.Self);
        Assert.True(epochs.Now.HasRemoved(own.Replica));
    }

    [Fact]
    public void An_observer_that_keeps_its_epoch_file_accepts_the_later_keys_of_a_validator()
    {
        using var own = ReplicaKeys.Create(Chain.First.Latest, new ReplicaId(4)).CreateSigner();
        var self = new Validator(own.Replica, own.IdentityKey, own.ShareKey, PortPlan.Default.Local(4));
        var (blocks, joined) = Chain.End(Chain.Lost, NextEpoch.DraftWithObservers(Chain.First.Latest, [self]));
        var keys = ReplicaKeys.Create(joined.Latest, new ReplicaId(0));
        using var renewed = keys.CreateSigner();
        var rotation = NextEpoch.Draft(joined.Latest, joined.Latest.Validators.SetItem(0, keys.Describe(joined.Latest.Validators[0].Address)));
        var closing = Chain.Child(blocks[^1], rotation.ToChange(Chain.Genesis.Limits));
        joined.EndAt(closing, rotation, Chain.Signers).Since(Epoch.Genesis).ToList().ForEach(handover => _store.Keep(handover));
        _store.Commit([.. blocks, closing, Block.Opening(Chain.Genesis.ChainId, closing)]);

        var epochs = new NodeEpochs(
            NodeSettings.From(NodeConfiguration.Reference), Chain.Genesis, own, _store, new(Chain.Genesis, _store.Handovers), joined.Latest, 1, HostRuntime.Default);

        Assert.Equal([true, false], new[] { renewed, Chain.Signers[0] }.Select(peer => epochs.Known.VerifyValidator(peer.Replica, new byte[1], peer.Sign(new byte[1]))));
    }

    [Fact]
    public void A_backup_of_the_lost_history_neither_seeds_a_replica_nor_verifies_with_a_recent_genesis_file()
    {
        using var lost = Chain.BackupOf(Chain.Lost, Chain.First);
        using var kept = Chain.BackupOf(Chain.Kept[..4], Chain.First);
        var status = new ChainStatus(Chain.Restored.Latest, []) { Epochs = Chain.Restored };

        var whyNot = RestoreChecks.WhyNotRunning(new Backup(lost, "lost", Chain.Genesis), status);

        Assert.Contains("height 12 of epoch 0 is not in this chain's history", whyNot, StringComparison.Ordinal);
        Assert.Throws<StoreException>(() => new Backup(lost, "lost", Chain.Trusting(Chain.Restored)));
        Assert.Null(new Backup(kept, "kept", Chain.Genesis).WhyNotIn(Chain.Restored));
    }

    [Fact]
    public void A_backup_whose_state_only_retired_keys_certify_says_so()
    {
        var (blocks, epochs) = Renewed();
        using var retired = Chain.BackupOf(blocks, epochs);
        using var current = Chain.BackupOf(Chain.Kept, Chain.Restored);

        Assert.True(new Backup(retired, "retired", Chain.Genesis).HasUnconfirmedState);
        Assert.False(new Backup(current, "current", Chain.Genesis).HasUnconfirmedState);
    }

    [Fact]
    public void An_auditor_who_knows_of_the_restore_rejects_the_archive_of_the_lost_history()
    {
        var (lost, kept) = (Archive("lost", Chain.Lost, Chain.First), Archive("kept", Chain.Kept, Chain.Restored));

        Assert.Contains("are committed", Audit(Chain.First, lost), StringComparison.Ordinal);
        Assert.Contains("blocks 1 to 6 are committed", Audit(Chain.Restored, lost, kept), StringComparison.Ordinal);
        Assert.StartsWith("block 5 ", Assert.Throws<StoreException>(() => Audit(Chain.Restored, lost)).Message, StringComparison.Ordinal);
        Assert.StartsWith("block 5 ", Assert.Throws<StoreException>(() => Audit(Chain.First, kept, lost)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_archive_that_only_retired_keys_certify_fails_the_audit()
    {
        var problem = Assert.Throws<StoreException>(() => Audit(Renewed().Epochs, Archive("short", Chain.Lost[..8], Chain.First)));

        Assert.Contains("are retired", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_audit_of_two_archives_reports_two_histories()
    {
        var (blocks, epochs) = Renewed();

        var problem = Assert.Throws<StoreException>(() => Audit(Chain.First, Archive("one", blocks, epochs), Archive("other", Chain.Kept, Chain.Restored)));

        Assert.StartsWith("there are two conflicting histories", problem.Message, StringComparison.Ordinal);
        Assert.Contains("--genesis-out", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_archive_that_holds_a_lost_epoch_continues_in_a_branch_and_still_serves_audits_and_restores()
    {
        var (blocks, lost) = Chain.End(Chain.Lost, NextEpoch.Draft(Chain.First.Latest));
        var stopped = Archive("stopped", blocks, lost);
        Archive("continued", blocks, lost);

        var continued = Archive("continued", Chain.Kept, Chain.Restored);

        Assert.Contains("blocks 1 to 6 are committed", Audit(Chain.First, Archive("new", Chain.Kept, Chain.Restored), continued), StringComparison.Ordinal);
        Assert.Contains("blocks 1 to 6 are committed", Audit(Chain.Restored, stopped, continued), StringComparison.Ordinal);
        using var copy = ChainCopy.Open(continued, Chain.Genesis, WorkProgress.None);
        Assert.Equal(Chain.Kept[^1].Id, new RestorePlan(Chain.Genesis, [copy], new(), WorkProgress.None).History.Last.Id);
    }

    [Theory]
    [InlineData(1, 7)]
    [InlineData(1, 30)]
    [InlineData(2, 7)]
    [InlineData(2, 30)]
    public void An_archive_whose_replica_skipped_the_restore_with_a_snapshot_does_not_stay_in_a_lost_epoch(int lostEpochs, int snapshot)
    {
        var (blocks, lost) = (Chain.Lost, Chain.First);
        while (lost.Latest.Epoch.Number < lostEpochs)
            (blocks, lost) = Chain.End(blocks, NextEpoch.Draft(lost.Latest), lost);
        Archive("skipped", blocks, lost);
        var (opening, certificate) = (Chain.Kept[^1], Chain.Certify(Chain.Kept[^1]));
        var root = Block.Create(
            Chain.Genesis.ChainId, opening.Epoch, opening.View.Next, new Height(snapshot), DateTimeOffset.UnixEpoch, default, certificate, [], [], true);

        var skipped = Archive("skipped", [root], Chain.Restored);

        Assert.Contains("blocks 1 to 6 are committed", Audit(Chain.First, skipped, Archive("whole", Chain.Kept, Chain.Restored)), StringComparison.Ordinal);
        using var copy = ChainCopy.Open(skipped, Chain.Genesis, WorkProgress.None);
        Assert.Equal(Chain.Restored.End!.Statement, Assert.Single(copy.Handovers).End.Statement);
    }

    [Fact]
    public void An_audit_fails_for_an_archive_that_the_remembered_epochs_have_abandoned()
    {
        var (blocks, epochs) = Chain.End(Chain.Lost, NextEpoch.Draft(Chain.First.Latest));
        var (lost, kept) = (Archive("lost", blocks, epochs), Archive("kept", Chain.Kept, Chain.Restored));
        Assert.Contains("are committed", Audit(Chain.First, lost), StringComparison.Ordinal);

        Assert.Null(new Client.EpochMemory(Chain.Genesis, _files.Path).Remember(Chain.Restored));

        Assert.StartsWith("this history is not confirmed", Assert.Throws<StoreException>(() => Audit(Chain.First, lost)).Message, StringComparison.Ordinal);
        Assert.Contains("are committed", Audit(Chain.First, kept), StringComparison.Ordinal);
    }

    [Fact]
    public void An_archive_follows_a_second_restore_back_into_the_first_history()
    {
        var (blocks, first) = Chain.End(Chain.Lost, NextEpoch.Draft(Chain.First.Latest));
        var salvage = Salvage.Of(first.End!.Opening, new([2]));
        var (returned, epochs) = Chain.End(blocks, NextEpoch.Draft(first.Latest, salvage: salvage), first);
        var stopped = Archive("stopped", Chain.Kept, Chain.Restored);
        Archive("twice", blocks, first);
        Archive("twice", Chain.Kept, Chain.Restored);

        var twice = Archive("twice", returned[^2..], epochs);

        Assert.Contains("blocks 1 to 16 are committed", Audit(Chain.First, twice), StringComparison.Ordinal);
        Assert.Contains("blocks 1 to 16 are committed", Audit(epochs, stopped, twice), StringComparison.Ordinal);
        using var copy = ChainCopy.Open(twice, Chain.Genesis, WorkProgress.None);
        Assert.Equal(returned[^1].Id, new RestorePlan(Chain.Genesis, [copy], new(), WorkProgress.None).History.Last.Id);
    }

    [Fact]
    public void An_audit_skips_the_branch_of_a_restore_that_was_repeated_from_a_later_block_of_the_same_epoch()
    {
        var salvage = Salvage.Of(Chain.Certify(Chain.Lost[^1]), new([2]));
        var (repeated, epochs) = Chain.End(Chain.Lost, NextEpoch.Draft(Chain.First.Latest, salvage: salvage));
        Archive("twice", Chain.Lost, Chain.First);
        Archive("twice", Chain.Kept, Chain.Restored);

        var twice = Archive("twice", repeated[9..], epochs);

        Assert.Contains("blocks 1 to 14 are committed", Audit(Chain.First, twice), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void After_a_restore_only_sessions_of_the_new_history_run_commands(bool isFromSnapshot)
    {
        using var backedUp = ClientSigner.Create(Chain.Genesis.ChainId, Height.Genesis);
        using var lost = ClientSigner.Create(Chain.Genesis.ChainId, new Height(3));
        using var renewed = ClientSigner.CreateIn(Chain.Restored.Latest, new Height(3));
        var blocks = Chain.End([Chain.Lost[0], Chain.Child(Chain.Lost[0], Batch(backedUp, 1))], new NextEpoch(Chain.Restored.Latest, [])).Blocks;
        var state = Chain.StateAfter(isFromSnapshot ? [] : blocks);
        if (isFromSnapshot)
            state.Restore(Chain.CheckpointAfter(blocks).Contents, Chain.Genesis.ChainId);

        var results = state.Execute(Chain.Child(blocks[^1], Batch(backedUp, 2), Batch(lost, 1), Batch(renewed, 1)));

        Assert.Equal(
            [CommandStatus.SessionExpired, CommandStatus.SessionExpired, CommandStatus.Executed],
            results.Select(batch => batch.Find(batch.FirstSequence).Status));

        static CommandBatch Batch(ClientSigner client, long sequence) =>
            CommandBatch.Create(Chain.Genesis.ChainId, client, sequence, new Height(1_000_000), [KeyValueCommand.Increment("balance"u8, 100)]);
    }

    private static (List<Block> Blocks, EpochChain Epochs) Renewed() => Chain.End(Chain.Lost, Chain.First.Renewing(4));

    private string Archive(string name, List<Block> blocks, EpochChain epochs)
    {
        using var store = new MemoryStore(Chain.Genesis.ChainId);
        if (blocks[0].Height.Number > 1)
            store.Restart(blocks[0]);
        store.Commit(blocks.FindAll(block => block.Height > store.CommittedHeight));
        StoredHistory.Reconcile(store, epochs);
        var directory = Path.Combine(_files.Path, name);
        using var archiver = new Archiver(directory, Chain.Genesis, store, new KnownEpochs(Chain.Genesis, store.Handovers), _ => { });
        archiver.Step();
        return directory;
    }

    private string Audit(EpochChain trusted, params string[] archives)
    {
        var file = Path.Combine(_files.Path, "genesis.json");
        Chain.Trusting(trusted).Save(file);
        return new AuditPlan(file, archives).Verify();
    }
}

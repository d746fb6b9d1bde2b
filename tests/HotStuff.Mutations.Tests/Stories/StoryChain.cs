using System.Buffers;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.Mutations.Tests;

/// <summary>Signs the real blocks, ends and backups of the stories. It stands in for consensus, which the simulators check.</summary>
internal sealed class StoryChain
{
    private readonly Dictionary<(Moment, string), Moment> _moments = [];
    private readonly Dictionary<Moment, ChainCopy> _backups = [];
    private readonly Dictionary<ReplicaId, ReplicaKeys> _keys = [];
    private readonly List<ReplicaSigner> _signers;
    private readonly byte[] _authority = HostRuntime.Default.RandomBytes(32);
    private readonly ClientAuthorities _replaced;

    public StoryChain(Cast cast)
    {
        Cast = cast;
        using ClientKey authority = new(Signatures.Ed25519Keys.Import(_authority)), stolen = NewKey(), renewed = NewKey();
        var limits = ChainOptions.Default.Limits with { Authorities = new([$"{authority}", $"{stolen}"]) };
        (Genesis, var keys) = KeyGenerator.Create("stories", 1, options: ChainOptions.Default with { Limits = limits });
        _keys[default] = keys[0];
        foreach (var later in Enumerable.Range(1, 4).Select(index => new ReplicaId(index)))
            _keys[later] = ReplicaKeys.Create(EpochConfiguration.Of(Genesis), later);
        _signers = [.. _keys.Values.Select(key => key.CreateSigner())];
        _replaced = new([$"{authority}", $"{renewed}"]);
        First = new(0, "genesis", null, [Block.Genesis(Id)], EpochChain.Of(Genesis), Block.GenesisCertificate(Id));
    }

    public Cast Cast { get; }

    public Genesis Genesis { get; }

    public Moment First { get; }

    private ChainId Id => Genesis.ChainId;

    public bool HasReplacedAuthority(EpochConfiguration epoch) => _replaced.Equals(epoch.Limits.Authorities);

    /// <summary>A block stands for an acknowledged command.</summary>
    public Moment Write(Moment before, bool revokes) => _moments.Remember((before, revokes ? "revoke" : "write"), key =>
    {
        var block = Child(before, revokes ? [Revocation(before.Epochs.Latest)] : []);
        var vote = new VoteStatement(block.Epoch, block.View, block.Id, Phase.Generic);
        var certificate = before.Epochs.History.Latest.Combine(vote, Shares(before, scope => scope.Vote(vote))).Certificate!.Value;
        return new Moment(_moments.Count + 1, key.Item2, before, [block], before.Epochs, certificate) { HasRevocation = revokes || before.HasRevocation };
    });

    /// <summary>The second change of the validators also replaces a stolen authority key, and there is none after it.</summary>
    public Moment? Change(Moment before) => Cast.NextChange(before.Epochs.Latest) == Cast.Epochs.Length ? null : _moments.Remember((before, "change"), _ =>
    {
        var current = before.Epochs.Latest;
        var (name, next) = Cast.NextChange(current) == 0
            ? ("grow", NextEpoch.Draft(current, Validators(Cast.Epochs[0])))
            : ("replace", NextEpoch.Draft(current, Validators(Cast.Epochs[1]), limits: current.Limits with { Authorities = _replaced }));
        var change = next.ToChange(current.Limits);
        var closing = Child(before, [change]);
        var end = EndStatement.Of(Id, closing, change);
        return Open(before, name, closing, new(before.Epochs.History.Latest.Combine(end, Shares(before, scope => scope.End(end))).Certificate!.Value, change));
    });

    /// <summary>The moment at which a salvage would begin. Who signs it makes no difference to its end.</summary>
    public Moment Salvage(Moment before, VerifiedSalvage draft) => _moments.Remember((before, $"{draft.Next.Digest}"), _ =>
    {
        var approved = SignersAt(before).Aggregate(draft, (salvage, signer) => salvage.Approve(signer));
        Assert.Null(approved.Missing);
        return Open(before, $"salvage {_moments.Count}", approved.Closing, approved.ToHandover());
    });

    /// <summary>A backup with only a checkpoint, so that there is a gap to all but the adjacent moments.</summary>
    public ChainCopy BackupOf(Moment moment) => _backups.Remember(moment, _ =>
    {
        var state = OfflineState.CreateState(Genesis, new KnownEpochs(Genesis, moment.Epochs.Since(Epoch.Genesis)), new KeyValueStore());
        foreach (var block in moment.Blocks)
            state.Execute(block);
        Assert.Equal(moment.HasRevocation, state.Revocations.Any());
        var (contents, stream) = (new ArrayBufferWriter<byte>(), new MemoryStream());
        state.Snapshot(contents);
        var manifest = SnapshotManifest.Of(moment.Last, new ReadOnlySequence<byte>(contents.WrittenMemory), Genesis.Limits.SnapshotChunkBytes);
        var statement = new CheckpointStatement(moment.Last.Epoch, manifest.Height, manifest.Block, manifest.Digest);
        var checkpoint = moment.Epochs.History.Latest.Combine(statement, Shares(moment, scope => scope.Checkpoint(statement))).Certificate!.Value;
        var file = new RecordFile(stream, "backup", Backup.FileType);
        Backup.Begin(file, moment.Epochs, checkpoint, manifest, moment.Certificate);
        file.Append(RecordKind.Chunk, contents.WrittenSpan);
        file.Append(RecordKind.End, []);
        var copy = ChainCopy.Read($"{moment}", one => one.AddBackup(stream, Genesis, WorkProgress.None));
        Assert.Null(copy.Problem);
        return copy;
    });

    private static ClientKey NewKey() => new(Signatures.Ed25519Keys.Import(HostRuntime.Default.RandomBytes(32)));

    private IEnumerable<Validator> Validators(params int[] replicas) =>
        replicas.Select(index => Genesis.Validators.ElementAtOrDefault(index) ?? _keys[new(index)].Describe(PortPlan.Default.Local(index)));

    private Moment Open(Moment before, string name, Block closing, Handover handover)
    {
        var epochs = before.Epochs.Follow(handover)!;
        return new(_moments.Count + 1, name, before, [closing, Block.Opening(Id, closing)], epochs, handover.End.Opening)
        {
            HasRevocation = before.HasRevocation || !epochs.Latest.Limits.Revoked.All.IsEmpty,
        };
    }

    private Block Child(Moment parent, CommandBatch[] batches) => Block.Create(
        Id, parent.Last.Epoch, parent.Last.View.Next, parent.Last.Height.Next, DateTimeOffset.UnixEpoch.AddDays(parent.Last.Height.Next.Number),
        default, parent.Certificate, batches, [], true);

    private CommandBatch Revocation(EpochConfiguration epoch)
    {
        using ClientKey authority = new(Signatures.Ed25519Keys.Import(_authority)), thief = new(Signatures.Ed25519Keys.Import(new byte[32]));
        using var session = ClientSigner.CreateIn(epoch, Height.Genesis);
        var (key, until) = (authority.PublicKey, DateTimeOffset.UnixEpoch.AddYears(1));
        var grant = ClientGrant.Create(Id, key.Span, key.Span, "admin", ClientRights.Administer, "", until, bytes => authority.Sign(bytes));
        return CommandBatch.Create(
            Id, session, 1, new Height(1000),
            [RightsCommand.UseGrant(Id, session.Client, grant, bytes => authority.Sign(bytes)), RightsCommand.Revoke(thief.PublicKey.Span)]);
    }

    private IEnumerable<ReplicaSigner> SignersAt(Moment moment) =>
        _signers.Where(signer => moment.Epochs.Latest.Committee.Contains(signer.Replica)).Take(moment.Epochs.Latest.Committee.Quorum);

    private SignatureShare[] Shares(Moment moment, Func<SigningScope, byte[]> statement) =>
        [.. SignersAt(moment).Select(signer => new SignatureShare(signer.Replica, signer.SignShare(statement(moment.Epochs.Latest.Committee.Scope))))];
}

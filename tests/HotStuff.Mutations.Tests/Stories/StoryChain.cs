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
    private readonly ReplicaSigner[] _signers;
    private readonly byte[] _authority = HostRuntime.Default.RandomBytes(32);
    private readonly ClientAuthorities _replaced;

    public StoryChain()
    {
        using ClientKey authority = new(Signatures.Ed25519Keys.Import(_authority)), stolen = NewKey(), renewed = NewKey();
        var limits = ChainOptions.Default.Limits with { Authorities = new([$"{authority}", $"{stolen}"]) };
        (Genesis, var keys) = KeyGenerator.Create("stories", 4, options: ChainOptions.Default with { Limits = limits });
        _signers = [.. keys.Take(3).Select(key => key.CreateSigner())];
        _replaced = new([$"{authority}", $"{renewed}"]);
        First = new(0, "genesis", null, [Block.Genesis(Id)], EpochChain.Of(Genesis), Block.GenesisCertificate(Id));
    }

    public Genesis Genesis { get; }

    public Moment First { get; }

    private ChainId Id => Genesis.ChainId;

    public bool HasReplacedAuthority(EpochConfiguration epoch) => _replaced.Equals(epoch.Limits.Authorities);

    /// <summary>A block stands for an acknowledged command.</summary>
    public Moment Write(Moment before, bool revokes) => _moments.Remember((before, revokes ? "revoke" : "write"), key =>
    {
        var block = Child(before, before.Last.View.Next, revokes ? [Revocation(before.Epochs.Latest)] : []);
        var vote = new VoteStatement(block.Epoch, block.View, block.Id, Phase.Generic);
        var certificate = before.Epochs.History.Latest.Combine(vote, Shares(ScopeOf(before).Vote(vote))).Certificate!.Value;
        return new Moment(_moments.Count + 1, key.Item2, before, [block], before.Epochs, certificate) { HasRevocation = revokes || before.HasRevocation };
    });

    /// <summary>An ordinary epoch, which replaces a stolen authority key.</summary>
    public Moment Change(Moment before) => _moments.Remember((before, "change"), _ =>
        End(before, "change", NextEpoch.Draft(before.Epochs.Latest, limits: before.Epochs.Latest.Limits with { Authorities = _replaced })));

    public Moment Salvage(Moment before, NextEpoch next) => _moments.Remember((before, $"{next.Digest}"), _ => End(before, "salvage", next));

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
        var checkpoint = moment.Epochs.History.Latest.Combine(statement, Shares(ScopeOf(moment).Checkpoint(statement))).Certificate!.Value;
        var file = new RecordFile(stream, "backup", Backup.FileType);
        Backup.Begin(file, moment.Epochs, checkpoint, manifest, moment.Certificate);
        file.Append(RecordKind.Chunk, contents.WrittenSpan);
        file.Append(RecordKind.End, []);
        var copy = ChainCopy.Read($"{moment}", one => one.AddBackup(stream, Genesis, WorkProgress.None));
        Assert.Null(copy.Problem);
        return copy;
    });

    private static ClientKey NewKey() => new(Signatures.Ed25519Keys.Import(HostRuntime.Default.RandomBytes(32)));

    private static SigningScope ScopeOf(Moment moment) => moment.Epochs.Latest.Committee.Scope;

    private Moment End(Moment before, string name, NextEpoch next)
    {
        var change = next.ToChange(Genesis.Limits);
        var closing = Child(before, next.Configuration.Salvage?.View ?? before.Last.View.Next, [change]);
        var end = EndStatement.Of(Id, closing, change);
        var certificate = before.Epochs.History.Latest.Combine(end, Shares(ScopeOf(before).End(end))).Certificate!.Value;
        var epochs = before.Epochs.Follow(new Handover(certificate, change))!;
        return new(_moments.Count + 1, name, before, [closing, Block.Opening(Id, closing)], epochs, certificate.Opening)
        {
            HasRevocation = before.HasRevocation || !next.Configuration.Limits.Revoked.All.IsEmpty,
        };
    }

    private Block Child(Moment parent, View view, CommandBatch[] batches) => Block.Create(
        Id, parent.Last.Epoch, view, parent.Last.Height.Next, DateTimeOffset.UnixEpoch.AddDays(parent.Last.Height.Next.Number), default,
        parent.Certificate, batches, [], true);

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

    private SignatureShare[] Shares(byte[] statement) => [.. _signers.Select(signer => new SignatureShare(signer.Replica, signer.SignShare(statement)))];
}

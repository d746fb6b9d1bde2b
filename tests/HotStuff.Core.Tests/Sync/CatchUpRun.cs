using System.Buffers;
using System.Buffers.Binary;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.StateStore;

namespace HotStuff.Sync.Tests;

/// <summary>Replica 0 catches up in virtual time. Its peers 1, 2 and 3 run the real server, on stores and links that a test sets up.</summary>
internal sealed class CatchUpRun : IFetchStore
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);
    public static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(10);
    public static readonly ProtocolLimits Limits = ChainOptions.Default.Limits with { MaxBlockCommands = 100, MaxBlockBytes = 1024, MaxCommandBytes = 768, SnapshotBlocks = 16 };

    private const int ChunkBytes = 1024;

    private static readonly TestChain Validators = TestChain.Of(4);
    private static readonly ChainId ChainId = Validators.Genesis.ChainId;
    private static readonly MessageVerifier Verifier = new(Validators.Genesis);

    private readonly PriorityQueue<Action, (TimeSpan, long)> _agenda = new();
    private readonly MemoryStore _store = new(ChainId);
    private readonly CatchUp _catchUp;
    private long _order;
    private TimeSpan _linkFreeAt;
    private bool _isDone;

    public CatchUpRun()
    {
        _catchUp = new CatchUp(new CatchUpSetup
        {
            Self = new ReplicaId(0),
            Store = this,
            History = () => Epochs.History,
            LimitsIn = _ => Limits,
            MaxResponseBytes = ChunkBytes,
            RequestTimeout = Timeout,
            MaxBlocks = 1_000_000,
            ParallelRequests = 4,
        });
        Handle(new SyncInput.Connected([new(1), new(2), new(3)]));
    }

    public static IReadOnlyList<Block> Chain { get; } = CertifiedChain(400);

    /// <summary>By replica index; the first one is not used.</summary>
    public Peer[] Peers { get; } = [new(), new(), new(), new()];

    /// <summary>The time that each response occupies the replica's link.</summary>
    public TimeSpan LinkTime { get; init; }

    /// <summary>Whether snapshots are indexes of <see cref="Entries.Pages"/>.</summary>
    public bool IsPaged { get; init; }

    public EpochChain Epochs { get; set; } = EpochChain.Of(Validators.Genesis);

    public List<BlockId> Discarded { get; } = [];

    public TimeSpan Now { get; private set; }

    public List<(int Peer, SyncRequest Request)> Requests { get; } = [];

    /// <summary>The height of the fetched snapshot; null if blocks were fetched.</summary>
    public long? FetchedSnapshot { get; private set; }

    /// <summary>The heights of the snapshots that the protocol rejects, as it does those of a lost history.</summary>
    public long[] Rejected { get; set; } = [];

    public Height CommittedHeight => _store.CommittedHeight;

    public static Snapshot SnapshotAt(int height, int chunks) => SnapshotOf(Chain[height - 1], chunks);

    /// <summary>A block without ancestors in <see cref="Chain"/>.</summary>
    public static Block BlockAt(long height) =>
        Validators.Child(Validators.Qc(Chain[^1]), height, height);

    public static Snapshot SnapshotOf(Block block, int chunks)
    {
        var contents = new byte[chunks * ChunkBytes];
        new Random((int)block.Height.Number).NextBytes(contents);
        contents[0] = 2;
        BinaryPrimitives.WriteInt32BigEndian(contents.AsSpan(1), block.Size);
        block.Encoded.CopyTo(contents.AsMemory(5));
        var manifest = SnapshotManifest.Of(block, new ReadOnlySequence<byte>(contents), ChunkBytes);
        var statement = new CheckpointStatement(Epoch.Genesis, manifest.Height, manifest.Block, manifest.Digest);
        var shares = Enumerable.Range(0, 3).Select(
            i => new SignatureShare(new ReplicaId(i), Validators.Signers[i].SignShare(SignedBytes.Checkpoint(ChainId, statement))));
        return new Snapshot(new StoredSnapshot(manifest, Verifier.Combine(statement, [.. shares]).Certificate!.Value), contents);
    }

    public void After(TimeSpan delay, Action action) => _agenda.Enqueue(action, (Now + delay, _order++));

    /// <summary>
    /// Requests the blocks up to a height every 20 ms, like the protocol. Returns the time until blocks or a snapshot arrive.
    /// </summary>
    public TimeSpan Fetch(int head = 400, params long[] stored) => Fetch(Chain[head - 1], stored);

    public TimeSpan Fetch(Block head, params long[] stored) => Fetch(new SyncInput.FetchBlocks(
        new Effect.FetchBlocks(head.Id, Height.Genesis) { Stored = [.. stored.Select(height => new Height(height))] }));

    public TimeSpan Fetch(SyncInput request)
    {
        Ask();
        while (!_isDone && _agenda.TryDequeue(out var action, out var at))
        {
            Now = at.Item1;
            Assert.True(Now < TimeSpan.FromMinutes(30), "the replica does not catch up");
            action();
        }

        return Now;

        void Ask()
        {
            Handle(request);
            After(TimeSpan.FromMilliseconds(20), Ask);
        }
    }

    public Block? Find(BlockId id) => _store.Find(id);

    public void Put(IReadOnlyList<Block> blocks) => _store.Put(blocks);

    public IPartialSnapshot BeginChunks(SnapshotManifest manifest, CheckpointClaim.Confirmed checkpoint) =>
        _store.Snapshots.Fetch(manifest, checkpoint.Certificate);

    public void Discard(BlockId root) => Discarded.Add(root);

    public Block? LastBlockOf(SnapshotManifest manifest, ProtocolLimits limits)
    {
        using var contents = _store.Snapshots.Open(manifest.Digest)!;
        return ReplicatedState.LastBlockOf(contents, limits, ChainId);
    }

    public PageFetch? BeginPages(SnapshotManifest manifest) =>
        IsPaged ? new PageFetch(Entries.Pages, new MemoryDisk().Open("target"), [], ChunkBytes, () => { }) { Closed = () => { } } : null;

    private static List<Block> CertifiedChain(int count)
    {
        var chain = new List<Block>();
        for (var height = 1; height <= count; height++)
        {
            var justify = height == 1 ? Block.GenesisCertificate(ChainId) : Validators.Qc(chain[^1]);
            chain.Add(Validators.Child(justify, height, height, proposer: height % 4));
        }

        return chain;
    }

    private void Handle(SyncInput input)
    {
        foreach (var effect in _catchUp.Handle(input, Now))
        {
            if (effect is SyncEffect.Send send)
                Serve(send.To, send.Request);
            if (effect is SyncEffect.WakeAt wake)
                After(wake.Time - Now, () => Handle(new SyncInput.Woken()));
            if (effect is SyncEffect.DeliverSnapshot snapshot)
                Install(snapshot.Fetched.Root.Value);
            _isDone |= effect is SyncEffect.DeliverBlocks;
        }
    }

    private void Install(Block root)
    {
        if (Rejected.Contains(root.Height.Number))
            After(RoundTrip, () => Handle(new SyncInput.SnapshotRejected(root.Id)));
        else
            (FetchedSnapshot, _isDone) = (root.Height.Number, true);
    }

    private void Serve(ReplicaId from, SyncRequest request)
    {
        Requests.Add((from.Index, request));
        var peer = Peers[from.Index];
        var server = new SyncServer(peer, _ => Limits, _ => peer.MaxResponseBytes, served: null);
        var response = peer.Change(request, server.Answer(new ReplicaId(0), request));
        After(peer.Delay(), () =>
        {
            _linkFreeAt = (_linkFreeAt > Now ? _linkFreeAt : Now) + (response is SyncResponse.Piece { Bytes.IsEmpty: true } ? TimeSpan.Zero : LinkTime);
            After(_linkFreeAt - Now, () => Handle(new SyncInput.Received(from, response)));
        });
    }

    public sealed record Snapshot(StoredSnapshot Stored, byte[] Contents);

    /// <summary>A peer that has committed the whole chain. With a snapshot, it has pruned the blocks below.</summary>
    public sealed class Peer : IServedStore
    {
        private static readonly Dictionary<BlockId, Block> Blocks = Chain.ToDictionary(block => block.Id);

        /// <summary>The peer offers the last snapshot.</summary>
        public List<Snapshot> Snapshots { get; set; } = [];

        public Func<TimeSpan> Delay { get; set; } = () => RoundTrip;

        public Func<SyncRequest, SyncResponse, SyncResponse> Change { get; set; } = (_, response) => response;

        public int MaxResponseBytes { get; set; } = ChunkBytes;

        public Height CommittedHeight { get; set; } = Chain[^1].Height;

        public Height OldestHeight => Checkpoint?.Height ?? new Height(1);

        public CheckpointCertificate? Checkpoint => Snapshots.LastOrDefault()?.Stored.Certificate;

        public Block? Find(BlockId id) => Blocks.TryGetValue(id, out var block) ? FindCommitted(block.Height) : null;

        public Block? FindCommitted(Height height) => height >= OldestHeight && height <= CommittedHeight ? Chain[(int)height.Number - 1] : null;

        public StoredSnapshot? FindSnapshot(Digest snapshot) => Snapshots.Find(one => one.Stored.Manifest.Digest == snapshot)?.Stored;

        public long StateBytes(SnapshotManifest manifest) => manifest.Size;

        public ReadOnlyMemory<byte> ReadChunk(SnapshotManifest manifest, int chunk) =>
            Snapshots.Find(one => one.Stored.Manifest == manifest)!.Contents.AsMemory(chunk * ChunkBytes, ChunkBytes);

        public ReadOnlyMemory<byte> ReadPages(SnapshotManifest manifest, ReadOnlyMemory<byte> runs) =>
            PageRequest.Answer(Entries.Database, runs.Span, ChunkBytes);
    }

    /// <summary>500 entries that are a page each, and take three responses each.</summary>
    private static class Entries
    {
        static Entries()
        {
            Database = new MemoryDisk().Open("entries");
            byte[][] keys = [.. Enumerable.Range(0, 500).Select(i => new[] { (byte)(i >> 8), (byte)i })];
            using (var batch = Database.Begin([]))
            {
                foreach (var key in keys)
                    batch.Put(key, new byte[2500]);
                batch.Commit();
            }

            foreach (var key in keys)
                Pages.Add(Page.Of(key, Page.BitsOf(key), PageRequest.Answer(Database, PageRequest.Encode([(key, 1)], 0), Page.MaxBytes).Span));
        }

        public static IEntryDatabase Database { get; }

        public static List<Page> Pages { get; } = [];
    }
}

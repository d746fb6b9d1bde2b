using System.Buffers;
using Google.Protobuf;
using HotStuff.Client;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateStore;
using HotStuff.Storage;
using Kind = HotStuff.ClientProtocol.BackupRequest.Types.Kind;

namespace HotStuff.Offline;

/// <summary>Downloads a <see cref="Backup"/> from a running chain. It verifies each response before it writes it.</summary>
/// <param name="options">Locates the replicas.</param>
/// <param name="key">Authenticates the reader.</param>
/// <param name="destination">A stream that can also read and seek.</param>
internal sealed class BackupWriter(ClientOptions options, BackupKey key, Stream destination)
{
    // The checkpoint may be pruned, or the epoch may change, during an attempt.
    private const int MaxAttempts = 4;

    // Chunks or groups of pages that are requested together.
    private const int Window = 16;

    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly RecordFile _file = new(destination, "the backup", Backup.FileType);
    private readonly ArchiveProofs _proofs = new(options.Genesis);
    private ChainStatus? _status;

    /// <summary>The only validator or observer to read from; null for all validators.</summary>
    public ReplicaId? From { get; init; }

    /// <summary>Whether to continue if no quorum confirms how far the chain is.</summary>
    public bool AcceptsStale { get; init; }

    /// <summary>Receives the bytes written so far, and the expected total once it is known.</summary>
    public Action<long, long?> Progress { get; init; } = (_, _) => { };

    private EpochChain Epochs => _proofs.Epochs.Chain;

    /// <summary>Whether the source itself says how far the chain is. The validators may be lost, or restored to an earlier block.</summary>
    private bool IsSourceAlone => AcceptsStale && From is not null;

    /// <exception cref="IOException">The replicas do not supply the backup, or writing fails.</exception>
    public async Task WriteAsync(CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await WriteOnceAsync(cancellation);
                return;
            }
            catch (BackupSourceException problem) when (attempt < MaxAttempts && !problem.IsFinal)
            {
                await Task.Delay(attempt * Pause, options.TimeProvider, cancellation);
            }
        }
    }

    /// <summary>Call it once the backup is verified and stored.</summary>
    public Task ReportAsync(CancellationToken cancellation) => BackupReport.SendAsync(options, _status!, From, key, cancellation);

    /// <summary>Where to find a node and its key. Without validators, only the operator's epoch file may list an observer.</summary>
    public static EpochConfiguration NewestEpochOf(ClientOptions options, ChainStatus status) =>
        status.WhyUnconfirmed is not null
        && (options.EpochFile is { } file ? NextEpoch.Load(file).Configuration : options.KnownEpoch) is { } given
        && given.Epoch > status.Configuration.Epoch
            ? given
            : status.Configuration;

    private static BackupRequest Request(Kind kind, Digest subject, long number = 0, ReadOnlyMemory<byte> argument = default) => new()
    {
        Kind = kind,
        Subject = WireValues.ToWire(subject),
        Number = (ulong)number,
        Argument = UnsafeByteOperations.UnsafeWrap(argument),
    };

    private static ReadOnlyMemory<byte> BytesOf(BackupReply reply) => reply.Parts is [var only] ? only.Memory : default;

    private static ReadOnlyMemory<byte> Join(IEnumerable<BackupReply> replies)
    {
        var joined = new ArrayBufferWriter<byte>();
        foreach (var reply in replies)
            joined.Write(BytesOf(reply).Span);
        return joined.WrittenMemory;
    }

    private static IEnumerable<PageGroup> GroupsOf(IEnumerable<Page> pages, int chunkBytes)
    {
        var group = new PageGroup(chunkBytes);
        foreach (var page in pages)
        {
            if (group.TryAdd(page, default))
                continue;
            yield return group;
            group = new PageGroup(chunkBytes);
            group.TryAdd(page, default);
        }

        if (!group.IsComplete)
            yield return group;
    }

    private async Task WriteOnceAsync(CancellationToken cancellation)
    {
        await using var sources = new BackupSources(ConnectionsTo(await AskStatusAsync(cancellation)), options.TimeProvider, cancellation);
        var offers = await sources.AskAllAsync("a checkpoint", new BackupRequest { Kind = Kind.Checkpoint });
        if (IsSourceAlone)
            await sources.AskOnlySourceAsync(_proofs);
        BackupSourceException? failure = null;
        foreach (var checkpoint in Rank(offers))
        {
            try
            {
                await WriteFromAsync(sources, checkpoint, cancellation);
                return;
            }
            catch (BackupSourceException problem) when (!problem.IsFinal)
            {
                failure ??= problem;
            }
        }

        throw failure ?? new BackupSourceException(
            $"no replica offers a checkpoint that epoch {Epochs.Latest.Epoch.Number} confirms: try again later, or trust one with --from");
    }

    /// <summary>The offers that may be in the history, the highest first. Null stands for all blocks since genesis.</summary>
    private List<CheckpointCertificate?> Rank(List<(ReplicaId From, BackupReply Reply)> offers)
    {
        var decoded = offers.ConvertAll(offer => (offer.From, Offered: ArchiveProofs.DecodeCheckpoint(BytesOf(offer.Reply))));
        return
        [
            .. decoded.Select(offer => offer.Offered).Where(offered => offered is null || IsUsable(offered.Value))
                .Select(offered => offered?.Value).DistinctBy(usable => usable?.Statement).OrderByDescending(usable => usable?.Height),
        ];

        // Copying the blocks shows whether it is an ancestor of the last one.
        bool IsUsable(Unverified<CheckpointCertificate> offered)
        {
            if (CheckpointClaim.Of(_proofs.History, offered) is not { } claim)
                return false;
            foreach (var (from, _) in decoded.Where(offer => offer.Offered?.Value.Statement == claim.Statement))
                claim.AddWitness(from);
            // A single source has no witnesses. The backup's description then warns that it must be trusted.
            return AcceptsStale || From is not null || !claim.NeedsWitnesses;
        }
    }

    private async Task WriteFromAsync(BackupSources sources, CheckpointCertificate? checkpoint, CancellationToken cancellation)
    {
        var manifest = checkpoint is null ? null : await FetchManifestAsync(sources, checkpoint);
        // Ask again, so that the last block is not below the checkpoint.
        var last = HighestCertificate(
            IsSourceAlone ? [await sources.AskOnlySourceAsync(_proofs)] : (await AskStatusAsync(cancellation)).Replicas);

        Backup.Begin(_file, Epochs, checkpoint, manifest, last);
        if (await CopyBlocksAsync(sources, last.Block, checkpoint) is { } top)
            await CopyChecksumsAsync(sources, (checkpoint?.Height ?? Height.Genesis).Next, top);
        if (manifest is not null)
            await CopyStateAsync(sources, new BackupSnapshot(_file, _file.Length, checkpoint!, manifest, _proofs.Epochs));
        _file.Append(RecordKind.End, []);
    }

    private async Task<ChainStatus> AskStatusAsync(CancellationToken cancellation)
    {
        // Later requests must not lead to another history than the first.
        var known = _status is null ? options : options with { Genesis = options.Genesis.Trusting(Epochs.Since(Epoch.Genesis)) };
        var status = await HotStuffClient.AskStatusAsync(known, includeDigest: false, AnswerBound, cancellation: cancellation);
        if (!IsSourceAlone && status.Replicas.All(replica => replica is null))
            throw new BackupSourceException("no replica answers; if an observer is left, use --from and --force", isFinal: true);
        if (!IsSourceAlone && status.WhyOutdated is { } outdated)
            throw new BackupSourceException(outdated);
        if (!AcceptsStale && status.WhyUnconfirmed is { } doubt)
            throw new BackupSourceException($"{doubt}; use --force for a backup that may lack acknowledged commands");
        foreach (var handover in status.Epochs!.Since(Epochs.Latest.Epoch))
            _proofs.Epochs.Follow(handover);
        return _status = status;
    }

    private List<BackupConnection> ConnectionsTo(ChainStatus status)
    {
        var epoch = IsSourceAlone ? NewestEpochOf(options, status) : status.Configuration;
        var replicas = From is { } only
            ? [epoch.FindNode(only) ?? throw new BackupSourceException(
                $"epoch {epoch.Epoch.Number} has no {only}: if a later epoch added it, name that file with --epoch", isFinal: true)]
            : epoch.Validators.Where((_, position) => status.Replicas[position] is not null);
        return [.. replicas.Select(replica => new BackupConnection(options, epoch, status.Addresses?.Present(replica) ?? replica, key))];
    }

    /// <summary>Any quorum includes an honest replica whose highest certified block extends every acknowledged block.</summary>
    private QuorumCertificate HighestCertificate(IEnumerable<NodeStatus?> reports) => reports
        .Select(replica => replica?.HighestCertified)
        .OfType<QuorumCertificate>()
        .Where(certificate => certificate.Statement.Epoch == Epochs.Latest.Epoch)
        .OrderByDescending(certificate => certificate.Step)
        .FirstOrDefault(_proofs.History.IsSigned) ?? Epochs.End?.Opening ?? Block.GenesisCertificate(options.Genesis.ChainId);

    private static Task<SnapshotManifest> FetchManifestAsync(BackupSources sources, CheckpointCertificate checkpoint) =>
        sources.AskAsync(
            "the snapshot's manifest",
            [Request(Kind.Manifest, checkpoint.Statement.Snapshot)],
            replies => Backup.ManifestOf(checkpoint.Statement, BytesOf(replies[0])));

    /// <summary>Returns the height of the newest block; null if there is none after the checkpoint.</summary>
    private async Task<Height?> CopyBlocksAsync(BackupSources sources, BlockId next, CheckpointCertificate? checkpoint)
    {
        Height? top = null;
        var root = checkpoint?.Statement.Block ?? Block.Genesis(options.Genesis.ChainId).Id;
        while (next != root)
        {
            var request = Request(Kind.Blocks, next.Hash, checkpoint?.Height.Number ?? 0);
            foreach (var block in await sources.AskAsync($"block {next}", [request], replies => Descent(replies[0], next, root)))
            {
                if (Backup.IsClosing(block, Epochs))
                    throw new BackupSourceException($"epoch {block.Epoch.Number} is ending: try again when the next one has begun");
                if (block.Height <= checkpoint?.Height)
                    throw new BackupSourceException($"the checkpoint at height {checkpoint.Height.Number} is of an abandoned history");
                _file.Append(RecordKind.Block, block.Encoded.Span);
                (next, top) = (block.Parent, top ?? block.Height);
            }

            Progress(_file.Length, null);
        }

        return top;
    }

    /// <summary>Nothing signs a checksum, so it takes f+1 replicas, or the only source, and no other f+1 that contradict them.</summary>
    private async Task CopyChecksumsAsync(BackupSources sources, Height first, Height last)
    {
        var needed = From is null ? Epochs.Latest.Committee.MinWitnesses : 1;
        foreach (var numbers in ChecksumPage.NumbersOf(first, last).Chunk(Window))
        {
            var requests = Array.ConvertAll(numbers, number => Request(Kind.Checksums, default, number * ChecksumPage.Slots));
            var answers = await sources.AskAllAsync("the checksums of the blocks", requests);
            foreach (var (index, number) in numbers.Index())
            {
                var offered = answers.ConvertAll(answer => new ChecksumPage(number, BytesOf(answer.Replies[index]).Span));
                var agreed = ChecksumPage.Of(number, height => height >= first && height <= last ? Agree(offered, height) : null);
                if (!agreed.Encoded.IsEmpty)
                    Backup.Append(_file, agreed);
            }
        }

        StoredChecksum? Agree(List<ChecksumPage> offered, Height height) =>
            offered.Select(page => page.Find(height)).OfType<StoredChecksum>().Where(one => one != StoredChecksum.Withdrawn)
                .CountBy(one => one).Where(claim => claim.Value >= needed).ToList() is [var only] ? only.Key : null;
    }

    /// <summary>The blocks of a reply that lead from <paramref name="next"/> towards the root; null if there is none.</summary>
    private List<Block>? Descent(BackupReply reply, BlockId next, BlockId root)
    {
        List<Block> blocks = [];
        foreach (var part in reply.Parts)
        {
            if (next == root || _proofs.DecodeBlock(part.Memory) is not { } block || block.Id != next)
                break;
            blocks.Add(block);
            next = block.Parent;
        }

        return blocks.Count > 0 ? blocks : null;
    }

    private async Task CopyStateAsync(BackupSources sources, BackupSnapshot snapshot)
    {
        var manifest = snapshot.Manifest;
        var total = _file.Length + manifest.Size;
        foreach (var window in Enumerable.Range(0, manifest.Chunks.Length).Chunk(Window))
        {
            var chunks = await sources.AskAsync(
                $"the snapshot at height {manifest.Height.Number}",
                [.. window.Select(index => Request(Kind.Chunk, manifest.Digest, index))],
                replies => window.Zip(replies).All(pair => manifest.IsChunk(pair.First, BytesOf(pair.Second).Span)) ? replies : null);
            chunks.ForEach(chunk => _file.Append(RecordKind.Chunk, BytesOf(chunk).Span));
            Progress(_file.Length, total);
        }

        if (!snapshot.IsPaged())
            return;
        total = _file.Length + snapshot.ReadIndex().Sum(page => (long)page.Length);
        foreach (var window in GroupsOf(snapshot.ReadIndex(), manifest.ChunkBytes).Chunk(Window))
        {
            await CopyPagesAsync(sources, manifest, window);
            Progress(_file.Length, total);
        }
    }

    private async Task CopyPagesAsync(BackupSources sources, SnapshotManifest manifest, PageGroup[] groups)
    {
        // A page that is larger than a chunk takes several requests.
        var requests = groups.SelectMany(group => Enumerable.Range(0, ((group.MissingBytes - 1) / manifest.ChunkBytes) + 1)
            .Select(piece => (Group: group, Argument: group.RequestAfter(piece * manifest.ChunkBytes)))).ToList();
        var entries = new Dictionary<PageGroup, ReadOnlyMemory<byte>>();
        await sources.AskAsync(
            $"the pages at height {manifest.Height.Number}",
            [.. requests.Select(request => Request(Kind.Pages, manifest.Digest, argument: request.Argument))],
            replies =>
            {
                foreach (var ofGroup in requests.Zip(replies).GroupBy(pair => pair.First.Group, pair => pair.Second))
                {
                    if (!ofGroup.Key.IsComplete && Join(ofGroup) is var bytes && ofGroup.Key.Take(bytes))
                        entries[ofGroup.Key] = bytes;
                }

                return entries.Count == groups.Length ? entries : null;
            });
        foreach (var group in groups)
            _file.Append(RecordKind.Pages, entries[group].Span);
    }
}

using Akka.Actor;
using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Sync;
using Kind = HotStuff.ClientProtocol.BackupRequest.Types.Kind;

namespace HotStuff.Cluster;

/// <summary>
/// Reads blocks, their checksums and snapshots for backups. Each reader has the rate limit and the protection from pruning of a peer that
/// catches up.
/// </summary>
internal sealed class BackupServerActor : UntypedActor, IWithTimers
{
    private const int MaxBlocksBytes = 256 * 1024;

    private readonly IServedStore _store;
    private readonly IChecksumSource _checksums;
    private readonly LastBackup _last;
    private readonly SyncServer _server;
    private readonly RequestQueues<ServeBackup> _queues;

    private BackupServerActor(
        IServedStore store, IChecksumSource checksums, Func<Epoch, ProtocolLimits> limitsIn, ServedCheckpoints served, LastBackup last)
    {
        _last = last;
        _store = store;
        _checksums = checksums;
        _server = new SyncServer(store, limitsIn, _ => MaxBlocksBytes, served);
        _queues = new RequestQueues<ServeBackup>(serve => serve.Reply(Answer(serve.Reader, serve.Request)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(
        IServedStore store, IChecksumSource checksums, Func<Epoch, ProtocolLimits> limitsIn, ServedCheckpoints served, LastBackup last) =>
        ActorProps.Of(() => new BackupServerActor(store, checksums, limitsIn, served, last));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ServeBackup serve:
                if (!_queues.TryAdd(serve.Reader, serve))
                    serve.Reply(new BackupReply());
                break;
            case NewInterval:
                _queues.BeginInterval();
                break;
            default:
                Unhandled(message);
                break;
        }

        if (_queues.TakeTimer())
            Timers.StartSingleTimer(nameof(NewInterval), new NewInterval(), BlockServerActor.Interval);
    }

    private BackupReply Answer(ReplicaId reader, BackupRequest request)
    {
        if (request.Kind == Kind.Completed)
            _last.Record();
        var number = WireValues.Height(request.Number);
        IEnumerable<ReadOnlyMemory<byte>> parts = (request.Kind, WireValues.Digest(request.Subject)) switch
        {
            (Kind.Checkpoint, _) when _store.Checkpoint is { } newest => [ArchiveProofs.Encode(newest)],
            (Kind.Blocks, { } head) => Blocks(new SyncRequest.Blocks(new BlockId(head), number, MaxBlocksBytes)),
            (Kind.Manifest, { } snapshot) => [Manifest(snapshot)],
            (Kind.Chunk, { } snapshot) => [Piece(new SyncRequest.Chunk(snapshot, (int)Math.Min(number.Number, int.MaxValue)))],
            (Kind.Pages, { } snapshot) => [Piece(new SyncRequest.Pages(snapshot, request.Argument.Memory))],
            (Kind.Checksums, _) => [_checksums.Read(ChecksumPage.NumberOf(number)).Encoded.ToArray()],
            _ => [],
        };
        return new BackupReply { Parts = { parts.Select(UnsafeByteOperations.UnsafeWrap) } };

        IEnumerable<ReadOnlyMemory<byte>> Blocks(SyncRequest.Blocks blocks) =>
            ((SyncResponse.Blocks)_server.Answer(reader, blocks)).NewestFirst.Select(block => block.Value.Encoded);

        ReadOnlyMemory<byte> Piece(SyncRequest piece) => ((SyncResponse.Piece)_server.Answer(reader, piece)).Bytes;

        // The request for the first piece protects the checkpoint from pruning.
        ReadOnlyMemory<byte> Manifest(Digest snapshot) =>
            Piece(new SyncRequest.Manifest(snapshot, 0)).IsEmpty ? default : _store.FindSnapshot(snapshot)?.Manifest.Encoded ?? default;
    }

    private sealed record NewInterval;
}

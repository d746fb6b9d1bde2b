using System.Text;
using System.Text.Json;
using Auctions;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace HotStuff.Benchmarks;

/// <summary>Three members of etcd with default settings. Requests go to the leader, which is their fastest path.</summary>
internal sealed class EtcdCluster(ComparisonOptions options, CancellationToken cancellation) : Contender(cancellation)
{
    private const int Members = 3;

    private static readonly byte[] Put = LeanGrpcClient.HeadersOf("/etcdserverpb.KV/Put");
    private static readonly byte[] Get = LeanGrpcClient.HeadersOf("/etcdserverpb.KV/Range");

    private readonly Lot _lot = new(Guid.NewGuid(), "vase", DateTimeOffset.UnixEpoch, Cents: 1, "alice");
    private LeanGrpcClient? _store;
    private int _leader;

    public string Version { get; private set; } = "";

    public override Task StartAsync()
    {
        var cluster = string.Join(',', Enumerable.Range(0, Members).Select(i => $"m{i}={PeerUrl(i)}"));
        for (var i = 0; i < Members; i++)
        {
            var (peer, client) = (PeerUrl(i), At(i).GetLeftPart(UriPartial.Authority));
            var urls = $"--listen-peer-urls {peer} --initial-advertise-peer-urls {peer} "
                + $"--listen-client-urls {client} --advertise-client-urls {client}";
            Servers.Start(options.Etcd, $"--name m{i} {urls} --initial-cluster {cluster} --logger zap --log-level error");
        }

        return Servers.UntilAsync(() => WriteByHttpAsync(0));
    }

    public override async Task ConnectAsync()
    {
        foreach (var member in Enumerable.Range(0, Members))
        {
            await Servers.UntilAsync(() => Http.GetByteArrayAsync(At(member, "health")));
            using var channel = Connect(member);
            var status = await new Maintenance.MaintenanceClient(channel).StatusAsync(new StatusRequest());
            if (status.Leader == status.Header.MemberId)
                (_leader, Version) = (member, status.Version);
        }

        _store = new LeanGrpcClient(At(_leader).Port);
        await Task.WhenAll(Enumerable.Range(0, Rows).Select(WriteAsync));
    }

    public Task PutAsync(int row, byte[] value) =>
        _store!.CallAsync(Put, new PutRequest { Key = Wrap(KeyOf(row)), Value = Wrap(value) });

    public override Task WriteAsync(int row) => PutAsync(row, NextValue());

    public override Task ReadAsync(int row) => _store!.CallAsync(Get, new RangeRequest { Key = Wrap(KeyOf(row)) });

    public override Task QueryAsync(int row) =>
        _store!.CallAsync(Get, new RangeRequest { Key = Wrap(KeyOf(row)), Serializable = true });

    public override Task WriteByHttpAsync(int row) => PostAsync(At(_leader, "v3/kv/put"), new { Key = KeyOf(row), Value = NextValue() });

    public override Task ReadByHttpAsync(int row) => PostAsync(At(_leader, "v3/kv/range"), new { Key = KeyOf(row) });

    public override async Task SubscribeAsync(int subscriber, Action changed, CancellationToken stop)
    {
        using var channel = Connect(subscriber % Members);
        using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: stop);
        var lots = new WatchCreateRequest { Key = ByteString.CopyFromUtf8("lots/"), RangeEnd = ByteString.CopyFromUtf8("lots0") };
        await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = lots }, stop);
        await foreach (var response in watch.ResponseStream.ReadAllAsync(stop))
        {
            foreach (var _ in response.Events)
                changed();
        }
    }

    public override ValueTask DisposeAsync()
    {
        _store?.Dispose();
        return base.DisposeAsync();
    }

    private static ByteString Wrap(byte[] bytes) => UnsafeByteOperations.UnsafeWrap(bytes);

    private static byte[] KeyOf(int row) => Encoding.ASCII.GetBytes(FormattableString.Invariant($"lots/{row:d8}"));

    private byte[] NextValue() => JsonSerializer.SerializeToUtf8Bytes(_lot with { Cents = NextBid() });

    private GrpcChannel Connect(int member) => GrpcChannel.ForAddress(At(member), new GrpcChannelOptions
    {
        HttpHandler = new SocketsHttpHandler { UseProxy = false, EnableMultipleHttp2Connections = true },
        DisposeHttpClient = true,
        ThrowOperationCanceledOnCancellation = true,
    });

    private Uri At(int member, string path = "") => Url(options.Ports + 520 + member, path);

    private string PeerUrl(int member) => Url(options.Ports + 530 + member).GetLeftPart(UriPartial.Authority);
}

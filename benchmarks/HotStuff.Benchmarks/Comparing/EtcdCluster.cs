using System.Diagnostics;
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
    private const int Last = Members - 1;

    private static readonly byte[] Put = LeanGrpcClient.HeadersOf("/etcdserverpb.KV/Put");
    private static readonly byte[] Get = LeanGrpcClient.HeadersOf("/etcdserverpb.KV/Range");

    private readonly Lot _lot = new(Guid.NewGuid(), "vase", DateTimeOffset.UnixEpoch, Cents: 1, "alice");
    private LeanGrpcClient? _store;
    private DelayingProxy? _proxy;
    private int _leader;

    public string Version { get; private set; } = "";

    /// <summary>The one-way delay to the last member, which is then a follower; null for none.</summary>
    public TimeSpan? Distance { get; init; }

    public override async Task StartAsync()
    {
        for (var i = 0; i < (Distance is null ? Members : Last); i++)
            Start(i, PeerUrl(i));
        await Servers.UntilAsync(() => WriteByHttpAsync(0));
        if (Distance is not { } distance)
            return;
        // The distant member starts after the election. It sends its messages over connections that its peers open, so one proxy can
        // add the whole round trip there, and the other two members need none between them.
        _proxy = new DelayingProxy(PeerPort(Last), PeerPort(Members), 2 * distance);
        Start(Last, PeerUrl(Members));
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

        if (Distance is { } distance)
            await Servers.UntilAsync(() => RequireDistantFollowerAsync(distance));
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

    public override async ValueTask DisposeAsync()
    {
        _store?.Dispose();
        await base.DisposeAsync();
        if (_proxy is not null)
            await _proxy.DisposeAsync();
    }

    private static ByteString Wrap(byte[] bytes) => UnsafeByteOperations.UnsafeWrap(bytes);

    private static byte[] KeyOf(int row) => Encoding.ASCII.GetBytes(FormattableString.Invariant($"lots/{row:d8}"));

    private void Start(int member, string listenUrl)
    {
        var cluster = string.Join(',', Enumerable.Range(0, Members).Select(i => $"m{i}={PeerUrl(i)}"));
        var client = At(member).GetLeftPart(UriPartial.Authority);
        var urls = $"--listen-peer-urls {listenUrl} --initial-advertise-peer-urls {PeerUrl(member)} "
            + $"--listen-client-urls {client} --advertise-client-urls {client}";
        Servers.Start(options.Etcd, $"--name m{member} {urls} --initial-cluster {cluster} --logger zap --log-level error");
    }

    // A follower asks the leader before a linearizable read. Until its peers have connected, it bypasses the proxy.
    private async Task RequireDistantFollowerAsync(TimeSpan distance)
    {
        var started = Stopwatch.GetTimestamp();
        await PostAsync(At(Last, "v3/kv/range"), new { Key = KeyOf(0) });
        if (_leader == Last || Stopwatch.GetElapsedTime(started) < 1.5 * distance)
            throw new HttpRequestException("the last member of etcd is the leader, or its messages are not delayed");
    }

    private byte[] NextValue() => JsonSerializer.SerializeToUtf8Bytes(_lot with { Cents = NextBid() });

    private GrpcChannel Connect(int member) => GrpcChannel.ForAddress(At(member), new GrpcChannelOptions
    {
        HttpHandler = new SocketsHttpHandler { UseProxy = false, EnableMultipleHttp2Connections = true },
        DisposeHttpClient = true,
        ThrowOperationCanceledOnCancellation = true,
    });

    private Uri At(int member, string path = "") => Url(options.Ports + 520 + member, path);

    private int PeerPort(int member) => options.Ports + 530 + member;

    private string PeerUrl(int member) => Url(PeerPort(member)).GetLeftPart(UriPartial.Authority);
}

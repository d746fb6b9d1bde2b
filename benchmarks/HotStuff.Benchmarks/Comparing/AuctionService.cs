using System.Net.ServerSentEvents;
using Auctions;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Typed;

namespace HotStuff.Benchmarks;

/// <summary>Replicas of samples/Auctions, on the default chain of keygen. HTTP requests go to all of them.</summary>
internal sealed class AuctionService(ComparisonOptions options, CancellationToken cancellation) : Contender(cancellation)
{
    private static readonly OpenLot Vase = new("vase", LeastCents: 1, Seconds: 86_400);

    private HotStuffClient? _connection;
    private TypedClient _house = null!;
    private Lot[] _lots = [];

    public int Replicas { get; init; } = 4;

    public Task CreateChainAsync()
    {
        File.Copy(Path.Combine(options.Service, "appsettings.json"), Servers.PathOf("appsettings.json"));
        Http.DefaultRequestHeaders.Authorization = new("Bearer", TokenFile.Generate(Servers.PathOf("api.token")));
        return Servers.RunAsync(options.Tool, $"keygen --replicas {Replicas} --out . --base-port {options.Ports}");
    }

    public override Task StartAsync()
    {
        var program = Path.GetFullPath(Path.Combine(options.Service, "Auctions"));
        for (var i = 0; i < Replicas; i++)
            Servers.Start(program, $"--urls {At(i)} --HotStuff:KeyFile=replica-{i}.key --HotStuff:DataDirectory=data-{i}");
        return Servers.UntilAsync(() => PostAsync(At(0, "lots"), Vase));
    }

    public override async Task ConnectAsync()
    {
        foreach (var replica in Enumerable.Range(0, Replicas))
            await Servers.UntilAsync(() => Http.GetByteArrayAsync(At(replica, "health")));
        _house = new TypedClient(_connection = await HotStuffClient.ConnectAsync(Servers.PathOf("genesis.json")));
        _lots = await Task.WhenAll(Enumerable.Range(0, Rows).Select(_ => _house.SendAsync(Vase)));
    }

    public override Task WriteAsync(int row) => _house.SendAsync(BidOn(row));

    public override Task ReadAsync(int row) => _house.ReadAsync(new GetLot(_lots[row].Id));

    public override Task QueryAsync(int row) => _house.QueryAsync(new GetLot(_lots[row].Id));

    public override Task WriteByHttpAsync(int row) => PostAsync(At(row, "bids"), BidOn(row));

    public override Task ReadByHttpAsync(int row) => Http.GetByteArrayAsync(At(row, $"lots/{_lots[row].Id}"));

    /// <summary>Like etcd's watch, a stream trusts one server. Verifying clients would mostly measure their own CPU time.</summary>
    public override async Task SubscribeAsync(int subscriber, Action changed, CancellationToken stop)
    {
        await using var events = await Http.GetStreamAsync(At(subscriber, "changes"), stop);
        await foreach (var _ in SseParser.Create(events).EnumerateAsync(stop))
            changed();
    }

    public override async ValueTask DisposeAsync()
    {
        if (_connection is not null)
            await _connection.DisposeAsync();
        await base.DisposeAsync();
    }

    private PlaceBid BidOn(int row) => new(_lots[row].Id, NextBid());

    private Uri At(int caller, string path = "") => Url(options.Ports + 500 + (caller % Replicas), path);
}

using System.Net;
using System.Text;
using HotStuff.Typed;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using PrivateValues;

namespace HotStuff.Samples.Tests;

/// <summary>One member's store, with real TLS on loopback. Alpha is the sender, and beta the reader.</summary>
[Trait("Run", "long")]
public sealed class PrivateValueTests : IDisposable
{
    private static readonly Guid Id = Guid.NewGuid();
    private static readonly ValueKey Key = InvoiceChain.AlphasKey(Id);
    private static readonly string Secret = Marker.New();
    private static readonly SaltedValue Value = SaltedValue.Create(Encoding.UTF8.GetBytes(Secret));

    private readonly TemporaryDirectory _directory = new();
    private readonly InvoiceChain _chain = new();
    private readonly ManualTime _time = new();
    private readonly ValueOptions _options = new();
    private readonly PeerTls _alpha = new();
    private readonly PeerTls _beta = new();
    private readonly ValueStore _store;

    public PrivateValueTests() => _store = new ValueStore(_directory.Path);

    private bool HoldsSecret => Marker.FilesWith(Secret, _directory.Path).Length > 0;

    public void Dispose()
    {
        _store.Dispose();
        _alpha.Dispose();
        _beta.Dispose();
        _directory.Dispose();
    }

    [Theory]
    [InlineData("altered", "does not match its commitment")]
    [InlineData("without salt", "does not match its commitment")]
    [InlineData("too large", "ConfigurationLimitExceeded")]
    [InlineData("redirect", "status 307")]
    [InlineData("stalled", "timed out")]
    public async Task A_reader_neither_stores_nor_acknowledges_a_bad_response(string kind, string problem)
    {
        var value = kind switch
        {
            "without salt" => new SaltedValue([1]),
            "too large" => SaltedValue.Create(new byte[SaltedValue.MaxValueBytes + 1]),
            _ => Value,
        };
        await using var server = await OfferAsync(value, async http =>
        {
            if (kind == "redirect" && http.Request.Path != "/moved")
                http.Response.Redirect("/moved", permanent: false, preserveMethod: true);
            await http.Response.Body.WriteAsync(kind == "altered" ? value.Bytes[..^1] : value.Bytes);
            if (kind == "stalled")
            {
                _time.Advance(TimeSpan.FromSeconds(10));
                await Task.Delay(Timeout.Infinite, http.RequestAborted);
            }
        });

        Assert.Contains(problem, (await ReconcileAsync(_chain.Beta)).Problem, StringComparison.Ordinal);
        Assert.Null(_store.Find(Key));
        Assert.Single((await _chain.RowAsync(Id)).Undelivered);
    }

    [Fact]
    public async Task A_reader_fetches_only_from_a_configured_host_with_the_published_certificate()
    {
        var largest = SaltedValue.Create(new byte[SaltedValue.MaxValueBytes]);
        await using var server = await OfferAsync(largest, http => http.Response.Body.WriteAsync(largest.Bytes).AsTask());
        _options.Hosts["gamma"] = "127.0.0.1";
        Assert.Contains("set PrivateValues:Hosts:alpha", (await ReconcileAsync(_chain.Beta)).Problem, StringComparison.Ordinal);
        _options.Hosts["alpha"] = "127.0.0.1";
        await PublishAsync(server, _beta);
        Assert.Contains("SecureConnectionError", (await ReconcileAsync(_chain.Beta)).Problem, StringComparison.Ordinal);

        await PublishAsync(server, _alpha);

        Assert.True((await ReconcileAsync(_chain.Beta)).IsComplete);
        Assert.Empty((await _chain.RowAsync(Id)).Undelivered);
        Assert.Equal(largest.Bytes, _store.Read(Key, largest.CommitmentFor(Key))!.Bytes);
    }

    [Fact]
    public async Task The_server_ends_the_connection_of_a_stranger()
    {
        await using var server = new ValueServer(_chain.Alpha, _store, _alpha, _options);
        using var http = _beta.CreateClient("127.0.0.1", await server.StartAsync(default));

        Assert.Null((await Assert.ThrowsAsync<HttpRequestException>(() => http.GetByteArrayAsync($"{Id}"))).StatusCode);
    }

    [Fact]
    public async Task A_reader_deletes_its_copy_if_the_id_belongs_to_another_value_after_a_restore()
    {
        Store();
        await _chain.Alpha.SendAsync(_chain.ToBeta(Id, new string('a', 64)));

        await ReconcileAsync(_chain.Beta);

        Assert.False(HoldsSecret);
        Assert.Single((await _chain.RowAsync(Id)).Undelivered);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_value_that_returns_with_a_private_backup_is_deleted_again(bool isSender)
    {
        var holder = isSender ? _chain.Alpha : _chain.Beta;
        await _chain.Alpha.SendAsync(_chain.ToBeta(Id, Value.CommitmentFor(Key)));
        await _chain.Alpha.SendAsync(new EraseValue(Id));
        await holder.SendAsync(new ConfirmErasure(Key));
        Store();

        await ReconcileAsync(holder);

        Assert.False(HoldsSecret);
    }

    [Fact]
    public async Task Only_the_payer_can_decline_an_invoice_which_deletes_its_copy_without_the_sender()
    {
        Store();
        await _chain.Alpha.SendAsync(_chain.ToBeta(Id, Value.CommitmentFor(Key)));
        foreach (var other in new[] { _chain.Alpha, _chain.Gamma })
            await Assert.ThrowsAsync<RefusedException>(() => other.SendAsync(new Invoices.DeclineInvoice("alpha", Id)));

        await _chain.Beta.SendAsync(new Invoices.DeclineInvoice("alpha", Id));
        await ReconcileAsync(_chain.Beta);

        Assert.False(HoldsSecret);
        Assert.Empty((await _chain.Beta.ReadAsync(new Invoices.ListUnpaid())).Items);
        Assert.Equal(Key.Sender, Assert.Single((await _chain.RowAsync(Id)).Holders));
    }

    [Fact]
    public async Task A_reader_fetches_a_damaged_copy_again()
    {
        await using var server = await OfferAsync(Value, http => http.Response.Body.WriteAsync(Value.Bytes).AsTask());
        _store.Add(new StoredValue(Key, Value.CommitmentFor(Key), _chain.EraseAt), SaltedValue.Create("damaged"u8));
        using var values = new ValueClient(_chain.Beta, _store);
        var row = await _chain.RowAsync(Id);
        await Assert.ThrowsAsync<ValueException>(() => values.OpenAsync(row));

        await ReconcileAsync(_chain.Beta);

        Assert.Equal(Value.Bytes, (await values.OpenAsync(row)).Bytes);
    }

    [Fact]
    public async Task A_refused_value_is_deleted_and_one_without_a_result_stays_until_it_is_erased()
    {
        using var values = new ValueClient(_chain.Alpha, _store);
        await Assert.ThrowsAsync<RefusedException>(() => ShareAsync(Secret, _ => _chain.Alpha.SendAsync(_chain.ToBeta(Id, "invalid"))));
        Assert.False(HoldsSecret);

        await Assert.ThrowsAsync<TimeoutException>(() => ShareAsync<int>(Secret, _ => throw new TimeoutException()));
        await ReconcileAsync(_chain.Alpha);
        Assert.Equal(_store.Find(Key)!.Commitment, await ShareAsync(Secret, Task.FromResult));
        Assert.Equal(ValueProblem.IdInUse, await ProblemOfAsync("another value"));
        Assert.Equal(ValueProblem.Invalid, await ProblemOfAsync(new string('x', SaltedValue.MaxValueBytes + 1)));

        await values.EraseAsync(Id, default);
        Assert.Equal(ValueProblem.Erased, await ProblemOfAsync(Secret));
        Assert.False(HoldsSecret);

        Task<T> ShareAsync<T>(string value, Func<string, Task<T>> register) =>
            values.ShareAsync(Id, Encoding.UTF8.GetBytes(value), _chain.EraseAt, register, default);

        async Task<ValueProblem> ProblemOfAsync(string value) =>
            (await Assert.ThrowsAsync<ValueException>(() => ShareAsync(value, Task.FromResult))).Problem;
    }

    [Fact]
    public void Expired_values_leave_no_bytes_between_the_remaining_ones()
    {
        // Without the padding, SQLite leaves a stale copy with this seed.
        var (random, kept) = (new Random(2), Marker.New());
        for (var i = 0; i < 200; i++)
        {
            var days = random.Next(10);
            var text = string.Concat(Enumerable.Repeat(days < 8 ? Secret : kept, random.Next(2, 20)));
            var entry = new StoredValue(InvoiceChain.AlphasKey(Guid.NewGuid()), "", _chain.EraseAt.AddDays(days));
            _store.Add(entry, SaltedValue.Create(Encoding.UTF8.GetBytes(text)));
        }

        for (var days = 0; days < 8; days++)
            _store.DeleteExpired(_chain.EraseAt.AddDays(days));

        Assert.False(HoldsSecret);
        Assert.NotEmpty(Marker.FilesWith(kept, _directory.Path));
    }

    private void Store()
    {
        _store.Add(new StoredValue(Key, Value.CommitmentFor(Key), _chain.EraseAt), Value);
        Assert.True(HoldsSecret);
    }

    private async Task<WebApplication> OfferAsync(SaltedValue value, RequestDelegate respond)
    {
        var server = _alpha.CreateServer(new IPEndPoint(IPAddress.Loopback, 0), _ => true, respond);
        await server.StartAsync();
        await PublishAsync(server, _alpha);
        await _chain.Alpha.SendAsync(_chain.ToBeta(Id, value.CommitmentFor(Key)));
        return server;
    }

    private Task PublishAsync(WebApplication server, PeerTls tls) =>
        _chain.Alpha.SendAsync(new PublishContact(new Contact(new Uri(server.Urls.Single()).Port, tls.Fingerprint)));

    private async Task<PassResult> ReconcileAsync(TypedClient member)
    {
        var (self, peers) = await member.ReadAsync(new GetPeers());
        var reconciler = new Reconciler(member, _store, _beta, _options, _time);
        return await reconciler.RunAsync(self, peers.Single(peer => peer.Name == "alpha"), default).Soon();
    }
}

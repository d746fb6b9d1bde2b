using System.IO.Pipelines;
using System.Net;
using HotStuff.Typed;

namespace HotStuff.PrivateValues.Tests;

/// <summary>What a member's files hold after faults, and beside a hostile member.</summary>
[Trait("Run", "long")]
public sealed class HolderTests : IAsyncLifetime
{
    private const int Large = 600_000;

    private readonly ValueWorld _world = new();
    private readonly string _secret = Marker.New();
    private readonly string _other = Marker.New();
    private ValueMember _alpha = null!;
    private ValueMember _beta = null!;
    private ValueMember _gamma = null!;

    public async Task InitializeAsync() =>
        (_alpha, _beta, _gamma) = (await _world.StartAsync("alpha"), await _world.StartAsync("beta"), await _world.StartAsync("gamma"));

    public async Task DisposeAsync() => await _world.DisposeAsync();

    [Fact]
    public async Task An_erasure_takes_a_value_out_of_its_pack_and_leaves_the_others()
    {
        var values = await Task.WhenAll(Enumerable.Range(0, 600).Select(i => _alpha.ShareAsync(i == 300 ? _secret : $"{_other}-{i}", "beta")));
        await _world.SettleAsync();
        Assert.Equal(["alpha", "beta"], _world.PlacesOf(_secret));
        Assert.InRange(Marker.FilesWith(_other, _world.PathOf("beta")).Length, 3, 100);

        await _alpha.Client.EraseAsync(values[300]);
        await _world.SettleAsync();

        Assert.Empty(_world.PlacesOf(_secret));
        Assert.Equal($"{_other}-301", await _beta.OpenAsync(values[301]));
    }

    [Fact]
    public async Task Callers_that_wait_for_many_values_share_transfers_and_each_learns_only_its_own_problem()
    {
        var network = new Gated();
        _beta = await _world.StartAsync("beta", network);
        var values = await Task.WhenAll(Enumerable.Range(0, 100).Select(i => _alpha.ShareAsync($"{_other}-{i}", "beta")));
        var damaged = await _alpha.ShareAsync(_secret, "beta");
        Damage("alpha", _secret);
        var holding = await _beta.Holder.HoldingOfAsync(_alpha.Id, default);
        var ids = values.Append(damaged).Select(value => value.Id).ToList();
        var (rows, _) = await holding.ReadAsync(ids, default);

        var problems = ids.ConvertAll(async id => (await holding.FetchNowAsync(rows[id], default)).ProblemOf(id));
        network.Open.SetResult();

        Assert.Contains($"the value {damaged.Id} of alpha has not arrived", await problems[^1].Soon(), StringComparison.Ordinal);
        Assert.All(await Task.WhenAll(problems[..^1]).Soon(), Assert.Null);
        Assert.InRange(network.Requests, 1, Batcher<FetchResult>.MaxInFlight + 3);
        Assert.Equal($"{_other}-99", await _beta.OpenAsync(values[99]));

        await Task.WhenAll(values.Select(value => _beta.Client.EraseAsync(value))).Soon();
        Assert.Equal(["alpha"], _world.PlacesOf(_other));
        Assert.Equal([_alpha.Id], (await _alpha.Client.GetStatusAsync(values[99])).Holders.ToArray());
    }

    [Theory]
    [InlineData(100)]
    [InlineData(Large)]
    public async Task False_bytes_are_not_stored_and_another_holder_delivers(int length)
    {
        var (common, alone) = (await _alpha.ShareAsync(_other, "beta,gamma", length), await _alpha.ShareAsync(_secret, "gamma", length));
        await _beta.WorkAsync();
        Damage("alpha", _other);
        Damage("alpha", _secret);
        var later = await _alpha.ShareAsync("later", "gamma", length);

        await _gamma.WorkAsync();

        Assert.Contains($"the value {alone.Id} of alpha has not arrived: alpha has sent bytes for", _gamma.Problems, StringComparison.Ordinal);
        Assert.Equal(["alpha"], _world.PlacesOf(_secret));
        foreach (var value in new[] { common, later })
            Assert.Empty((await _gamma.Client.GetStatusAsync(value)).Undelivered);
        Assert.True((await Assert.ThrowsAsync<RefusedException>(() => _gamma.OpenAsync(alone))).Is(PrivateValueProblem.ValueUnavailable));
        Assert.Equal(_other, await _alpha.OpenAsync(common));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task More_withheld_values_than_a_page_has_block_no_later_one()
    {
        await Task.WhenAll(Enumerable.Range(0, 70).Select(_ => _alpha.ShareAsync(_secret, "beta", ValueRow.SmallBytes + 1)));
        Array.ForEach(Marker.FilesWith(_secret, _world.PathOf("alpha")), file => File.Delete(_world.PathOf($"alpha/{file}")));
        var later = await _alpha.ShareAsync(_other, "beta", Large);

        await _beta.WorkAsync();

        Assert.Empty((await _beta.Client.GetStatusAsync(later)).Undelivered);
        Assert.Contains("alpha lacks or withholds", _beta.Problems, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_erasure_ends_the_transfer_of_its_value_before_it_is_confirmed()
    {
        var network = new Stalling();
        _beta = await _world.StartAsync("beta", network);
        var value = await _alpha.ShareAsync(_secret, "beta", Large);
        await _beta.Synchronizer.PollAsync(isPatient: false, CancellationToken.None);
        await network.HasStalled.Task.Soon();

        await _alpha.Client.EraseAsync(value);
        await _beta.Synchronizer.PollAsync(isPatient: false, CancellationToken.None);
        await Eventually.Holds(async () => (await _alpha.Client.GetStatusAsync(value)).Holders.IsEmpty);

        Assert.Empty(Directory.GetFiles(_world.PathOf("beta/drafts")));
        network.Continue.SetResult();
        await _beta.Synchronizer.WhenIdleAsync().Soon();
        Assert.Empty(_world.PlacesOf(_secret));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task Over_https_a_member_gets_only_its_own_values_and_a_stranger_no_connection()
    {
        _alpha = await _world.StartAsync("alpha", Https());
        (_beta, _gamma) = (await _world.StartAsync("beta", Https()), await _world.StartAsync("gamma", Https()));
        var value = await _alpha.ShareAsync(_secret, "beta");
        await _alpha.WorkAsync();
        await using var stranger = Https();

        Assert.Equal([0], await FetchAsync(_gamma.Holder.Network, _gamma.Id));
        Assert.Contains("status 403", await FailureAsync(_gamma.Holder.Network, _beta.Id), StringComparison.Ordinal);
        Assert.Contains("not reachable", await FailureAsync(stranger, _beta.Id), StringComparison.Ordinal);
        Assert.Contains("SecureConnectionError", await FailureAsync(_beta.Holder.Network, _beta.Id, _gamma.Contact.Fingerprint), StringComparison.Ordinal);

        // Publishing the reader's fingerprint, or acknowledging and erasing in its place, changes nothing.
        await _gamma.Holder.Chain.SendAsync(new PublishPrivateContact(_beta.Contact), default);
        await _gamma.Holder.Chain.SendAsync(new AcknowledgePrivateValues(_alpha.Id, [value.Id]), default);
        await _gamma.Holder.Chain.SendAsync(new ErasePrivateValues(_alpha.Id, [value.Id]), default);
        Assert.Single((await _alpha.Client.GetStatusAsync(value)).Undelivered);
        Assert.Contains("status 403", await FailureAsync(_gamma.Holder.Network, _gamma.Id), StringComparison.Ordinal);
        Assert.Equal(_secret, await _beta.OpenAsync(value));

        // A holder that has not deleted its copy yet does not serve it.
        await _alpha.Holder.Chain.SendAsync(new ErasePrivateValues(_alpha.Id, [value.Id]), default);
        Assert.Equal([0], await FetchAsync(_beta.Holder.Network, _beta.Id));

        static HttpsNetwork Https() => new(() => new IPEndPoint(IPAddress.Loopback, 0), _ => ["127.0.0.1"]);

        async Task<string> FailureAsync(IValueNetwork network, string reader, string? fingerprint = null) =>
            (await Assert.ThrowsAsync<TransferException>(() => FetchAsync(network, reader, fingerprint))).Message;

        async Task<List<byte>> FetchAsync(IValueNetwork network, string reader, string? fingerprint = null)
        {
            var holder = new Source(_alpha.Id, "alpha", _alpha.Contact with { Fingerprint = fingerprint ?? _alpha.Contact.Fingerprint });
            await using var response = await network.FetchAsync(holder, new FetchRequest(reader, _alpha.Id, [value.Id]), default);
            using var bytes = new MemoryStream();
            await response.CopyToAsync(bytes);
            return [.. bytes.ToArray()];
        }
    }

    [Fact]
    public async Task The_sender_repeats_an_erasure_that_a_restore_has_undone()
    {
        var value = await _alpha.ShareAsync(_secret, "beta");
        await _world.SettleAsync();
        var backup = _world.Backup();
        await _alpha.Client.EraseAsync(value);
        _world.Restore(backup);

        Assert.True((await Assert.ThrowsAsync<RefusedException>(() => _alpha.OpenAsync(value))).Is(PrivateValueProblem.ValueErased));
        await _world.SettleAsync();
        Assert.Empty(_world.PlacesOf(_secret));
    }

    [Fact]
    public async Task A_reader_does_not_take_an_erased_value_back_from_a_sender_that_has_forgotten_the_erasure()
    {
        var value = await _alpha.ShareAsync(_secret, "beta");
        var backup = _world.Backup();
        await _alpha.Holder.Chain.SendAsync(new ErasePrivateValues(_alpha.Id, [value.Id]), default);
        await _beta.WorkAsync();
        _world.Restore(backup);

        _beta = await _world.StartAsync("beta");
        await _world.SettleAsync();

        Assert.Equal(["alpha"], _world.PlacesOf(_secret));
        Assert.Empty((await _alpha.Client.GetStatusAsync(value)).Undelivered);
    }

    [Fact]
    public async Task A_retry_after_a_crash_finds_the_value_and_keeps_no_second_copy()
    {
        var first = await _alpha.ShareAsync(_secret, "beta", Large, request: "order-1");
        await File.WriteAllTextAsync(_world.PathOf("alpha/drafts/unfinished"), _secret);

        _alpha = await _world.StartAsync("alpha");

        Assert.Equal(first, await _alpha.ShareAsync(_secret, "beta", Large, request: "order-1"));
        Assert.Single(Marker.FilesWith(_secret, _world.PathOf("alpha")));
    }

    [Fact]
    public async Task A_refused_or_endless_value_leaves_no_file()
    {
        await Assert.ThrowsAsync<RefusedException>(() => _alpha.ShareAsync(_secret, "nobody"));
        await Assert.ThrowsAsync<RefusedException>(() => _alpha.ShareAsync(_secret, "beta", Large, DateTimeOffset.UnixEpoch));
        var endless = PipeReader.Create(new MemoryStream(new byte[PrivateValue.MaxLength + 1])).AsStream();
        Assert.True((await Assert.ThrowsAsync<RefusedException>(() => _alpha.Client.ShareAsync(endless, []))).Is(PrivateValueProblem.ValueTooLarge));

        Assert.Empty(Directory.GetFiles(_world.PathOf("alpha"), "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task The_backup_brings_back_what_nobody_else_has_and_loses_what_was_erased_while_it_was_away()
    {
        Directory.CreateDirectory(_world.PathOf("alpha-backup"));
        _alpha = await _world.StartAsync("alpha", hasBackup: true);
        var (kept, erased) = (await _alpha.ShareAsync(_other, "alpha"), await _alpha.ShareAsync(_secret, "alpha", Large));
        Damage("alpha", _other);
        Assert.Equal(_other, await _alpha.OpenAsync(kept));

        Directory.Move(_world.PathOf("alpha-backup"), _world.PathOf("unmounted"));
        await _alpha.WorkAsync();
        await _alpha.Client.EraseAsync(erased);
        await _alpha.WorkAsync();
        Assert.Contains("the backup is incomplete", _alpha.Problems, StringComparison.Ordinal);
        Assert.Equal(["unmounted"], _world.PlacesOf(_secret));

        Directory.Move(_world.PathOf("unmounted"), _world.PathOf("alpha-backup"));
        await _alpha.WorkAsync();
        Assert.Empty(_world.PlacesOf(_secret));

        Directory.Delete(_world.PathOf("alpha"), recursive: true);
        await (await _world.StartAsync("alpha", hasBackup: true)).WorkAsync();
        Assert.Equal(["alpha-backup", "alpha"], _world.PlacesOf(_other));
    }

    [Fact]
    public async Task A_lost_disk_is_refilled_from_a_reader_while_the_sender_is_down()
    {
        await Task.WhenAll(_alpha.ShareAsync(_secret, "beta,gamma"), _alpha.ShareAsync(_other, "beta,gamma", Large));
        await _world.SettleAsync();
        await _world.StopAsync("alpha");
        Directory.Delete(_world.PathOf("gamma"), recursive: true);

        await _world.StartAsync("gamma");
        await _world.SettleAsync();

        Assert.All([_secret, _other], text => Assert.Equal(["alpha", "beta", "gamma"], _world.PlacesOf(text)));
    }

    [Fact]
    public async Task Without_the_chain_a_member_deletes_by_its_own_clock()
    {
        await _alpha.ShareAsync(_secret, "beta", eraseAt: _world.Clock.GetUtcNow().AddDays(1));
        await _alpha.ShareAsync(_other, "beta", eraseAt: _world.Clock.GetUtcNow().AddDays(2));
        await _beta.WorkAsync();

        foreach (var shelf in _beta.Holder.Shelves)
            await shelf.RemoveExpiredAsync(_world.Clock.GetUtcNow().AddDays(1).ToUnixTimeMilliseconds());

        Assert.Equal(["alpha"], _world.PlacesOf(_secret));
        Assert.Equal(["alpha", "beta"], _world.PlacesOf(_other));
    }

    /// <summary>Gamma is down all the time, and confirms nothing.</summary>
    [Fact]
    public async Task Nothing_of_an_erased_value_stays_in_the_state_or_at_a_reader_that_returns_late()
    {
        var values = await Task.WhenAll(Enumerable.Range(0, 300).Select(i =>
            _alpha.ShareAsync(_secret, i % 2 == 0 ? "beta" : "beta,gamma", eraseAt: _world.Clock.GetUtcNow().AddDays(2 + (i % 3)), request: $"{i}")));
        await _world.SettleAsync();
        await _world.StopAsync("gamma");

        foreach (var days in new[] { 1, 1, 1, 1, 1, 1, 30 })
        {
            _world.Clock.Advance(TimeSpan.FromDays(days));
            await _world.SettleAsync();
        }

        Assert.Equal("ac", string.Concat(KeysFrom([0, (byte)OwnEntry.PrivateValue]).Select(key => (char)key[2]).Distinct()));
        Assert.Empty(KeysFrom([0, (byte)OwnEntry.Timer]));
        Assert.Equal(["gamma"], _world.PlacesOf(_secret));
        _world.Time.Shift = _world.Clock.GetUtcNow() - TimeProvider.System.GetUtcNow();
        await _world.StartAsync("gamma");
        await _world.SettleAsync();
        Assert.Empty(_world.PlacesOf(_secret));
    }

    [Fact]
    public async Task A_second_host_without_a_replica_is_reported()
    {
        await _alpha.WorkAsync();
        for (var round = 0; round < 2; round++)
        {
            await _alpha.Holder.Chain.SendAsync(new PublishPrivateContact(_beta.Contact), default);
            await _alpha.WorkAsync();
        }

        Assert.Contains("another host of this member", _alpha.Problems, StringComparison.Ordinal);
        Assert.Equal(_alpha.Contact, (await _beta.Holder.ReadOverviewAsync(default)).Members.Single(one => one.Id == _alpha.Id).Contacts.Single());
    }

    private List<byte[]> KeysFrom(byte[] prefix)
    {
        var keys = new List<byte[]>();
        using var cursor = _world.Machine.State.Store.Entries.OpenCursor();
        for (cursor.Seek(prefix, KeyValueCommand.EndOf(prefix)); cursor.IsValid; cursor.Next())
            keys.Add(cursor.Key.ToArray());
        return keys;
    }

    private void Damage(string folder, string text) =>
        OpenFile.DamageLastByte(_world.PathOf($"{folder}/{Marker.FilesWith(text, _world.PathOf(folder)).Single()}"));

    /// <summary>Counts the requests, and holds them until the test lets them pass.</summary>
    private sealed class Gated : IValueNetwork
    {
        private readonly MemoryNetwork _inner = new();
        private int _requests;

        public TaskCompletionSource Open { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Requests => _requests;

        public string Fingerprint => _inner.Fingerprint;

        public Task<Contact> ListenAsync(ValueServer server, CancellationToken cancellation) => _inner.ListenAsync(server, cancellation);

        public async Task<Stream> FetchAsync(Source holder, FetchRequest request, CancellationToken cancellation)
        {
            Interlocked.Increment(ref _requests);
            await Open.Task;
            return await _inner.FetchAsync(holder, request, cancellation);
        }

        public ValueTask DisposeAsync() => _inner.DisposeAsync();
    }

    /// <summary>Delivers all but the end of a response, and the rest when the test says so.</summary>
    private sealed class Stalling : IValueNetwork
    {
        private readonly MemoryNetwork _inner = new();

        public TaskCompletionSource HasStalled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Continue { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string Fingerprint => _inner.Fingerprint;

        public Task<Contact> ListenAsync(ValueServer server, CancellationToken cancellation) => _inner.ListenAsync(server, cancellation);

        public async Task<Stream> FetchAsync(Source holder, FetchRequest request, CancellationToken cancellation)
        {
            var (bytes, pipe) = (((MemoryStream)await _inner.FetchAsync(holder, request, cancellation)).ToArray(), new Pipe());
            _ = Task.Run(
                async () =>
                {
                    await pipe.Writer.WriteAsync(bytes.AsMemory(..^10));
                    HasStalled.SetResult();
                    await Continue.Task;
                    await pipe.Writer.WriteAsync(bytes.AsMemory(^10..));
                },
                CancellationToken.None);
            return pipe.Reader.AsStream();
        }

        public ValueTask DisposeAsync() => _inner.DisposeAsync();
    }
}

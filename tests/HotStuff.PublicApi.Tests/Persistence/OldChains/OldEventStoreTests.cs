using System.Buffers;
using System.Security.Cryptography;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using static HotStuff.Persistence.Tests.EventStoreTests;

namespace HotStuff.Persistence.Tests;

[Trait("Run", "long")]
public sealed class OldEventStoreTests
{
    // The digest comes from RandomRequests.cs, compiled against the libraries of 0.3.0.
    [Fact]
    public void Before_typed_format_3_all_requests_have_the_results_and_effects_of_the_last_release() =>
        Assert.Equal("460EE7A25F037202255CAF8AB8FFA1C7B8D20D133644157E0B41131520973B34", new RandomRequests(7).Digest());

    /// <summary>Replicas with another digest diverge from those of 0.4.0, so a change needs a new typed format.</summary>
    [Theory]
    [InlineData(null, "0e39661885c55f8039b35adf4e930ffd")]
    [InlineData(64L << 10, "176740d2e0bbefd031d6ef0e33440cbc")]
    public async Task Typed_format_3_keeps_the_results_and_effects_of_all_requests(long? quota, string digest)
    {
        var (requests, output, statuses) = (new RandomRequests(7), new ArrayBufferWriter<byte>(), new HashSet<EventStatus>());
        for (var run = 0; run < 10; run++)
        {
            var store = new EventStore();
            var chain = InFormat3(store, quota);
            // The random requests alone would not reach the quota.
            await chain.ReadAsync(Request(EventOperation.Upload, "ballast").Number(0).Bytes(new byte[58_000]).Memory);
            for (var step = 0; step < 2000; step++)
            {
                var result = (await chain.ReadAsync(requests.Next().Bytes)).Result;
                statuses.Add((EventStatus)result.Span[0]);
                output.Write(result.Span);
            }

            store.Snapshot(output);
        }

        Assert.Equal(quota is not null, statuses.Contains(EventStatus.QuotaExceeded));
        Assert.Equal(digest, DigestOf(output));
    }

    // Random requests include no import, and leave too few events for a deletion in steps.
    [Fact]
    public async Task Typed_format_3_keeps_its_state_after_an_import_and_after_each_step_of_a_long_deletion()
    {
        var (store, states) = (new EventStore(), new ArrayBufferWriter<byte>());
        var chain = InFormat3(store, quota: 1 << 20);

        for (var offset = 0; offset < 700; offset++)
        {
            var imported = new ImportedEvent("a", Sequence: 5 + offset, Ticks: 1000 + offset, ["tag"], new byte[200]);
            await RunAsync(Request(EventOperation.Import, "").Number(offset).Text("").Number(0).Bytes(imported.Write().Span));
        }

        await RunAsync(Request(EventOperation.ImportHighest, "b").Number(9));
        store.Snapshot(states);
        foreach (var isUnfinished in (bool[])[true, false])
        {
            Assert.Equal(isUnfinished, (await RunAsync(Request(EventOperation.Delete, "a").Number(700))).Flag());
            store.Snapshot(states);
        }

        Assert.Equal("18fb65684ea40da1f70680becc95bbaf", DigestOf(states));

        async Task<WireReader> RunAsync(WireWriter command)
        {
            var result = (await chain.ReadAsync(command.Memory)).Result;
            Assert.Equal(EventStatus.Ok, (EventStatus)result.Span[0]);
            return new WireReader(result[1..]);
        }
    }

    [Fact]
    public void Abandoned_uploads_are_removed_but_those_of_snapshots_stay_unchanged()
    {
        var store = new EventStore();
        Upload("kept", 0, 1);
        Upload("abandoned", 0, 1);
        Assert.Equal(EventStatus.Missing, Save(sequence: 1, uploaded: 2));
        Assert.Equal(EventStatus.Ok, Save(sequence: 1, uploaded: 1));
        Assert.Equal(EventStatus.Missing, Save(sequence: 2, uploaded: 2));
        Assert.Equal(EventStatus.Malformed, Upload("kept", 2, 100_000));
        Assert.Equal([7], Download("abandoned"));

        Upload("new", 0, 100_002);
        Upload("new", 1, 100_002);

        Assert.Empty(Download("abandoned"));
        Assert.Equal([7, 8], Download("kept"));

        EventStatus Upload(string name, int position, long height) =>
            Apply(store, Request(EventOperation.Upload, name).Number(position).Bytes([7]).Span, height);
        EventStatus Save(int sequence, int uploaded) =>
            Apply(store, Request(EventOperation.SaveSnapshot, "a").Number(sequence).Number(0).Text("kept").Number(uploaded).Bytes([8]).Span, 2);
        byte[] Download(string name) => Query(store, Request(EventOperation.Download, name).Number(0).Span)[1..];
    }

    private static InMemoryClient InFormat3(EventStore store, long? quota) =>
        new(store, new() { TypedFormat = 3, StorageQuota = quota }, new ManualTime(DateTimeOffset.UnixEpoch.AddYears(57))) { TypedFormat = 3 };

    private static string DigestOf(ArrayBufferWriter<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes.WrittenSpan), 0, 16);

    private static EventStatus Apply(IStateMachine machine, ReadOnlySpan<byte> command, long height)
    {
        var result = new ArrayBufferWriter<byte>();
        machine.Apply(new CommandContext { Height = new Height(height) }, command, result);
        return (EventStatus)result.WrittenSpan[0];
    }
}

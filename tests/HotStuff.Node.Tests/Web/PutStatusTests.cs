using System.Net;

namespace HotStuff.Web.Tests;

/// <summary>The status of a PUT says whether the key had a value when the write was executed.</summary>
[Trait("Run", "long")]
public sealed class PutStatusTests
{
    private const string Uncertain = "X-HotStuff-Uncertain-Status";

    private static readonly byte[] Delete = KeyValueCommand.Delete("a"u8);

    public static TheoryData<string> Interleavings =>
    [
        .. from first in "-pd" from second in "-pd" from third in "-pd" select $"{first}{second}{third}",
    ];

    /// <param name="others">Before each command of the gateway, another client puts (p), deletes (d) or does nothing (-).</param>
    [Theory]
    [MemberData(nameof(Interleavings))]
    [Trait("Run", "long")]
    public async Task The_status_is_right_whatever_other_clients_write_meanwhile(string others)
    {
        await using var chain = new Contended(step => others.ElementAtOrDefault(step) switch
        {
            'p' => KeyValueCommand.Put("a"u8, [(byte)step]),
            'd' => Delete,
            _ => [],
        });
        await using var server = await ServerUnderTest.StartAsync(chain);

        using var put = await server.SendAsync(HttpMethod.Put, "/kv/a", [99]);

        Assert.Equal(chain.HadValue ? HttpStatusCode.NoContent : HttpStatusCode.Created, put.StatusCode);
        Assert.False(put.Headers.Contains(Uncertain));
        Assert.Equal([99], chain.Value);
    }

    [Fact]
    public async Task A_write_beyond_the_storage_quota_gets_507()
    {
        await using var chain = new Client.InMemoryClient(new KeyValueStore(), new() { StorageQuota = 65_536 });
        await chain.SubmitAsync(KeyValueCommand.Put("b"u8, new byte[65_450]));
        await using var server = await ServerUnderTest.StartAsync(chain);

        using var put = await server.SendAsync(HttpMethod.Put, "/kv/a", [99]);

        Assert.Equal(HttpStatusCode.InsufficientStorage, put.StatusCode);
        Assert.Contains("StorageQuotaExceeded", await put.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_that_keeps_changing_is_written_and_the_status_is_marked_as_uncertain()
    {
        await using var chain = new Contended(step => KeyValueCommand.Put("a"u8, [(byte)step]));
        await using var server = await ServerUnderTest.StartAsync(chain);

        using var put = await server.SendAsync(HttpMethod.Put, "/kv/a", [99]);

        Assert.Equal(HttpStatusCode.NoContent, put.StatusCode);
        Assert.True(put.Headers.Contains(Uncertain));
        Assert.Equal([99], chain.Value);
    }

    [Fact]
    public async Task A_writer_that_loses_all_swaps_does_not_get_201_for_a_key_that_another_writer_created()
    {
        // Step 0 is the read, and step 8 the eighth swap.
        await using var chain = new Contended(step => step == 8 ? Delete : KeyValueCommand.Put("a"u8, [(byte)step]));
        await using var server = await ServerUnderTest.StartAsync(chain);

        using var put = await server.SendAsync(HttpMethod.Put, "/kv/a", [99]);

        Assert.True(chain.HadValue);
        Assert.Equal(HttpStatusCode.NoContent, put.StatusCode);
        Assert.Equal([99], chain.Value);
    }

    [Fact]
    public async Task Values_that_do_not_fit_one_command_together_are_written_and_the_status_is_marked_as_uncertain()
    {
        await using var server = await ServerUnderTest.StartAsync(new FakeGateway());
        using var created = await server.SendAsync(HttpMethod.Put, "/kv/a", new byte[1500]);

        using var replaced = await server.SendAsync(HttpMethod.Put, "/kv/a", new byte[1400]);

        Assert.Equal((HttpStatusCode.Created, false), (created.StatusCode, created.Headers.Contains(Uncertain)));
        Assert.Equal((HttpStatusCode.NoContent, true), (replaced.StatusCode, replaced.Headers.Contains(Uncertain)));
        Assert.Equal(1400, (await server.Client.GetByteArrayAsync("/kv/a")).Length);
    }

    /// <summary>Executes another client's command before each of the gateway's commands.</summary>
    private sealed class Contended(Func<int, byte[]> other) : FakeGateway
    {
        private int _step;

        /// <summary>Whether the key had a value just before the gateway's last command.</summary>
        public bool HadValue { get; private set; }

        public byte[]? Value => KeyValueResult.TryRead(Apply(KeyValueCommand.Get("a"u8))) is { Status: KeyValueStatus.Value } found
            ? found.Value.ToArray()
            : null;

        public override ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default)
        {
            Apply(other(_step++));
            HadValue = Value is not null;
            return base.SubmitAsync(command, cancellationToken);
        }
    }
}

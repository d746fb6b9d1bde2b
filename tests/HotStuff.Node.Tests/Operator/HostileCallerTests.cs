using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using CsCheck;

namespace HotStuff.Operator.Tests;

/// <summary>Hostile input closes its own connection and affects nothing else.</summary>
[Trait("Run", "long")]
public sealed class HostileCallerTests : IAsyncLifetime
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    private const string Hello = """{"kind":"hello","version":1,"token":"word"}""";

    private TestHost _host = null!;

    public async Task InitializeAsync() => _host = await TestHost.StartAsync(options => options with { MaxConnections = 4, Token = "word" });

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Theory]
    [InlineData(-1)]
    [InlineData(0)]
    [InlineData(16 * 1024 + 1)]
    [InlineData(int.MaxValue)]
    public async Task A_length_that_is_not_allowed_ends_the_connection(int length) => await EndsAsync(Length(length));

    [Theory]
    [InlineData("GET / HTTP/1.1\r\nHost: x\r\n\r\n")]
    [InlineData("\u0016\u0003\u0001\u0002\u0000\u0001")]
    public async Task Another_protocol_ends_the_connection(string text) => await EndsAsync(Encoding.Latin1.GetBytes(text));

    [Theory]
    [InlineData("{}")]
    [InlineData("null")]
    [InlineData("[]")]
    [InlineData("{\"kind\":\"hello\"}")]
    [InlineData("{\"kind\":\"hello\",\"version\":\"one\",\"token\":null}")]
    [InlineData("{\"kind\":\"bye\"}")]
    [InlineData("{\"kind\":7}")]
    [InlineData("{\"kind\":\"hello\",\"version\":1,\"token\":\"\\ud800\"}")]
    [InlineData("{\"kind\":\"hello\",\"version\":1,\"token\":[[[[[[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]]]]]}")]
    [InlineData("not json")]
    public async Task An_invalid_message_ends_the_connection(string json) => await EndsAsync(Frame(json));

    [Fact]
    public async Task Nothing_is_served_before_the_first_message()
    {
        await EndsAsync(Frame("""{"kind":"run","words":["hotstuff","pause"]}"""));

        Assert.Empty(_host.Node.Done);
    }

    [Theory]
    [InlineData("{\"kind\":\"run\"}")]
    [InlineData("{\"kind\":\"run\",\"words\":null}")]
    [InlineData(Hello)]
    [InlineData("[1,2,3]")]
    public async Task A_non_command_ends_the_connection_after_the_welcome(string json) => Assert.Contains("welcome", await EndsAsync([.. Frame(Hello), .. Frame(json)]), StringComparison.Ordinal);

    [Theory]
    [InlineData("{\"kind\":\"run\",\"words\":[null]}")]
    [InlineData("{\"kind\":\"run\",\"words\":[]}")]
    [InlineData("{\"kind\":\"run\",\"words\":[\"\"]}")]
    public async Task A_malformed_command_is_rejected(string json) => Assert.Contains("refusal", await EndsAsync([.. Frame(Hello), .. Frame(json), .. Length(0)]), StringComparison.Ordinal);

    [Fact]
    public async Task A_caller_with_another_version_is_told_the_allowed_version() => Assert.Contains(
        "speaks version 2 of operator commands; allowed: 1", await EndsAsync(Frame("""{"kind":"hello","version":2,"token":"word"}""")), StringComparison.Ordinal);

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(20)]
    public async Task A_caller_that_stalls_inside_a_message_is_disconnected(int bytes)
    {
        await using var stream = await _host.ConnectRawAsync();
        await stream.WriteAsync(Frame(Hello).AsMemory(0, bytes));
        await Eventually.Holds(() => _host.Connections == 1);
        var answer = stream.ReadAsync(new byte[1]).AsTask();

        await Eventually.Holds(() =>
        {
            _host.Time.Advance(TimeSpan.FromSeconds(1));
            return answer.IsCompleted;
        });

        Assert.Equal(0, await answer);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_caller_that_does_not_read_its_stream_is_disconnected()
    {
        await using var stream = await _host.ConnectRawAsync();
        await stream.WriteAsync((byte[])[.. Frame(Hello), .. Frame("""{"kind":"run","words":["log","tail"]}""")]);
        _host.Log.Note("first");
        var seen = "";
        var buffer = new byte[1024];
        while (!seen.Contains("first", StringComparison.Ordinal) && await stream.ReadAsync(buffer).AsTask().WaitAsync(Bound) is > 0 and var read)
            seen += Encoding.UTF8.GetString(buffer, 0, read);
        await Eventually.Holds(() =>
        {
            _host.Log.Note(new string('x', 100_000));
            _host.Time.Advance(TimeSpan.FromSeconds(1));
            return _host.Connections == 0;
        });
    }

    [Fact]
    public async Task More_connections_than_allowed_are_turned_away_while_all_have_commands_in_flight()
    {
        var watching = new List<NetworkStream>();
        for (var i = 0; i < 4; i++)
        {
            watching.Add(await _host.ConnectRawAsync());
            await watching[^1].WriteAsync((byte[])[.. Frame(Hello), .. Frame("""{"kind":"run","words":["log","tail"]}""")]);
            await ReadUntilAsync(watching[^1], "line");
        }

        await Assert.ThrowsAsync<CommandConnectionException>(() => _host.ConnectAsync("word"));

        foreach (var stream in watching)
            await stream.DisposeAsync();
        await _host.EndOfConnectionsAsync();
        await StillServesAsync();
    }

    [Fact]
    public async Task Idle_connections_make_room_for_an_operator()
    {
        var idle = new List<NetworkStream>();
        for (var i = 0; i < 4; i++)
        {
            idle.Add(await _host.ConnectRawAsync());
            await idle[^1].WriteAsync(Frame(Hello));
            await ReadUntilAsync(idle[^1], "welcome");
            _host.Time.Advance(TimeSpan.FromSeconds(1));
        }

        await StillServesAsync();

        Assert.Empty(await ReadToEndAsync(idle[0]));
        foreach (var stream in idle)
            await stream.DisposeAsync();
    }

    [Fact]
    public async Task Arbitrary_bytes_do_not_crash_the_host()
    {
        await Gen.Byte.Array[0, 200].Select(Gen.Bool, Gen.Bool).SampleAsync(
            async (bytes, welcomed, framed) =>
            {
                await using var stream = await _host.ConnectRawAsync();
                await stream.WriteAsync((byte[])[.. welcomed ? Frame(Hello) : [], .. framed ? Length(bytes.Length) : [], .. bytes]);
                stream.Socket.Shutdown(SocketShutdown.Send);
                await ReadToEndAsync(stream);
            },
            iter: 100,
            threads: 1);

        await StillServesAsync();
        _host.Log.Lines.Complete();
        Assert.Empty(await _host.Log.TailAsync(10).ToArrayAsync());
    }

    private static byte[] Length(int length)
    {
        var bytes = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(bytes, length);
        return bytes;
    }

    private static byte[] Frame(string json) => [.. Length(Encoding.UTF8.GetByteCount(json)), .. Encoding.UTF8.GetBytes(json)];

    private async Task ReadUntilAsync(NetworkStream stream, string text)
    {
        var (seen, buffer) = ("", new byte[1024]);
        while (!seen.Contains(text, StringComparison.Ordinal))
        {
            _host.Log.Note("a line");
            var read = await stream.ReadAsync(buffer).AsTask().WaitAsync(Bound);
            Assert.NotEqual(0, read);
            seen += Encoding.UTF8.GetString(buffer, 0, read);
        }
    }

    private static async Task<string> ReadToEndAsync(NetworkStream stream)
    {
        var answer = new MemoryStream();
        try
        {
            await stream.CopyToAsync(answer).WaitAsync(Bound);
        }
        catch (IOException)
        {
            // The host closed the connection with unread data.
        }

        return Encoding.UTF8.GetString(answer.ToArray());
    }

    /// <summary>
    /// Sends bytes, waits for the connection to close, and checks that the host still works. Returns the host's response.
    /// </summary>
    private async Task<string> EndsAsync(byte[] bytes)
    {
        await using var stream = await _host.ConnectRawAsync();
        await stream.WriteAsync(bytes);
        var answer = await ReadToEndAsync(stream);
        await StillServesAsync();
        return answer;
    }

    private async Task StillServesAsync()
    {
        await using var client = await _host.ConnectAsync("word");
        Assert.Equal("info", ResultText.Lines((await client.RunAsync(["log", "level"], _ => { }))!).First());
    }
}

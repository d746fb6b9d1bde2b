using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using HotStuff.Cluster;
using HotStuff.Crypto;

namespace HotStuff.Operator.Tests;

/// <summary>The token of a node whose settings name none, and how a caller on its machine finds it.</summary>
[Trait("Run", "long")]
public sealed class GeneratedTokenTests : IDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("a-guess")]
    public async Task A_local_caller_that_does_not_read_the_token_is_rejected(string? guess)
    {
        await using var host = await TestHost.StartAsync();
        await using var stream = await host.ConnectRawAsync();
        var frames = new FrameChannel(stream, FrameChannel.MaxNodeFrame);

        Assert.IsType<NodeMessage.Refusal>(await HelloAsync(frames, token: null));
        Assert.IsType<NodeMessage.Refusal>(await HelloAsync(frames, guess));

        Assert.Null(await ReadAsync<NodeMessage>(frames));
    }

    [Fact]
    public async Task A_caller_finds_the_token_or_brings_a_copy_but_a_wrong_one_is_not_replaced()
    {
        await using var host = await TestHost.StartAsync();
        await using var stream = await host.ConnectRawAsync();
        var challenge = await ChallengeAsync(new FrameChannel(stream, FrameChannel.MaxNodeFrame));

        await using var found = await host.ConnectAsync();
        await using var copied = await host.ConnectAsync(TokenFile.Load(challenge.File));

        Assert.Equal(("r1", "r1"), (found.Name, copied.Name));
        await Assert.ThrowsAsync<CommandConnectionException>(() => host.ConnectAsync("another"));
    }

    [Fact]
    public async Task A_server_on_another_port_gets_neither_the_token_nor_a_proof_that_the_node_accepts()
    {
        await using var host = await TestHost.StartAsync();
        await using var stream = await host.ConnectRawAsync();
        var node = new FrameChannel(stream, FrameChannel.MaxNodeFrame);
        var challenge = await ChallengeAsync(node);

        var (proof, _) = await ChallengeCallerAsync(challenge);

        Assert.NotNull(proof);
        Assert.DoesNotContain(TokenFile.Load(challenge.File), proof, StringComparison.Ordinal);
        Assert.IsType<NodeMessage.Refusal>(await HelloAsync(node, proof));
    }

    [Fact]
    public async Task A_proof_is_valid_only_on_its_own_connection()
    {
        await using var host = await TestHost.StartAsync();
        await using var first = await host.ConnectRawAsync();
        await using var second = await host.ConnectRawAsync();
        var (own, other) = (new FrameChannel(first, FrameChannel.MaxNodeFrame), new FrameChannel(second, FrameChannel.MaxNodeFrame));
        var proof = (await ChallengeAsync(own)).Answer(new IPEndPoint(IPAddress.Loopback, host.Port));
        await ChallengeAsync(other);

        Assert.IsType<NodeMessage.Refusal>(await HelloAsync(other, proof));
        Assert.IsType<NodeMessage.Welcome>(await HelloAsync(own, proof));
    }

    [Fact]
    public async Task A_caller_proves_nothing_about_another_secret()
    {
        TokenFile.Generate(_directory.File("signer.token"));

        Assert.Null((await ChallengeCallerAsync(new TokenChallenge(_directory.File("signer.token"), "nonce"))).Proof);
    }

    [Fact]
    public async Task A_caller_that_cannot_read_the_token_is_told_what_to_do()
    {
        var (_, problem) = await ChallengeCallerAsync(new TokenChallenge(_directory.File("commands.token"), "nonce"));

        Assert.Contains("run pbm as the node's user, or pass a copy as --token-file", problem, StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Unix)]
    [UnsupportedOSPlatform("windows")]
    public void The_token_is_private_and_kept_until_others_can_read_it()
    {
        using var first = NodeToken.Open(_directory.Path, "commands");
        using var restarted = NodeToken.Open(_directory.Path, "commands");
        File.SetUnixFileMode(first.File, File.GetUnixFileMode(first.File) | UnixFileMode.OtherRead);
        using var exposed = NodeToken.Open(_directory.Path, "commands");

        Assert.Equal(first.Value, restarted.Value);
        Assert.NotEqual(first.Value, exposed.Value);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(exposed.File));
    }

    [Fact]
    public void A_process_that_stores_nothing_leaves_no_token_behind()
    {
        var token = NodeToken.Open(dataDirectory: null, "commands");
        Assert.Equal(token.Value, TokenFile.Load(token.File));

        token.Dispose();

        Assert.False(Path.Exists(Path.GetDirectoryName(token.File)));
    }

    [Fact]
    public void A_token_that_cannot_be_written_is_an_error_that_names_the_setting()
    {
        var problem = Assert.Throws<ConfigurationProblemException>(() => NodeToken.Open(_directory.File("missing"), "http"));

        Assert.EndsWith("name your own token in hotstuff.http.token-file", problem.Message, StringComparison.Ordinal);
    }

    /// <summary>Plays a server that sends this challenge to a real caller, and then disconnects.</summary>
    private static async Task<(string? Proof, string Problem)> ChallengeCallerAsync(TokenChallenge challenge)
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var calling = CommandClient.ConnectAsync(new CommandEndpoint("127.0.0.1", ((IPEndPoint)server.LocalEndpoint).Port));
        CallerMessage? answer;
        await using (var stream = new NetworkStream(await server.AcceptSocketAsync(), ownsSocket: true))
        {
            var frames = new FrameChannel(stream, FrameChannel.MaxCallerFrame);
            await ReadAsync<CallerMessage>(frames);
            await frames.WriteAsync<NodeMessage>(new NodeMessage.Refusal("", IsUsage: true, challenge), FrameChannel.MaxNodeFrame, default);
            answer = await ReadAsync<CallerMessage>(frames);
        }

        return ((answer as CallerMessage.Hello)?.Token, (await Assert.ThrowsAsync<CommandConnectionException>(() => calling)).Message);
    }

    private static async Task<TokenChallenge> ChallengeAsync(FrameChannel frames) =>
        Assert.IsType<NodeMessage.Refusal>(await HelloAsync(frames, token: null)).Challenge!;

    private static async Task<NodeMessage?> HelloAsync(FrameChannel frames, string? token)
    {
        var hello = new CallerMessage.Hello(CallerMessage.CurrentVersion, token);
        await frames.WriteAsync<CallerMessage>(hello, FrameChannel.MaxCallerFrame, default);
        return await ReadAsync<NodeMessage>(frames);
    }

    private static Task<T?> ReadAsync<T>(FrameChannel frames)
        where T : class => frames.ReadAsync<T>(Bound, Bound, TimeProvider.System, default);
}

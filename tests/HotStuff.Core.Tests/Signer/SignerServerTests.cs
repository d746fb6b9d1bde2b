using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using HotStuff.Consensus;

namespace HotStuff.Signer.Tests;

/// <summary>A signer and its node, with a real connection between them.</summary>
[Trait("Run", "long")]
public sealed class SignerServerTests : IDisposable
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    private readonly TestDirectory _directory = new();
    private readonly TestChain _chain = TestChain.Of(4);
    private readonly ConcurrentQueue<string> _log = new();
    private SignerServer? _server;
    private RemoteSigner? _signer;

    public SignerServerTests() => ReplicaKeyFile.Save(KeyFile, _chain.Keys[2]);

    private string KeyFile => _directory.File("replica-2.key");

    private SignerAddress Local => new SignerAddress.Local(_directory.File("signer.sock"));

    public void Dispose()
    {
        _signer?.Dispose();
        _server?.Dispose();
        _directory.Dispose();
    }

    [PlatformFact(Needs.UnixSockets)]
    public async Task The_signer_signs_like_the_key_file_for_many_concurrent_threads()
    {
        await ConnectAsync();

        Parallel.For(0, 500, i =>
        {
            var reply = SignedBytes.Reply(_chain.Id, new ReplicaId(2), new ClientId((UInt128)i), Digest.Of([1]));
            Assert.Equal(_chain.Signers[2].Sign(reply), _signer!.Sign(reply));
            var complaint = SignedBytes.Complaint(_chain.Id, TestChain.Giving(i));
            Assert.Equal(_chain.Signers[2].SignShare(complaint), _signer.SignShare(complaint));
        });

        Assert.Equal(new ReplicaId(2), _signer!.Replica);
        Assert.True(_signer.HasKeysOf(_chain.Genesis.Validators[2]));
        Assert.Null(_signer.Link.Problem);
    }

    [PlatformFact(Needs.UnixSockets)]
    public async Task A_vote_that_contradicts_an_earlier_one_is_refused_also_by_the_next_process()
    {
        await ConnectAsync();
        var vote = SignedBytes.Vote(_chain.Id, TestChain.Statement(view: 5, block: 1));
        var other = SignedBytes.Vote(_chain.Id, TestChain.Statement(view: 5, block: 2));
        var signature = _signer!.SignShare(vote);
        Assert.Equal(Signature.None, _signer.SignShare(other));

        _server!.Dispose();
        _server = Serve(Local);

        Assert.Equal(signature, _signer.SignShare(vote));
        Assert.Equal(Signature.None, _signer.SignShare(other));
        Assert.Contains("refused: vote: the replica has voted in this view or a later one (1 so far)", _log);
    }

    [PlatformFact(Needs.UnixSockets)]
    public async Task Unknown_statements_and_those_reserved_for_operators_are_rejected()
    {
        await ConnectAsync();
        var refusals = new List<SigningRefusal>();
        _signer!.Link.Refused = refusals.Add;
        var vote = SignedBytes.Vote(_chain.Id, TestChain.Statement(view: 1));

        Assert.Equal(Signature.None, _signer.Sign([1, 2, 3]));
        Assert.Equal(Signature.None, _signer.Sign(new byte[5000]));
        Assert.Equal(Signature.None, _signer.Sign(vote));
        Assert.Equal(Signature.None, _signer.SignShare([.. vote, 0]));
        Assert.Equal(Signature.None, _signer.SignShare(SignedBytes.Vote(default, TestChain.Statement(view: 1))));
        Assert.Equal(Signature.None, _signer.Sign(SignedBytes.Approval(_chain.Id, new Epoch(1), default)));

        Assert.Equal(
            [
                .. Enumerable.Repeat(SigningRefusal.UnknownStatement, 4),
                SigningRefusal.OtherChain,
                SigningRefusal.LeftToOperators,
            ],
            refusals);
        Assert.NotEqual(Signature.None, _signer.SignShare(vote));
    }

    [PlatformFact(Needs.UnixSockets)]
    [Trait("Run", "long")]
    public async Task A_node_waits_for_an_absent_signer_and_gets_its_signature_when_it_returns()
    {
        await ConnectAsync();
        var away = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _signer!.Link.Changed = problem => away.TrySetResult(problem);
        _server!.Dispose();
        Assert.StartsWith($"the signer at {Local} is unavailable", await away.Task.WaitAsync(Bound), StringComparison.Ordinal);
        var vote = SignedBytes.Vote(_chain.Id, TestChain.Statement(view: 1));

        var waiting = Task.Run(() => _signer.SignShare(vote));
        Assert.NotNull(_signer.Link.Problem);
        _server = Serve(Local);

        Assert.Equal(_chain.Signers[2].SignShare(vote), await waiting.WaitAsync(Bound));
        Assert.Null(_signer.Link.Problem);
    }

    [PlatformFact(Needs.UnixSockets)]
    public async Task A_stopping_node_does_not_wait_for_its_signer()
    {
        await ConnectAsync();
        _server!.Dispose();
        var waiting = Task.Run(() => _signer!.SignShare(SignedBytes.Vote(_chain.Id, TestChain.Statement(view: 1))));

        _signer!.Link.StopWaiting();

        Assert.Equal(Signature.None, await waiting.WaitAsync(Bound));
    }

    [PlatformFact(Needs.UnixSockets)]
    public async Task The_keys_of_the_next_epoch_are_found_beside_the_key_file()
    {
        await ConnectAsync();
        var epoch = EpochConfiguration.Of(_chain.Genesis);
        var renewed = ReplicaKeys.Create(epoch, new ReplicaId(2));
        var validator = renewed.Describe(_chain.Genesis.Validators[2].Address);
        Assert.False(_signer!.HasKeysOf(validator));
        Assert.Null(_signer.Find(epoch, validator, last: null));

        ReplicaKeyFile.Save(RenewedKeyFile.NameOf(KeyFile), renewed);
        var found = _signer.Find(epoch, validator, last: null)!;

        using var expected = renewed.CreateSigner();
        var complaint = SignedBytes.Complaint(_chain.Id, TestChain.Giving(1));
        Assert.True(found.HasKeysOf(validator));
        Assert.Equal(expected.SignShare(complaint), found.SignShare(complaint));
        Assert.Equal(_chain.Signers[2].SignShare(complaint), _signer.SignShare(complaint));

        // Now the node reports that the epoch has begun, and names the last epoch of the old keys.
        Assert.NotNull(_signer.Find(epoch, validator, last: Epoch.Genesis));
        Assert.Contains($"{KeyFile} has the new keys now, and {KeyFile}.epoch-0 the old ones", _log);
        _server!.Dispose();
        _server = Serve(Local);
        Assert.Equal(expected.SignShare(complaint), found.SignShare(complaint));
        Assert.Equal(_chain.Signers[2].SignShare(complaint), _signer.SignShare(complaint));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task New_keys_count_only_while_their_file_exists_and_greet_a_restarted_node_once_adopted()
    {
        // Over TCP the signer's certificate must use the new keys, too.
        var access = new SignerAccess(FreePort(), _chain.Id, Token: "") { Files = [KeyFile] };
        _server = Serve(access.Address);
        _signer = await OpenAsync(access);
        var epoch = EpochConfiguration.Of(_chain.Genesis);
        var renewed = ReplicaKeys.Create(epoch, new ReplicaId(2));
        var validator = renewed.Describe(_chain.Genesis.Validators[2].Address);
        ReplicaKeyFile.Save(RenewedKeyFile.NameOf(KeyFile), renewed);
        Assert.NotNull(_signer.Find(epoch, validator, last: null));
        File.Delete(RenewedKeyFile.NameOf(KeyFile));
        Assert.Null(_signer.Find(epoch, validator, last: null));

        ReplicaKeyFile.Save(RenewedKeyFile.NameOf(KeyFile), renewed);
        Assert.NotNull(_signer.Find(epoch, validator, last: Epoch.Genesis));
        _signer.Dispose();

        _signer = await OpenAsync(access);

        Assert.True(_signer.HasKeysOf(validator));
    }

    [PlatformFact(Needs.UnixSockets)]
    public async Task One_node_is_served_at_a_time()
    {
        await ConnectAsync();

        var refused = await Assert.ThrowsAsync<SignerUnavailableException>(() => AccessTo(Local).ConnectAsync(default));
        Assert.Equal($"the signer at {Local} is unavailable: it serves another node", refused.Message);

        _signer!.Dispose();
        _signer = await OpenAsync(AccessTo(Local));
        Assert.NotEqual(Signature.None, _signer.SignShare(SignedBytes.Complaint(_chain.Id, TestChain.Giving(1))));
    }

    [PlatformFact(Needs.UnixSockets)]
    [Trait("Run", "long")]
    public async Task A_caller_that_sends_garbage_loses_only_its_own_connection()
    {
        _server = Serve(Local);
        byte[][] garbage = [[0, 0], [255, 255, 1], [0, 6, 99, 0, 0, 0, 1, 5], [0, 5, 3, 0, 0, 0, 1], [0, 5, 1, 0, 0, 0, 0]];
        foreach (var bytes in garbage)
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            socket.ReceiveTimeout = (int)Bound.TotalMilliseconds;
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(((SignerAddress.Local)Local).Path));
            socket.Send(bytes);
            // Read the greeting, and then the end of the stream.
            while (Received(socket) > 0)
            {
            }
        }

        _signer = await OpenAsync(AccessTo(Local));
        Assert.NotEqual(Signature.None, _signer.SignShare(SignedBytes.Complaint(_chain.Id, TestChain.Giving(1))));

        static int Received(Socket socket)
        {
            try
            {
                return socket.Receive(new byte[4096]);
            }
            catch (SocketException problem) when (problem.SocketErrorCode == SocketError.ConnectionReset)
            {
                return 0;
            }
        }
    }

    [PlatformFact(Needs.UnixSockets)]
    public async Task A_node_reconnects_to_the_real_signer_after_an_invalid_response()
    {
        var path = ((SignerAddress.Local)Local).Path;
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(path));
        listener.Listen();
        var opening = OpenAsync(AccessTo(Local));
        await using var impostor = new NetworkStream(await listener.AcceptAsync().WaitAsync(Bound), ownsSocket: true);
        var writer = new SignerFrameWriter(impostor);
        writer.Add(SignerFrameKind.Greeting, 0, new SignerGreeting(_chain.Id, new ReplicaId(2), ReplicaPublicKeys.Of(_chain.Signers[2])).Encode());
        writer.Flush();
        _signer = await opening;
        var complaint = SignedBytes.Complaint(_chain.Id, TestChain.Giving(1));
        var waiting = Task.Run(() => _signer.SignShare(complaint));

        await impostor.ReadExactlyAsync(new byte[SignerFrame.HeaderSize]);
        await impostor.WriteAsync((byte[])[0, 5, 99, 0, 0, 0, 1]);
        listener.Dispose();
        File.Delete(path);
        _server = Serve(Local);

        Assert.Equal(_chain.Signers[2].SignShare(complaint), await waiting.WaitAsync(Bound));
    }

    [PlatformTheory(Needs.Unix)]
    [UnsupportedOSPlatform("windows")]
    [InlineData("2750", "660")]
    [InlineData("750", "600")]
    [InlineData("2775", "600")]
    public void A_local_socket_is_open_to_a_group_only_in_a_folder_that_was_made_for_that(string folder, string socket)
    {
        var path = ((SignerAddress.Local)Local).Path;
        File.SetUnixFileMode(Path.GetDirectoryName(path)!, (UnixFileMode)Convert.ToInt32(folder, 8));

        _server = Serve(Local);

        Assert.Equal(socket, Convert.ToString((int)File.GetUnixFileMode(path), 8));
    }

    [PlatformFact(Needs.Unix)]
    [UnsupportedOSPlatform("windows")]
    public void Only_its_owner_may_use_a_local_socket_and_a_stale_socket_file_is_replaced()
    {
        var path = ((SignerAddress.Local)Local).Path;
        using (var killed = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified))
            killed.Bind(new UnixDomainSocketEndPoint(path));

        _server = Serve(Local);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
        _server.Dispose();
        Assert.False(File.Exists(path));

        File.WriteAllText(path, "a file of somebody else");
        var refused = Assert.Throws<ConfigurationProblemException>(() => Serve(Local));
        Assert.Contains("cannot be listened on", refused.Message, StringComparison.Ordinal);
        Assert.True(File.Exists(path));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task From_another_machine_a_node_needs_the_token()
    {
        var (address, token) = (FreePort(), WriteToken("signer.token"));
        _server = Serve(address, token);

        var mistaken = AccessTo(address, "another token, as long");
        var refused = await Assert.ThrowsAsync<SignerUnavailableException>(() => mistaken.ConnectAsync(default));
        Assert.Equal($"the signer at {address} has a different token than this node", refused.Message);

        _signer = await OpenAsync(AccessTo(address, await File.ReadAllTextAsync(token)));
        var complaint = SignedBytes.Complaint(_chain.Id, TestChain.Giving(1));
        Assert.Equal(_chain.Signers[2].SignShare(complaint), _signer.SignShare(complaint));
        await Eventually.Holds(() => _log.Contains($"turned a caller away that does not have the token in {token} (1 so far)", StringComparer.Ordinal));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_node_that_waits_for_its_signer_says_when_a_signer_of_another_chain_appears()
    {
        var (address, token) = (FreePort(), WriteToken("signer.token"));
        var access = AccessTo(address, await File.ReadAllTextAsync(token)) with { Chain = new ChainId(Digest.Of("another chain"u8)) };
        var lines = new ConcurrentQueue<string>();
        using var stop = new CancellationTokenSource();
        var opening = RemoteSigner.OpenAsync(access, lines.Enqueue, stop.Token);
        await Eventually.Holds(() => lines.Any(line => line.Contains("nothing listens there; start it", StringComparison.Ordinal)));

        _server = Serve(address, token);

        var cause = $"it has a certificate of another chain ({_chain.Id}); check the address, and compare the genesis files of both";
        await Eventually.Holds(() => lines.Any(line => line.EndsWith(cause, StringComparison.Ordinal)));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => opening);
    }

    [PlatformFact(Needs.Unix)]
    [UnsupportedOSPlatform("windows")]
    public void Only_its_owner_may_read_the_token_of_a_local_port()
    {
        var address = FreePort();
        _server = Serve(address);

        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_directory.File($"signer-{address.Port}.token")));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task On_a_local_port_the_signer_requires_the_token_next_to_its_key()
    {
        var address = FreePort();
        _server = Serve(address);
        var token = _directory.File($"signer-{address.Port}.token");

        var refused = await Assert.ThrowsAsync<SignerUnavailableException>(() => AccessTo(address).ConnectAsync(default));
        Assert.Equal($"the signer at {address} requires a token, but this node has none (hotstuff.signer.token-file)", refused.Message);
        await Eventually.Holds(() => _log.Contains($"turned a caller away that does not have the token in {token} (1 so far)", StringComparer.Ordinal));

        string[] files = [Path.Combine("elsewhere", "genesis.json"), _directory.File("replica.key")];
        _signer = await OpenAsync(AccessTo(address) with { Files = files });
        var complaint = SignedBytes.Complaint(_chain.Id, TestChain.Giving(1));
        Assert.Equal(_chain.Signers[2].SignShare(complaint), _signer.SignShare(complaint));

        // The next process has the same token.
        _server.Dispose();
        _server = Serve(address);
        Assert.Equal(_chain.Signers[2].SignShare(complaint), _signer.SignShare(complaint));
    }

    [Fact]
    public void A_signer_that_cannot_write_its_token_does_not_start()
    {
        var address = FreePort();
        Directory.CreateDirectory(_directory.File($"signer-{address.Port}.token"));

        var problem = Assert.Throws<ConfigurationProblemException>(() => Serve(address));

        Assert.Contains("requires a token: pass --token-file", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_that_a_node_may_not_use_is_named_while_it_waits()
    {
        var address = FreePort();
        _server = Serve(address);
        var token = _directory.File($"signer-{address.Port}.token");
        await File.WriteAllTextAsync(token, "short");

        var refused = await Assert.ThrowsAsync<SignerUnavailableException>(
            () => (AccessTo(address) with { Files = [_directory.File("genesis.json")] }).ConnectAsync(default));

        Assert.StartsWith(token, refused.Message, StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task Silent_callers_do_not_lock_out_a_node()
    {
        var (address, token) = (FreePort(), WriteToken("signer.token"));
        _server = Serve(address, token);
        var silent = new List<Socket>();
        try
        {
            for (var i = 0; i < 300; i++)
            {
                silent.Add(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
                await silent[^1].ConnectAsync(IPAddress.Loopback, address.Port);
            }

            (await AccessTo(address, await File.ReadAllTextAsync(token)).ConnectAsync(default)).Stream.Dispose();
        }
        finally
        {
            silent.ForEach(socket => socket.Dispose());
        }
    }

    [Theory]
    [InlineData("0.0.0.0")]
    [InlineData("10.0.0.7")]
    [InlineData("signer.example")]
    public void An_address_that_other_machines_reach_needs_a_token(string host)
    {
        var problem = Assert.Throws<ConfigurationProblemException>(() => Serve(new SignerAddress.Remote(host, 7053)));

        Assert.StartsWith(
            $"{host}:7053 is reachable from other machines, so it requires a token",
            problem.Message, StringComparison.Ordinal);
    }

    [PlatformFact(Needs.UnixSockets)]
    public async Task A_damaged_file_with_the_next_keys_is_logged_and_the_current_keys_keep_signing()
    {
        await ConnectAsync();
        var epoch = EpochConfiguration.Of(_chain.Genesis);
        ConfigurationFile.CreateSecret(RenewedKeyFile.NameOf(KeyFile), "{ half a key"u8.ToArray());
        var renewed = ReplicaKeys.Create(epoch, new ReplicaId(2)).Describe(_chain.Genesis.Validators[2].Address);

        Assert.Null(_signer!.Find(epoch, renewed, last: null));

        var complaint = SignedBytes.Complaint(_chain.Id, TestChain.Giving(1));
        Assert.Equal(_chain.Signers[2].SignShare(complaint), _signer.SignShare(complaint));
        Assert.Contains(_log, line => line.StartsWith(RenewedKeyFile.NameOf(KeyFile), StringComparison.Ordinal));
    }

    private static SignerAddress.Remote FreePort() => new("127.0.0.1", FreePorts.BasePort(1));

    private static Task<RemoteSigner> OpenAsync(SignerAccess access) => RemoteSigner.OpenAsync(access, _ => { }, default).WaitAsync(Bound);

    private SignerAccess AccessTo(SignerAddress address, string token = "") => new(address, _chain.Id, token);

    private string WriteToken(string name)
    {
        ConfigurationFile.CreateSecret(_directory.File(name), "sixteen-and-more-letters"u8.ToArray());
        return _directory.File(name);
    }

    private async Task ConnectAsync()
    {
        _server = Serve(Local);
        _signer = await OpenAsync(AccessTo(Local));
    }

    private SignerServer Serve(SignerAddress address, string? tokenFile = null) => SignerServer.Start(
        new SignerOptions(_chain.Genesis, KeyFile, _directory.File("record"), address, tokenFile),
        _log.Enqueue);
}

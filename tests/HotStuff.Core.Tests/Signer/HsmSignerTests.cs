using System.Collections.Concurrent;
using System.Security.Cryptography;
using HotStuff.Consensus;

namespace HotStuff.Signer.Tests;

/// <summary>A signer whose token fails in ways that SoftHSM cannot.</summary>
[Trait("Run", "long")]
public sealed class HsmSignerTests : IDisposable
{
    private readonly TestDirectory _directory = new();
    private readonly TestChain _chain = TestChain.Of(4);
    private readonly ConcurrentQueue<string> _log = new();
    private readonly FakeHsm _hsm = new();
    private readonly ReplicaKeys _keys;

    public HsmSignerTests()
    {
        _keys = ReplicaKeys.Generate(_chain.Id, new Ed25519Suite(), new ReplicaId(2), new HsmToken(_hsm, "fake"));
        ReplicaKeyFile.Save(KeyFile, _keys);
    }

    private string KeyFile => _directory.File("replica-2.key");

    private SignerAddress Local => new SignerAddress.Local(_directory.File("signer.sock"));

    private byte[] Vote => SignedBytes.Vote(_chain.Id, TestChain.Statement(view: 5));

    private byte[] Reply => SignedBytes.Reply(_chain.Id, _keys.Replica, default, default);

    public void Dispose() => _directory.Dispose();

    [PlatformFact(Needs.UnixSockets)]
    public async Task An_invalid_signature_is_never_released_and_the_vote_is_signed_after_a_reconnect()
    {
        using var server = Serve(Local);
        using var node = await OpenAsync(Local);
        using var direct = _keys.CreateSigner();
        var (expected, calls) = (direct.SignShare(Vote), 0);
        _hsm.Signed = (statement, signature) =>
        {
            if (statement.SequenceEqual(Vote) && Interlocked.Increment(ref calls) == 1)
                signature[0] ^= 1;
        };

        Assert.Equal(expected, await OnThread(() => node.SignShare(Vote)));
        Assert.Contains(_log, line => line.Contains("its signature is invalid", StringComparison.Ordinal));
    }

    [PlatformFact(Needs.UnixSockets)]
    [Trait("Run", "long")]
    public async Task An_idle_node_notices_that_the_token_is_lost_and_that_it_returns()
    {
        using var server = Serve(Local);
        using var node = await OpenAsync(Local);

        _hsm.Signed = FakeHsm.Lost;
        await Eventually.Holds(() => node.Link.Problem?.Contains("PKCS#11 token", StringComparison.Ordinal) == true);
        var waiting = OnThread(() => node.Sign(Reply));
        _hsm.Signed = null;

        Assert.NotEqual(Signature.None, await waiting);
        await Eventually.Holds(() => node.Link.Problem is null);
        Assert.Contains(_log, line => line == "PKCS#11 token 'fake': lost");
    }

    [PlatformFact(Needs.Ecdsa)]
    [Trait("Run", "long")]
    public async Task A_signer_that_starts_without_its_token_tells_the_node_so_over_TLS()
    {
        var address = SignerAddress.TryParse($"127.0.0.1:{FreePorts.BasePort()}", out _)!;
        _hsm.Signed = FakeHsm.Lost;
        using var server = Serve(address);

        var problem = await Assert.ThrowsAsync<SignerUnavailableException>(() => AccessTo(address).ConnectAsync(CancellationToken.None));

        Assert.Contains("cannot use its PKCS#11 token", problem.Message, StringComparison.Ordinal);
        _hsm.Signed = null;
        using var node = await OpenAsync(address);
        Assert.NotEqual(Signature.None, await OnThread(() => node.Sign(Reply)));
    }

    [PlatformFact(Needs.UnixSockets)]
    public async Task A_vote_does_not_wait_for_the_replies_that_a_slow_token_is_signing()
    {
        using var release = new ManualResetEventSlim();
        using var server = Serve(Local);
        using var node = await OpenAsync(Local);
        var blocked = 0;
        _hsm.Signed = (statement, _) =>
        {
            if (!statement.SequenceEqual(Reply))
                return;
            Interlocked.Increment(ref blocked);
            release.Wait();
        };
        var replies = Enumerable.Range(0, 3 * HsmWorkers.Threads).Select(_ => OnThread(() => node.Sign(Reply))).ToArray();
        try
        {
            await Eventually.Holds(() => Volatile.Read(ref blocked) >= HsmWorkers.Threads);
            Assert.NotEqual(Signature.None, await OnThread(() => node.SignShare(Vote)));
            Assert.Equal(HsmWorkers.Threads, Volatile.Read(ref blocked));
        }
        finally
        {
            release.Set();
        }

        Assert.DoesNotContain(Signature.None, await Task.WhenAll(replies));
    }

    [PlatformFact(Needs.UnixSockets)]
    public async Task A_replica_is_not_prepared_for_new_keys_until_their_token_works()
    {
        File.Move(KeyFile, RenewedKeyFile.NameOf(KeyFile));
        ReplicaKeyFile.Save(KeyFile, _chain.Keys[2]);
        var (epoch, rotated) = (EpochConfiguration.Of(_chain.Genesis), _keys.Describe(_chain.Genesis.Validators[2].Address));
        _hsm.Signed = FakeHsm.Lost;
        using var server = Serve(Local);
        using var node = await OpenAsync(Local);

        Assert.Null(await OnThread(() => node.Find(epoch, rotated, last: null)));
        Assert.Equal(_chain.Signers[2].SignShare(Vote), await OnThread(() => node.SignShare(Vote)));
        _hsm.Signed = null;
        Assert.NotNull(await OnThread(() => node.Find(epoch, rotated, last: null)));
    }

    [PlatformFact(Needs.UnixSockets)]
    public async Task A_signer_whose_token_is_lost_keeps_its_keys_until_an_epoch_has_replaced_them()
    {
        // The replicas report an epoch with the keys of the next file, but no earlier one with the lost keys.
        ReplicaKeyFile.Save(RenewedKeyFile.NameOf(KeyFile), _chain.Keys[2]);
        EpochConfiguration[] epochs = [EpochConfiguration.Of(_chain.Genesis)];
        var succession = new KeySuccession(() => Task.FromResult(epochs), TimeProvider.System);
        var access = AccessTo(Local) with { Succession = succession };
        _hsm.Signed = FakeHsm.Lost;
        using (Serve(Local))
        {
            for (var i = 0; i < 3; i++)
                await Assert.ThrowsAsync<SignerUnavailableException>(() => access.ConnectAsync(CancellationToken.None));
        }

        Assert.True(File.Exists(RenewedKeyFile.NameOf(KeyFile)));
    }

    [Fact]
    public void A_drafter_cannot_replace_the_share_key_in_a_token_with_one_that_it_knows()
    {
        var (validators, file) = (_chain.Genesis.Validators, _directory.File("replica-2.share"));
        var dealt = new ShareSecret(_chain.Id, _keys.Replica, RandomNumberGenerator.GetBytes(32));
        dealt.Save(file);
        var seat = _keys.Describe(validators[2].Address) with { ShareKey = Ed25519Keys.PublicKeyOf(dealt.Secret) };
        var next = NextEpoch.Draft(EpochConfiguration.Of(_chain.Genesis), validators.SetItem(2, seat));

        var problem = Assert.Throws<ConfigurationProblemException>(() => RenewedKeyFile.Complete(KeyFile, _keys, next.Configuration, file));

        Assert.Contains("do not approve it", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_rejects_keys_in_a_token_and_names_the_signer()
    {
        var problem = Assert.Throws<ConfigurationProblemException>(() => ReplicaKeyFile.Load(KeyFile, _chain.Genesis));

        Assert.Contains("hotstuff signer", problem.Message, StringComparison.Ordinal);
    }

    private static Task<T> OnThread<T>(Func<T> blocking) =>
        Task.Factory.StartNew(blocking, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Soon();

    private SignerAccess AccessTo(SignerAddress address) => new(address, _chain.Id, "") { Files = [KeyFile] };

    private Task<RemoteSigner> OpenAsync(SignerAddress address) =>
        RemoteSigner.OpenAsync(AccessTo(address), _ => { }, CancellationToken.None).Soon();

    private SignerServer Serve(SignerAddress address) => SignerServer.Start(
        new SignerOptions(_chain.Genesis, KeyFile, _directory.File("record"), address, TokenFile: null, _hsm)
        {
            HsmCheckInterval = TimeSpan.FromMilliseconds(20),
        },
        _log.Enqueue);

    private sealed class FakeHsm : IHsm
    {
        /// <summary>Gets each statement and its signature before the signer does.</summary>
        public Action<byte[], byte[]>? Signed { get; set; }

        public static Action<byte[], byte[]> Lost { get; } = (_, _) => throw new HsmException("fake", "lost");

        public byte[] Generate(string token, byte[] id) => Convert.FromHexString(KeyOf(id).PublicKey);

        public (byte[] Id, byte[] PublicKey) Adopt(string token, string label) => throw new NotSupportedException();

        public byte[] Sign(string token, byte[] id, byte[] statement)
        {
            using var key = KeyOf(id).Open();
            var signature = key.Sign(statement).Bytes.ToArray();
            Signed?.Invoke(statement, signature);
            return signature;
        }

        private static StoredKey KeyOf(byte[] id) => SHA256.HashData(id);
    }
}

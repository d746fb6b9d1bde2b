using System.IO.Pipes;
using System.Net.Security;
using System.Runtime.Versioning;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HotStuff.Consensus;

namespace HotStuff.Transport.Tests;

/// <summary>Complete handshakes between a caller and a replica.</summary>
[Trait("Run", "long")]
public sealed class ReplicaTlsTests
{
    private static readonly TestChain Chain = TestChain.Of(4);
    private static readonly TestChain OtherChain = TestChain.Other(4);
    private static readonly ReplicaId Expected = new(1);

    [PlatformFact(Needs.Ecdsa)]
    public async Task Both_sides_learn_which_replica_the_other_is_and_read_what_it_writes()
    {
        var (caller, replica) = (Check(expected: Expected), Check());
        await using var pair = await Pair.MeetAsync(caller, ContextOf(Chain, 2), replica, ContextOf(Chain, 1));

        Assert.Equal((Expected, new ReplicaId(2)), (caller.Replica, replica.Replica));
        await pair.Caller.WriteAsync(new byte[] { 1, 2, 3 });
        var read = new byte[3];
        await pair.Replica.ReadExactlyAsync(read);
        Assert.Equal([1, 2, 3], read);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task Replicas_use_the_latest_TLS_version_of_the_platform()
    {
        var (near, far) = await Pair.ConnectAsync();
        await using var usual = new Pair(new SslStream(far), new SslStream(near));
        await Task.WhenAll(
            usual.Caller.AuthenticateAsClientAsync(CallerWith(SslProtocols.None, own: null)),
            usual.Replica.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificateContext = ContextOf(Chain, 1) }));

        await using var pair = await Pair.MeetAsync(Check(Expected), ContextOf(Chain, 2), Check(), ContextOf(Chain, 1));

        Assert.Equal(usual.Caller.SslProtocol, pair.Caller.SslProtocol);
    }

    /// <summary>.NET on macOS and on older Windows supports only TLS 1.2.</summary>
    [PlatformFact(Needs.Ecdsa)]
    public async Task A_TLS_1_2_caller_is_accepted_as_a_client_and_needs_its_certificate_as_a_replica()
    {
        var replica = Check();

        await AcceptAsync(CallerWith(SslProtocols.Tls12, own: null), check: null);
        await AcceptAsync(CallerWith(SslProtocols.Tls12, ContextOf(Chain, 2)), replica);

        Assert.Equal(new ReplicaId(2), replica.Replica);
        foreach (var wrong in new[] { null, ContextOf(OtherChain, 2) })
            await Assert.ThrowsAsync<AuthenticationException>(() => AcceptAsync(CallerWith(SslProtocols.Tls12, wrong), Check()));
    }

    [PlatformFact(Needs.Linux)]
    [SupportedOSPlatform("linux")]
    public async Task A_replica_without_authenticated_encryption_is_refused()
    {
        var caller = CallerWith(SslProtocols.Tls12, ContextOf(Chain, 2));
        caller.CipherSuitesPolicy = new CipherSuitesPolicy([TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256]);

        await Assert.ThrowsAsync<AuthenticationException>(() => AcceptAsync(caller, Check()));
    }

    [PlatformFact(Needs.Linux)]
    [SupportedOSPlatform("linux")]
    public async Task A_caller_refuses_to_renegotiate()
    {
        var (near, far) = await Pair.ConnectAsync();
        await using var server = new SslStream(near);
        var accepting = server.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = ContextOf(Chain, 1),
            EnabledSslProtocols = SslProtocols.Tls12,
            AllowRenegotiation = true,
            RemoteCertificateValidationCallback = (sender, shown, chain, errors) =>
                shown is null || Check().Check(sender, shown, chain, errors),
        });
        await using var caller = await ReplicaTls.ConnectAsync(far, Check(Expected), ContextOf(Chain, 2), default);
        await accepting;

        var reading = caller.ReadAsync(new byte[1]).AsTask();
        var first = await Task.WhenAny(reading, server.NegotiateClientCertificateAsync()).WaitAsync(TimeSpan.FromSeconds(30));

        Assert.True(first.IsFaulted);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_certificate_of_another_replica_is_refused() =>
        Assert.Equal("has the certificate of r2, not of r1", await RefusalOfAsync(ContextOf(Chain, 2)));

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_certificate_of_another_chain_is_refused() =>
        Assert.Equal($"has a certificate of another chain ({OtherChain.Id})", await RefusalOfAsync(ContextOf(OtherChain, 1)));

    [PlatformFact(Needs.Ecdsa)]
    public async Task An_expired_certificate_is_refused()
    {
        var made = new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
        Assert.Equal(
            "has a certificate that expired on 2026-01-31 00:00 UTC, or one of the clocks is wrong",
            await RefusalOfAsync(ContextOf(Chain, 1, made)));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_certificate_that_says_nothing_of_a_replica_is_refused()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var own = new CertificateRequest("CN=replica-1", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        Assert.Equal("does not have a replica's certificate", await RefusalOfAsync(SslStreamCertificateContext.Create(own, null, offline: true)));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task Issuer_URLs_in_a_certificate_are_never_fetched()
    {
        using var address = new IssuerAddress();
        using var certificate = address.CreateCertificate();
        var stranger = SslStreamCertificateContext.Create(certificate, null, offline: true);

        await RefusalOfAsync(stranger);
        await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            await using var pair = await Pair.MeetAsync(Check(expected: Expected), stranger, Check(), ContextOf(Chain, 1));
            await pair.Caller.ReadExactlyAsync(new byte[1]);
        });

        Assert.False(address.WasAsked);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_certificate_signed_with_an_unknown_key_identifies_no_replica()
    {
        var check = Check(expected: Expected);
        var impostor = new Impostor(Expected, Chain.Signers[3]);
        await using var pair = await Pair.MeetAsync(check, null, null, ContextOf(Chain, impostor, DateTimeOffset.UtcNow));

        Assert.True(check.IsStranger);
        Assert.Null(check.Replica);
        Assert.Equal("has a certificate that was not signed with the identity key of r1", check.Problem);
    }

    [PlatformFact(Needs.Ecdsa)]
    public void A_signature_belongs_to_one_key_and_one_expiry()
    {
        using var certificate = ReplicaCertificate.Create(Chain.Signers[1], Chain.Id, DateTimeOffset.UtcNow);
        var stated = ReplicaCertificate.TryRead(certificate)!;
        Assert.True(IsSigned(stated));
        Assert.False(IsSigned(stated with { Expiry = stated.Expiry.AddSeconds(1) }));
        Assert.False(IsSigned(stated with { PublicKey = Digest.Of([1]) }));
        Assert.False(IsSigned(stated with { Replica = new ReplicaId(2) }));

        bool IsSigned(ReplicaCertificate one) => Verify(one.Replica, one.Statement, one.Signature);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_certificate_is_renewed_after_a_day_and_when_the_keys_change()
    {
        var time = new ManualTime(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
        IReplicaSigner signer = Chain.Signers[1];
        var own = new OwnCertificate(Chain.Id, () => signer, time);
        var first = own.Current;
        Assert.Same(first, own.Current);
        signer = Chain.Signers[2];
        var second = own.Current;
        Assert.NotSame(first, second);
        time.Advance(TimeSpan.FromHours(25));
        Assert.Same(second, own.Current);
        await own.Renewed.WaitAsync(TimeSpan.FromSeconds(30));
        var third = own.Current;
        Assert.NotSame(second, third);
        time.Advance(SelfMadeCertificate.Lifetime);
        Assert.NotSame(third, own.Current);
    }

    private static SslClientAuthenticationOptions CallerWith(SslProtocols versions, SslStreamCertificateContext? own) => new()
    {
        TargetHost = "replica",
        EnabledSslProtocols = versions,
        ClientCertificateContext = own,
        RemoteCertificateValidationCallback = Check(Expected).Check,
    };

    private static async Task AcceptAsync(SslClientAuthenticationOptions caller, CertificateCheck? check)
    {
        var (near, far) = await Pair.ConnectAsync();
        await using var secured = new SslStream(far);
        var calling = secured.AuthenticateAsClientAsync(caller);
        await using var accepted = await ReplicaTls.AcceptAsync(near, ContextOf(Chain, 1), check, default);
        await calling;
    }

    private static async Task<string?> RefusalOfAsync(SslStreamCertificateContext shown)
    {
        var check = Check(expected: Expected);
        await Assert.ThrowsAsync<AuthenticationException>(() => Pair.MeetAsync(check, null, null, shown));
        Assert.False(check.IsStranger);
        Assert.Null(check.Replica);
        return check.Problem;
    }

    private static CertificateCheck Check(ReplicaId? expected = null) => new(Chain.Id, expected, Verify, TimeProvider.System);

    private static bool Verify(ReplicaId replica, ReadOnlyMemory<byte> message, Signature signature) =>
        new IdentityKeys(Chain.Genesis).Verify(replica, message.Span, signature);

    private static SslStreamCertificateContext ContextOf(TestChain chain, int replica, DateTimeOffset? now = null) =>
        ContextOf(chain, chain.Signers[replica], now ?? DateTimeOffset.UtcNow);

    private static SslStreamCertificateContext ContextOf(TestChain chain, IReplicaSigner signer, DateTimeOffset now) =>
        SslStreamCertificateContext.Create(ReplicaCertificate.Create(signer, chain.Id, now), null, offline: true);

    /// <summary>One replica's name with another's key.</summary>
    private sealed class Impostor(ReplicaId replica, IReplicaSigner signer) : IReplicaSigner
    {
        public ReplicaId Replica => replica;

        public Signature Sign(ReadOnlySpan<byte> statement) => signer.Sign(statement);

        public Signature SignShare(ReadOnlySpan<byte> statement) => signer.SignShare(statement);
    }

    /// <summary>The two ends of an encrypted connection.</summary>
    private sealed record Pair(SslStream Caller, SslStream Replica) : IAsyncDisposable
    {
        public static async Task<Pair> MeetAsync(
            CertificateCheck caller, SslStreamCertificateContext? callers, CertificateCheck? replica, SslStreamCertificateContext replicas)
        {
            var (near, far) = await ConnectAsync();
            var accepting = ReplicaTls.AcceptAsync(near, replicas, replica, default);
            try
            {
                return new Pair(await ReplicaTls.ConnectAsync(far, caller, callers, default), await accepting);
            }
            catch
            {
                await near.DisposeAsync();
                await accepting.ContinueWith(_ => { }, TaskScheduler.Default);
                throw;
            }
        }

        public static async Task<(Stream Near, Stream Far)> ConnectAsync()
        {
            var name = $"hotstuff-{Guid.NewGuid():N}";
            var near = new NamedPipeServerStream(
                name, PipeDirection.InOut, 1, PipeTransmissionMode.Byte, PipeOptions.Asynchronous);
            var far = new NamedPipeClientStream(".", name, PipeDirection.InOut, PipeOptions.Asynchronous);
            await Task.WhenAll(near.WaitForConnectionAsync(), far.ConnectAsync());
            return (near, far);
        }

        public async ValueTask DisposeAsync()
        {
            await Caller.DisposeAsync();
            await Replica.DisposeAsync();
        }
    }
}

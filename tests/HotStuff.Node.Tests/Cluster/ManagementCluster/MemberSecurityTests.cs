using System.Net.Sockets;
using Akka.Actor;
using Akka.Configuration;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Cluster.Tests;

/// <summary>Admission to the management cluster, with all callers on this machine.</summary>
[Trait("Run", "long")]
public sealed class MemberSecurityTests : IDisposable
{
    private static readonly (Genesis Genesis, IReadOnlyList<ReplicaKeys> Keys) Chain = KeyGenerator.Create("members", 4);
    private static readonly IdentityKeys Identities = new(Chain.Genesis);
    private static readonly Address Anywhere = new("tcp", "ops", "127.0.0.1", 1);
    private static readonly ManagementSecret Secret = new("correct-horse-battery-staple");

    private readonly SocketPairs _sockets = new();

    public void Dispose() => _sockets.Dispose();

    [PlatformFact(Needs.Ecdsa)]
    public async Task Replicas_recognize_each_other_by_their_keys() =>
        Assert.True(await MeetAsync(Replica(0), Replica(3)));

    [PlatformFact(Needs.Ecdsa)]
    public async Task Seeds_and_replicas_recognize_each_other_by_the_secret()
    {
        Assert.True(await MeetAsync(Seed(Secret), Replica(3, Secret)));
        Assert.True(await MeetAsync(Replica(3, Secret), Seed(Secret)));
        Assert.True(await MeetAsync(Seed(Secret), Seed(Secret)));
    }

    [PlatformFact(Needs.Ecdsa)]
    [Trait("Run", "long")]
    public async Task A_caller_with_neither_key_nor_secret_is_rejected()
    {
        Assert.False(await MeetAsync(Seed(new ManagementSecret("another-secret-of-16")), Replica(3, Secret)));
        Assert.False(await MeetAsync(Seed(null), Replica(3, Secret)));
        Assert.False(await MeetAsync(Replica(1), Seed(Secret)));
        var other = KeyGenerator.Create("members", 4).Keys[1].CreateSigner();
        Assert.False(await MeetAsync(Of(() => other, null), Replica(3, Secret)));
    }

    [Fact]
    public async Task Unencrypted_callers_are_rejected()
    {
        var (calling, called) = await _sockets.ConnectAsync();
        await calling.SendAsync(new byte[] { 1, 2, 3, 4 });
        var refused = await Replica(3).SecureInboundAsync(new NetworkStream(called, ownsSocket: true), default);
        Assert.Equal((null, TransportRefusal.Plain), (refused.Stream, refused.Refusal));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_seed_with_the_secret_and_replicas_form_one_cluster_over_encrypted_connections()
    {
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "correct-horse-battery-staple");
        var port = PeerPorts.Next();
        var settings = $$"""tls = required, ops { enabled = on, secret-file = {{HoconPath.Quote(file)}}, seeds = ["127.0.0.1:{{port}}"] }""";
        await using var nodes = new TestNodes(2) { Tls = TlsMode.Required };
        var own = ConfigurationFactory.ParseString($"hotstuff {{ log-level = off, ops.port = {port}, {settings} }}");
        await using var seed = OpsSeed.Start(NodeSettings.From(own.WithFallback(NodeConfiguration.Reference)), []);
        await Task.WhenAll(nodes.StartAsync(0, settings), nodes.StartAsync(1, settings));

        await Eventually.Holds(() => seed.Ops?.Members.Count(member => member.Status == "up") == 3);
        File.Delete(file);
    }

    private static ReplicaSecurity Replica(int replica, ManagementSecret? secret = null)
    {
        var signer = Chain.Keys[replica].CreateSigner();
        return Of(() => signer, secret);
    }

    private static ReplicaSecurity Seed(ManagementSecret? secret) => Of(() => null, secret);

    private static ReplicaSecurity Of(Func<IReplicaSigner?> signer, ManagementSecret? secret) => new(
        TlsMode.Auto,
        Chain.Genesis.ChainId,
        new OwnCertificate(Chain.Genesis.ChainId, signer, TimeProvider.System) { Secret = secret },
        signer() is null ? (_, _, _) => false : (replica, message, signature) => Identities.Verify(replica, message.Span, signature),
        replicaAt: null,
        TimeProvider.System)
    {
        AdmitsMembersOnly = true,
        Secret = secret,
    };

    private async Task<bool> MeetAsync(ReplicaSecurity near, ReplicaSecurity far)
    {
        var (calling, called) = await _sockets.ConnectAsync();
        var accepting = far.SecureInboundAsync(new NetworkStream(called, ownsSocket: true), default);
        var secured = await near.SecureOutboundAsync(calling, Anywhere, default);
        if (secured.Stream is null)
            calling.Dispose();
        return secured.Stream is not null & (await accepting).Stream is not null;
    }
}

using Akka.Actor;
using Akka.Event;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>
/// Learns the peers' new addresses and keys over their client ports, which works while the peer links are down. The consensus actor then
/// updates the links.
/// </summary>
internal sealed class PeerDiscovery
{
    private static readonly TimeSpan LookAheadBound = TimeSpan.FromSeconds(10);

    // Enough to close the connections of the last claimant, connect again and authenticate.
    private static readonly TimeSpan TurnLength = TimeSpan.FromSeconds(10);

    private readonly Func<ClientOptions> _options;
    private readonly ReplicaId _self;
    private readonly NodeEpochs _epochs;
    private readonly IActorRef _consensus;
    private readonly ActorSystem _system;

    // The node listens here until it stops, whatever later epochs list.
    private readonly ReplicaAddress _address;

    public PeerDiscovery(NodeSettings settings, OpenedNode opened, IActorRef consensus)
    {
        _options = () => OptionsOf(settings, opened.Epochs.Now.RecentGenesis, opened.Runtime);
        _self = opened.Self;
        _epochs = opened.Epochs;
        _consensus = consensus;
        _system = opened.System;
        _address = _epochs.Self.Address;
        _epochs.Addresses.Moved = OnMoved;
    }

    /// <summary>Asks the other replicas for their epochs before this node has started; null if that fails.</summary>
    public static async Task<EpochChain?> AskEpochsAsync(
        NodeSettings settings, Genesis genesis, HostRuntime runtime, CancellationToken cancellation)
    {
        try
        {
            var options = OptionsOf(settings, genesis, runtime);
            return (await HotStuffClient.AskStatusAsync(options, includeDigest: false, LookAheadBound, cancellation: cancellation)).Epochs;
        }
        catch (HotStuffClientException)
        {
            // Another chain may now use the addresses of former validators.
            return null;
        }
    }

    /// <summary>The epochs up to one in which f+1 of its validators are running; null if there is none.</summary>
    public static async Task<EpochChain?> AskWitnessedAsync(NodeSettings settings, Genesis genesis, CancellationToken cancellation)
    {
        try
        {
            var options = new ClientOptions { Genesis = genesis, Tls = settings.Tls };
            var status = await HotStuffClient.AskStatusAsync(options, includeDigest: false, LookAheadBound, cancellation: cancellation);
            // One of two validators has only one peer to ask.
            return status.Witnesses >= status.Configuration.Committee.OneHonest ? status.Epochs!.UpTo(status.Configuration.Epoch) : null;
        }
        catch (HotStuffClientException)
        {
            return null;
        }
    }

    /// <summary>Exchanges addresses whenever <paramref name="askPeers"/> shows a link that is down, and passes contested ones on.</summary>
    public Task RunAsync(Func<CancellationToken, Task<PeersSnapshot>> askPeers, CancellationToken cancellation)
    {
        var announcer = new AddressAnnouncer(_options, AreAllLinkedAsync, () => _epochs.Notice(_address), _epochs.Addresses)
        {
            EpochCertified = OnEpochCertified,
            CurrentEpoch = () => _epochs.Now.Current.Epoch,
            Peers = () => _epochs.Now.Current.Committee.Size - 1,
        };
        return Task.WhenAll(announcer.RunAsync(cancellation), TakeTurnsAsync());

        // Being connected is not enough: a peer that rejects this replica's keys still accepts connections.
        async Task<bool> AreAllLinkedAsync() => (await TryAskAsync())?.Links.All(link => link.IsUp) == true;

        // Turns do not back off, because a replacement may start at any time after its predecessor has gone.
        async Task TakeTurnsAsync()
        {
            while (!cancellation.IsCancellationRequested)
            {
                await Task.Delay(TurnLength, RuntimeSetup.Of(_system).Time, cancellation)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                if (await TryAskAsync() is { } peers && _epochs.Claims.NextTurn(peer => peers.Find(peer) is { IsPresent: true }))
                    _consensus.Tell(new RefreshPeers());
            }
        }

        async Task<PeersSnapshot?> TryAskAsync()
        {
            try
            {
                return await askPeers(cancellation);
            }
            catch (Exception exception) when (exception is AskTimeoutException or OperationCanceledException)
            {
                return null;
            }
        }
    }

    private static ClientOptions OptionsOf(NodeSettings settings, Genesis genesis, HostRuntime runtime) =>
        new ClientOptions { Genesis = genesis, EpochFile = settings.NextEpochFile, Tls = settings.Tls }.On(runtime);

    private void OnEpochCertified(EpochChain certified)
    {
        if (_epochs.Known.Update(now => now.Certify(certified)) is not null)
            _consensus.Tell(new RefreshPeers());
    }

    /// <summary>Handles a new address of a peer or of this replica.</summary>
    private void OnMoved(AddressNotice notice)
    {
        _system.Log.Info(
            "{0} is at {1} now", NodeOwners.Of(_system).Label(notice.Replica), notice.Address.At(notice.Address.Ports.Consensus));
        if (notice.Replica != _self)
            _consensus.Tell(new RefreshPeers());
    }
}

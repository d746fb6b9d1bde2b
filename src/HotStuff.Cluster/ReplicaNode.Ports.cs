using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using HotStuff.Client;
using HotStuff.Cluster.Clients;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <content>Listening ports.</content>
public sealed partial class ReplicaNode
{
    private async Task OpenPortsAsync(NodeSettings settings, Genesis genesis, CancellationToken cancellation)
    {
        var address = _epochs.Self.Address;
        var addresses = new NodeAddresses(genesis.ChainId, _epochs.Addresses, _epochs.AddressOf, _epochs.Verify, OnMoved);
        var options = new ClientListenerOptions
        {
            Committee = genesis.Committee,
            Replica = _self,
            Limits = genesis.Limits,
            MaxSegmentBytes = ClientListenerOptions.SegmentBytesOf(genesis.Limits, genesis.Committee.Size),
            Host = settings.Gateway.Host ?? address.Host,
            Port = settings.Gateway.Port == 0 ? address.Ports.Client : settings.Gateway.Port,
            MaxConnections = settings.Gateway.MaxConnections,
            Version = _epochs.LatestVersion > 1 ? $"{ProgramVersion.Text}, rules {_epochs.LatestVersion}" : ProgramVersion.Text,
            Signatures = _clientSignatures,
            Tls = new ClientTls(_epochs.Certificate, IsRequired: settings.Tls == TlsMode.Required),
            Addresses = addresses,
            Warn = text => _system.Log.Warning("{0}", text),
            Epochs = new ClientEpochs(() => _epochs.Current, () => _epochs.Known.Chain, Propose) { Largest = () => _epochs.Known.Largest },
        };
        try
        {
            _listener = await ClientListener.StartAsync(options, new GatewayActor.Handler(_gateway), cancellation);
        }
        catch (IOException exception) when (exception.InnerException is SocketException cause)
        {
            throw ListenProblem.Of("gateway", "host", options.Host, options.Port, cause);
        }

        _ = _listener.Failed.ContinueWith(
            failed => End($"the clients' port failed: {failed.Exception?.GetBaseException().Message}"),
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted,
            TaskScheduler.Default);

        var announcer = new AddressAnnouncer(
            new ClientOptions { Genesis = genesis, EpochFile = settings.NextEpochFile, Tls = settings.Tls },
            AreAllLinkedAsync,
            _epochs.Notice,
            addresses)
        {
            EpochCertified = OnEpochCertified,
        };
        var readiness = new ReadinessLog(new NodeObserver(this, TimeProvider.System), _system.Log, TimeProvider.System);
        _background = Task.WhenAll(announcer.RunAsync(_ending.Token), readiness.RunAsync(_ending.Token));
        JoinOps();
    }

    /// <summary>Being connected is not enough: a peer that rejects this replica's keys still accepts connections.</summary>
    private async Task<bool> AreAllLinkedAsync()
    {
        try
        {
            return (await PeersAsync(_ending.Token)).Links.All(link => link.Proven && !link.IsDisconnected);
        }
        catch (Exception exception) when (exception is AskTimeoutException or OperationCanceledException)
        {
            return false;
        }
    }

    private void OnEpochCertified(EpochChain proven)
    {
        if (_epochs.AdmitKeysOf(proven))
            _consensus.Tell(new Invite(null));
    }

    /// <summary>Rejects a conflicting consensus address, because peers accept only the one they know.</summary>
    private static void RequireKnownAddress(ConsensusSettings settings, PeerAddress self)
    {
        if (settings.Host is { } host && !host.Equals(self.Host, StringComparison.OrdinalIgnoreCase))
            throw SettingsReader.Refused("consensus.host", host, $"{self.Host}, as in the genesis file, or nothing");
        if (settings.Port != 0 && settings.Port != self.Port)
            throw SettingsReader.Refused("consensus.port", $"{settings.Port}", $"{self.Port}, as in the genesis file, or 0");
    }

    private static PeerAddress AddressOf(Validator validator) =>
        new(validator.Replica, validator.Address.Host, validator.Address.Ports.Consensus);
}

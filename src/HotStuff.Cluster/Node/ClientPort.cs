using System.Net.Sockets;
using Akka.Event;
using HotStuff.Cluster.Gateway;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>The node's port for clients. Its counters are 0 until it is open.</summary>
internal sealed class ClientPort(NodeSettings settings, Genesis genesis, OpenedNode opened)
{
    private ClientListener? _listener;

    public long BytesSent => _listener?.BytesSent ?? 0;

    public long BytesReceived => _listener?.BytesReceived ?? 0;

    public long Disconnects(ClientDisconnect reason) => _listener?.Disconnects(reason) ?? 0;

    /// <summary>Starts listening.</summary>
    /// <param name="actors">Receive the clients' requests.</param>
    /// <param name="drafts">Handles proposals and withdrawals of the next epoch.</param>
    /// <param name="failed">Called with a one-line reason if the port fails later.</param>
    /// <param name="cancellation">Cancels the opening.</param>
    /// <exception cref="SettingsException">The port cannot be bound.</exception>
    public async Task OpenAsync(NodeActors actors, EpochOperations drafts, Action<string> failed, CancellationToken cancellation)
    {
        var epochs = opened.Epochs;
        var address = epochs.Self.Address;
        var options = new ClientListenerOptions
        {
            Committee = genesis.Committee,
            Replica = opened.Self,
            Runtime = opened.Runtime,
            TimeProvider = opened.Runtime.Time,
            Limits = genesis.Limits,
            MaxBatchBytes = ClientListenerOptions.BatchBytesOf(genesis.Limits, genesis.Committee.Size),
            Host = settings.Gateway.Host ?? address.Host,
            Port = settings.Gateway.Port == 0 ? address.Ports.Client : settings.Gateway.Port,
            MaxConnections = settings.Gateway.MaxConnections,
            Version = epochs.LatestVersion > 1 ? $"{ProgramVersion.Text}, rules {epochs.LatestVersion}" : ProgramVersion.Text,
            Signatures = actors.ClientSignatures,
            Accounts = actors.Accounts,
            ReadIndex = actors.ReadIndex,
            // Only validators recover, so the store of any other node may stay blank.
            IsBlank = () => opened.Store.IsBlank && epochs.Now.IsValidator,
            Subscribed = subscriber => actors.Gateway.Tell(subscriber, sender: null),
            Traces = actors.ClientTraces,
            Tls = new ClientTls(epochs.Keys.Certificate, IsRequired: settings.Tls == TlsMode.Required),
            Addresses = epochs.Addresses,
            // An observer's key reads only from that observer, so that it cannot exceed the observers' share of a validator.
            Backups = new BackupReaders(
                () => settings.BackupKeys.Concat(epochs.Now.BackupKeys),
                () => settings.BackupKeys.Append(epochs.Now.LatestOwnKey),
                actors.Backups),
            Warn = text => opened.System.Log.Warning("{0}", text),
            Epochs = new ClientEpochs(() => epochs.Now.Current, () => epochs.Known.Chain, next => drafts.Propose(next, actors.Consensus))
            {
                History = () => epochs.Known.Chain,
                Largest = () => epochs.Now.Totals.Largest,
                Withdraw = encoded => drafts.Withdraw(encoded, actors.Consensus),
            },
        };
        try
        {
            _listener = await ClientListener.StartAsync(options, new GatewayActor.Handler(actors.Gateway), cancellation);
        }
        catch (IOException exception) when (exception.InnerException is SocketException cause)
        {
            throw ListenProblem.Of("gateway", "host", options.Host, options.Port, cause);
        }

        PortLog.Write(opened.System.Log, "clients", "hotstuff.gateway.host", options.Host, _listener.LocalEndPoints);
        _ = WatchAsync(_listener.Failed, failed);
    }

    public ValueTask CloseAsync() => _listener?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static async Task WatchAsync(Task listener, Action<string> failed)
    {
        await listener.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        failed($"the clients' port failed: {listener.Exception?.GetBaseException().Message}");
    }
}

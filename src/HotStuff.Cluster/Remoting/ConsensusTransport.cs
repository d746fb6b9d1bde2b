using Akka.Configuration;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>The transport in effect: that of <c>hotstuff.transport</c>, unless the section <c>akka</c> replaces it or its class.</summary>
/// <param name="Section">The path of its settings.</param>
/// <param name="IsSockets">Whether its class is <see cref="SocketTransport"/>, the only one that applies <c>hotstuff.tls</c>.</param>
internal sealed record ConsensusTransport(string Section, bool IsSockets)
{
    public const string Key = "akka.remote.enabled-transports";

    private const string Sockets = "akka.remote.sockets";
    private const string DotNetty = "akka.remote.dot-netty.tcp";

    public Config Enabled => ConfigurationFactory.ParseString($"{Key} = [\"{Section}\"]");

    /// <exception cref="SettingsException">There is not exactly one transport, or it lacks the required TLS.</exception>
    public static ConsensusTransport Of(NodeSettings settings)
    {
        var akka = settings.Akka;
        var names = akka.HasPath(Key) ? akka.GetStringList(Key) : [settings.Transport == ReplicaTransport.Sockets ? Sockets : DotNetty];
        // A second transport would open a port without TLS and without the peer gate.
        if (names is not [var name] || !(name is Sockets or DotNetty || akka.HasPath($"{name}.transport-class")))
        {
            throw new SettingsException(
                $"{Key} is [{string.Join(", ", names)}]; allowed: a list with {Sockets}, {DotNetty}, "
                + "or a section that has a transport-class, as its only element");
        }

        var type = akka.GetString($"{name}.transport-class")?.Split(',')[0].Trim();
        var isSockets = type is null ? name == Sockets : type == typeof(SocketTransport).FullName;
        return isSockets || settings.Tls != TlsMode.Required
            ? new ConsensusTransport(name, isSockets)
            : throw SettingsReader.Refused(
                "tls", "required", $"auto and off, unless {Key} and its class keep their defaults", $"which {type ?? name} does not apply");
    }

    /// <summary>One line for each setting that this transport ignores.</summary>
    public IEnumerable<string> Warnings(NodeSettings settings)
    {
        if (settings.Transport == ReplicaTransport.DotNetty && Section != DotNetty)
            yield return IdleSettings.Line("hotstuff.transport", $"{Key} overrides it");
        if (IsSockets)
            yield break;
        if (settings.Tls == TlsMode.Auto)
        {
            yield return $"hotstuff.tls does not encrypt connections between replicas with the transport {Section}: "
                + "use the transport sockets, or set hotstuff.tls = off if the network is encrypted";
        }

        if (settings.Consensus is not { TestDelay.Ticks: 0, TestBandwidth: 0, TestPlaces: [] })
            yield return IdleSettings.Line("hotstuff.consensus.test-*", $"the transport in use is {Section}");
    }
}

using HotStuff.Client.Sessions;
using HotStuff.Consensus;

namespace HotStuff.Client;

/// <summary>A client that shares its runtime and its subscriptions with the code that is built on it.</summary>
internal interface IHostedClient
{
    HostRuntime Runtime { get; }

    /// <inheritdoc cref="Subscriptions.TryOpen"/>
    Subscription? TrySubscribe(byte[] topic, Height after);

    /// <summary>The client's runtime; the real machine for other implementations.</summary>
    static HostRuntime RuntimeOf(IHotStuffClient client) => (client as IHostedClient)?.Runtime ?? HostRuntime.Default;
}

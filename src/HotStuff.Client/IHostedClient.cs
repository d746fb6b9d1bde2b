namespace HotStuff.Client;

/// <summary>A client that shares its runtime with the code that is built on it.</summary>
internal interface IHostedClient
{
    HostRuntime Runtime { get; }

    /// <summary>The client's runtime; the real machine for other implementations.</summary>
    static HostRuntime RuntimeOf(IHotStuffClient client) => (client as IHostedClient)?.Runtime ?? HostRuntime.Default;
}

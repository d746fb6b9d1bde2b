namespace HotStuff.Client;

/// <summary>Finds out why a client can send nothing, for a host's client and for a node's HTTP gateway. Thread-safe.</summary>
internal sealed class ClientHealth(IHotStuffClient client)
{
    private readonly GrantCheck? _grant = GrantCheck.Of(client);
    private readonly ReachCheck? _reach = ReachCheck.Of(client);

    /// <summary>Why an observer's host, which needs no grant, cannot read its own replica; null if it can, or is no such host.</summary>
    public string? WhyUnreadable => _grant is null ? (ClientCapabilities.Of(client).Source as ObserverClient)?.Own.WhyUnreadable : null;

    /// <summary>Why all requests are denied; null unless that is known.</summary>
    public async Task<string?> WhyDeniedAsync() => _grant is not null ? await _grant.WhyInvalidAsync()
        : ClientCapabilities.Of(client).Source is ReconnectingClient { Options.LacksGrant: true } ? "no grant is configured"
        : null;

    /// <inheritdoc cref="ReachCheck.WhyTooFewAsync"/>
    public Task<string?> WhyCutOffAsync() => _reach?.WhyTooFewAsync() ?? Task.FromResult<string?>(null);
}

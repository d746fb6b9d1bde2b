using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>Finds out why a client can send nothing, for a host's client and for a node's HTTP gateway. Thread-safe.</summary>
internal sealed class ClientHealth(IHotStuffClient client)
{
    private readonly GrantCheck? _grant = GrantCheck.Of(client);
    private readonly ReachCheck? _reach = ReachCheck.Of(client);

    /// <summary>Why all requests are denied; null unless that is known.</summary>
    public async Task<string?> WhyDeniedAsync() => _grant is not null
        ? await _grant.WhyInvalidAsync()
        : ClientCapabilities.Of(client).Source switch
        {
            ObserverClient observer => observer.Own.WhyUnreadable,
            ReconnectingClient { Options.LacksGrant: true } => RightsCommand.NoGrant,
            _ => null,
        };

    /// <inheritdoc cref="ReachCheck.WhyTooFewAsync"/>
    public Task<string?> WhyCutOffAsync() => _reach?.WhyTooFewAsync() ?? Task.FromResult<string?>(null);
}

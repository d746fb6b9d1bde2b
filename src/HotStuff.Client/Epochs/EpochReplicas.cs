using HotStuff.Crypto;

namespace HotStuff.Client;

/// <summary>The requests that operators send to the replicas during an epoch change.</summary>
internal interface IEpochReplicas
{
    TimeProvider Time { get; }

    /// <summary>Requests the status of the current validators, and of the new ones in <paramref name="next"/>.</summary>
    /// <exception cref="HotStuffClientException">The replicas serve another chain.</exception>
    Task<ChainStatus> AskAsync(NextEpoch? next, CancellationToken cancellation);

    /// <summary>Sends a draft to all current validators.</summary>
    /// <exception cref="HotStuffClientException">The replicas serve another chain.</exception>
    Task<IReadOnlyList<ProposalAnswer>> ProposeAsync(NextEpoch next, CancellationToken cancellation);
}

/// <summary>Reaches the replicas at their client ports.</summary>
internal sealed class EpochReplicas(ClientOptions options, TimeSpan answerBound) : IEpochReplicas
{
    public TimeProvider Time => options.TimeProvider;

    public Task<ChainStatus> AskAsync(NextEpoch? next, CancellationToken cancellation) =>
        HotStuffClient.AskStatusAsync(GuidedBy(next), includeDigest: false, answerBound, cancellation: cancellation);

    public Task<IReadOnlyList<ProposalAnswer>> ProposeAsync(NextEpoch next, CancellationToken cancellation) =>
        HotStuffClient.ProposeEpochAsync(
            options is { EpochFile: null, KnownEpoch: null } ? GuidedBy(next) : options, next, answerBound, cancellation);

    private ClientOptions GuidedBy(NextEpoch? next) => next is not null && next.Configuration.ChainId == options.Genesis.ChainId
        ? options with { EpochFile = null, KnownEpoch = next.Configuration }
        : options;
}

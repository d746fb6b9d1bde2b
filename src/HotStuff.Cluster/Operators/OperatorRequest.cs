namespace HotStuff.Cluster;

/// <summary>An operator's request to the consensus actor.</summary>
internal abstract record OperatorRequest
{
    /// <summary>Take no part in consensus from now on.</summary>
    public sealed record Pause : OperatorRequest;

    /// <summary>Take part again.</summary>
    public sealed record Resume : OperatorRequest;

    /// <summary>Give up the view that the replica is in.</summary>
    public sealed record GiveUpView : OperatorRequest;

    /// <summary>Reply with the current <see cref="FeedFrame"/>, and keep recording until <see cref="EndFeed"/>.</summary>
    public sealed record TakeFrame : OperatorRequest;

    /// <summary>Stop recording the feed.</summary>
    public sealed record EndFeed : OperatorRequest;
}

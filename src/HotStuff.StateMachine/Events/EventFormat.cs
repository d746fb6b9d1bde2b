using System.Security.Cryptography;

namespace HotStuff.StateMachine.Events;

/// <summary>The event store's behavior in the latest typed format, wherever one of the <see cref="EventFormats"/> differs.</summary>
internal sealed record EventFormat
{
    public int WriteDigestBytes { get; init; } = SHA256.HashSizeInBytes;

    public bool DeletesAtomically { get; init; } = true;

    public bool RemembersReleases { get; init; } = true;

    public IReadOnlyList<EventOperation> UnknownOperations { get; init; } = [];
}

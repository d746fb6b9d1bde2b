using HotStuff.Client.Sessions;
using HotStuff.Consensus;

namespace HotStuff.Client;

/// <summary>
/// What a client shares with the code that is built on it: its chain's formats, its clock, pushed changes and health checks. A
/// wrapper forwards this object as its <see cref="IHotStuffClient.Capabilities"/>.
/// </summary>
public sealed class ClientCapabilities
{
    private static readonly ClientCapabilities Unknown = new(source: null);
    /// <summary>For a client that does not know its chain's limit. No chain has had a smaller default.</summary>
    internal const int DefaultMaxCommandBytes = 64 * 1024;

    internal ClientCapabilities(IHotStuffClient? source) => Source = source;

    /// <summary>The client behind all wrappers; null if unknown.</summary>
    internal IHotStuffClient? Source { get; }

    /// <summary>The client, if it connects on demand. Health checks examine its links and its grant.</summary>
    internal ReconnectingClient? Reconnecting => Source as ReconnectingClient;

    internal HostRuntime Runtime { get; init; } = HostRuntime.Default;

    /// <summary>The clock for the deadlines of commands. Only a chain in memory has its own.</summary>
    internal TimeProvider Clock { get => field ?? Runtime.Time; init; }

    /// <summary>The limits of the latest known epoch; null if unknown. The chain's typed format may already be higher.</summary>
    internal Func<ProtocolLimits?> Limits { get; init; } = () => null;

    /// <summary>The latest known epoch.</summary>
    internal Func<Epoch> Epoch { get; init; } = () => default;

    /// <summary>The number of the latest known salvage; 0 if there is none.</summary>
    internal Func<long> History { get; init; } = () => 0;

    /// <summary>The hosts at which the validators of a member, given by its id, were last found.</summary>
    internal Func<string, IReadOnlyList<string>> HostsOf { get; init; } = _ => [];

    /// <summary>Finds a validator or an observer in the last known epoch that lists it; null if none does.</summary>
    internal Func<ReplicaId, NodePlace?> FindNode { get; init; } = _ => null;

    internal SignedSessions Sessions => SignedSessions.Of(Limits());

    /// <summary>The highest limit of any epoch. No command larger than this has been executed, from any client.</summary>
    internal Func<int> MaxCommandBytesEver { get; init; } = () => int.MaxValue;

    /// <inheritdoc cref="Subscriptions.TryOpen"/>
    internal Func<byte[], Height, Subscription?> TrySubscribe { get; init; } = (_, _) => null;

    /// <inheritdoc cref="QuerySender.StatusOfQuorumAsync"/>
    /// <remarks>Null if only <see cref="IHotStuffClient.StatusAsync"/> can tell.</remarks>
    internal Func<TimeSpan, CancellationToken, Task<IReadOnlyList<NodeStatus?>>>? StatusOfQuorum { get; init; }

    /// <summary>Queries the replica in this process; null if there is none.</summary>
    internal Func<ReadOnlyMemory<byte>, CancellationToken, Task<OwnAnswer>>? QueryOwnReplica { get; init; }

    /// <summary>Not null if all queries go to the replica in this process, and nothing can be submitted.</summary>
    internal Observing? Observer { get; init; }

    /// <summary>The last exception of the rules, if they run in this process.</summary>
    internal Func<Exception?> LastFailure { get; init; } = () => null;

    internal Func<CancellationToken, Task<ClientMember?>> Member { get; init; } = _ => Task.FromResult<ClientMember?>(null);

    /// <inheritdoc cref="MemberUsers.Of" path="/summary"/>
    internal Func<CancellationToken, Task<MemberUsers?>> Users { get; init; } = _ => Task.FromResult<MemberUsers?>(null);

    /// <summary>The users in <see cref="QueryOwnReplica"/>. It needs no network, and an observer's users are never its grant's.</summary>
    internal Func<CancellationToken, Task<MemberUsers?>> UsersOfOwnReplica { get => field ?? Users; init; }

    /// <summary>Returns the client's member, or null if the client has no grant. It connects if necessary.</summary>
    /// <exception cref="HotStuffClientException">The client cannot connect, or its grant is from no authority of the chain.</exception>
    public Task<ClientMember?> GetMemberAsync(CancellationToken cancellationToken = default) => Member(cancellationToken);

    /// <summary>The client's capabilities, or assumptions that hold on every chain.</summary>
    internal static ClientCapabilities Of(IHotStuffClient? client) => TryRead(client, static one => one.Capabilities) ?? Unknown;

    /// <summary>The client's size limit, or the default if it states none.</summary>
    internal static int MaxCommandBytesOf(IHotStuffClient client) =>
        TryRead(client, static one => one.MaxCommandBytes) is > 0 and var bytes ? bytes : DefaultMaxCommandBytes;

    private static T? TryRead<T>(IHotStuffClient? client, Func<IHotStuffClient, T> property)
    {
        try
        {
            return client is null ? default : property(client);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // Strict mocks and proxies replace even a default implementation, and throw for a property that they do not expect.
            return default;
        }
    }
}

/// <summary>A node's host, the id of its member if it has one, and whether a later epoch has removed the node.</summary>
internal sealed record NodePlace(string Host, string? Member, bool HasLeft);

/// <summary>What an observer's client has in place of an empty command, after which other clients see the current state.</summary>
/// <param name="ValidatorsHeight">Asks the validators for a recent height. It fails while they are down.</param>
internal sealed record Observing(Func<CancellationToken, Task<Height>> ValidatorsHeight);

using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.PrivateValues;

/// <summary>
/// Proves that this host is one of its member's own, and checks that of others. Any client can publish a contact, so each request carries
/// a signature of its certificate and a grant, which must be valid now. The host must also run one of the member's replicas, or have the
/// grant of the member's service. Thread-safe.
/// </summary>
internal sealed class HostGrants(ReconnectingClient client, bool hasReplica)
{
    /// <summary>The name that <c>provision</c> and <c>up</c> give the grant of a member's program.</summary>
    public const string Service = "service";

    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StatusLifetime = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private (ClientGrant? Grant, byte[] Bytes) _proof;
    private (Task<IReadOnlyList<NodeStatus?>> Replicas, long At)? _status;

    /// <summary>Null if this host may hold its member's values.</summary>
    public string? WhyUnfit => hasReplica || Granted.Grant.Name == Service
        ? null
        : $"this host has no replica, and its grant is that of the client {Granted.Grant.Name}: only a grant with --name {Service} "
            + "lets it hold all private values of its member";

    private GrantedKey Granted => client.Options.Credentials!.File.Current;

    private ChainId Chain => client.Options.Genesis.ChainId;

    public byte[] ProofFor(string fingerprint)
    {
        lock (_lock)
        {
            if (Granted is var granted && granted.Grant != _proof.Grant)
            {
                var signature = granted.SignValueHost(Chain, DigestOf(fingerprint));
                _proof = (granted.Grant, [.. signature.Bytes.Span, .. granted.Grant.Encoded.Span]);
            }

            return _proof.Bytes;
        }
    }

    /// <summary>Whether the request is from one of its member's own hosts, in a state at this height or later.</summary>
    public async Task<bool> AllowsAsync(string fingerprint, FetchRequest request, Height height, CancellationToken cancellation)
    {
        // Release 0.7.0 sends no proof. That ends with the upgrade of the member's validator.
        if (request.Proof.Length == 0)
            return await HasReplicaAsync(request.Reader, status => status.LatestTypedFormat < 6, cancellation);
        if (Verify(fingerprint, request) is not { } grant)
            return false;
        var verdict = await client.QueryAsync(RightsCommand.CheckGrant(grant), height, cancellation);
        // A host that leaves has no validator any more, and gets no bytes.
        return RightsCommand.DenialIn(verdict.Result.Span) is null && (grant.Name == Service || request.OnlyPresence
            || await HasReplicaAsync(request.Reader, status => status.ValueHost == fingerprint, cancellation));
    }

    private static Digest DigestOf(string fingerprint) => new(Convert.FromHexString(fingerprint));

    private ClientGrant? Verify(string fingerprint, FetchRequest request)
    {
        const int Signature = BatchProof.SignatureSize;
        var keys = new ClientKeys();
        return request.Proof.Length > Signature && ClientGrant.TryDecode(request.Proof.AsMemory(Signature)) is { Scope: "" } grant
            && grant.Rights.HasFlag(ClientRights.Read | ClientRights.Write)
            && client.Capabilities.Limits()!.Owners.IdOf(grant.AuthorityKey) == request.Reader
            && grant.IsSigned(Chain, keys.Verify)
            && keys.Verify(grant.ClientKey.Span, SignedBytes.ValueHost(Chain, DigestOf(fingerprint)), request.Proof.AsSpan(0, Signature))
            ? grant
            : null;
    }

    private async Task<bool> HasReplicaAsync(string member, Func<NodeStatus, bool> vouches, CancellationToken cancellation)
    {
        // A host that has just started is not in an older status.
        return IsIn(await StatusAsync(StatusLifetime)) || IsIn(await StatusAsync(StatusTimeout));

        bool IsIn(IReadOnlyList<NodeStatus?> replicas) => replicas.Any(status =>
            status is not null && (client.Capabilities.FindNode(status.Replica)?.Member ?? member) == member && vouches(status));

        Task<IReadOnlyList<NodeStatus?>> StatusAsync(TimeSpan maxAge)
        {
            var time = client.Capabilities.Runtime.Time;
            lock (_lock)
            {
                if (_status is not var (last, at) || last.IsFaulted || (last.IsCompleted && time.GetElapsedTime(at) > maxAge))
                    _status = (client.StatusAsync(includeDigest: false, StatusTimeout, CancellationToken.None), time.GetTimestamp());
                return _status.Value.Replicas.WaitAsync(cancellation);
            }
        }
    }
}

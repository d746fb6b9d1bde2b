using System.Buffers;
using System.Globalization;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>Access control on chains with authorities. It depends only on the chain, so all replicas reach the same decisions.</summary>
/// <remarks>
/// Revoked keys and denial messages are replicated state. Never reword the messages: stored blocks would replay differently.
/// </remarks>
internal sealed class ClientAccess(ChainId chain, SignatureCheck verify)
{
    /// <summary>Every snapshot contains all revoked keys.</summary>
    internal const int MaxRevokedByAuthority = 65_536;

    // A grant takes two signature checks, the cost of a hundred short commands. This limit keeps grants from stalling execution.
    private const int MaxGrantsInBlock = 256;

    // Keys that were revoked before the authorities were separate. The chain has not recorded who revoked them.
    private readonly RevokedKeys _revokedForAll = new();

    // An authority's list outlasts its removal, because a later epoch may add the authority again.
    private readonly SortedDictionary<string, RevokedKeys> _revokedBy = new(StringComparer.Ordinal);
    private Height _countedBlock;
    private ClientId _countedClient;
    private int _grants;

    public required ClientAuthorities Authorities { get; set; }

    /// <summary>Decides each grant's <see cref="ClientGrant.Owner"/>. Validity and revocation go by the authority's key.</summary>
    public EpochOwners Owners { get; set; } = EpochOwners.None;

    /// <inheritdoc cref="ChainFormat.SeparatesAuthorities"/>
    public bool IsSeparated { get; set; }

    public IEnumerable<Revocation> Revocations => _revokedForAll.All.Select(key => new Revocation(key, null))
        .Concat(_revokedBy.SelectMany(list => list.Value.All.Select(key => new Revocation(key, list.Key))));

    /// <summary>Applies a revocation that the owners have approved with a salvage.</summary>
    public void Add(Revocation revocation) => ListOf(revocation.Authority).Add(Convert.FromHexString(revocation.Key));

    /// <summary>Returns why a grant is invalid at the given time, or null if it is valid.</summary>
    public string? WhyNot(ClientGrant? grant, DateTimeOffset? now) =>
        grant is null ? RightsCommand.NoGrant
        : IsRevoked(grant) ? $"the rights of {grant.Name} were revoked"
        : !Authorities.Contains(grant.Authority.Span) ? RightsCommand.NoAuthority(grant)
        : now > grant.Expiry ? string.Create(
            CultureInfo.InvariantCulture, $"the rights of {grant.Name} ended on {grant.Expiry.UtcDateTime:yyyy-MM-dd HH:mm} UTC")
        : null;

    public string? OwnerOf(ClientGrant? grant, DateTimeOffset? now) => WhyNot(grant, now) is null ? grant!.Owner : null;

    /// <summary>Executes a rights command; returns the reason for denial, or null.</summary>
    public string? Apply(ClientSession session, in CommandContext context, ReadOnlySpan<byte> command) =>
        RightsCommand.ContentOf(command) switch
        {
            [RightsCommand.Use, .. var use] => Use(session, context, use),
            [RightsCommand.Revocation, .. var key] => Revoke(session, context, key),
            _ => RightsCommand.Unknown,
        };

    /// <summary>Whether a grant is invalid for a reason that no later block or epoch can undo.</summary>
    public bool HasEnded(ClientGrant grant, DateTimeOffset? now) => IsRevoked(grant) || now > grant.Expiry;

    /// <summary>Verifies the presentation of a grant. <paramref name="grant"/> is valid only if the result is null.</summary>
    public string? WhyNotPresent(
        ClientId session, ClientGrant? earlier, DateTimeOffset? now, ReadOnlySpan<byte> content, out ClientGrant? grant)
    {
        grant = content.Length is >= BatchProof.SignatureSize and <= BatchProof.SignatureSize + ClientGrant.MaxBytes
            ? ClientGrant.TryDecode(content[BatchProof.SignatureSize..].ToArray())?.BoundTo(Owners)
            : null;
        if (grant is null)
            return "this is no grant";
        if (WhyNot(grant, now) is { } denial)
            return denial;
        if (IsSeparated && earlier is not null && earlier.AuthorityKey != grant.AuthorityKey)
            return "the session already uses a grant of another authority";
        if (!grant.IsSigned(chain, verify))
            return "the grant is not signed by the authority that it names, for this chain";
        return verify(grant.ClientKey.Span, SignedBytes.GrantUse(chain, session, grant.Digest), content[..BatchProof.SignatureSize])
            ? null
            : $"the session does not show that it has the key of {grant.Name}";
    }

    public string? WhyNotRevoke(ClientGrant? grant, DateTimeOffset? now, ReadOnlySpan<byte> key) => WhyNot(grant, now)
        ?? (!grant!.Rights.HasFlag(ClientRights.Administer) ? $"{grant.Name} may not revoke rights"
            : key.Length != BatchProof.KeySize ? "this is no key"
            : null);

    public string? WhyNotQuery(ClientGrant? grant, DateTimeOffset? now, IStateMachine machine, ReadOnlySpan<byte> query) =>
        (grant is { IsObserver: true } ? null : WhyNot(grant, now)) ?? machine.WhyDenied(grant!, query, isQuery: true);

    /// <summary>
    /// Writes the keys that are revoked for all authorities. With separate authorities, the number of authorities that have revoked keys
    /// (4 bytes) follows, and for each its own key and those keys.
    /// </summary>
    public void Snapshot(IBufferWriter<byte> destination)
    {
        _revokedForAll.Snapshot(destination);
        if (!IsSeparated)
            return;
        var writer = new CanonicalWriter(destination.GetSpan(4));
        writer.Int32(_revokedBy.Count);
        destination.Advance(writer.Length);
        foreach (var (authority, keys) in _revokedBy)
        {
            destination.Write(Convert.FromHexString(authority));
            keys.Snapshot(destination);
        }
    }

    public bool TryRestore(ref CanonicalReader reader)
    {
        if (!_revokedForAll.TryRestore(ref reader))
            return false;
        var authorities = IsSeparated ? reader.Int32() : 0;
        for (var i = 0; i < authorities; i++)
        {
            var keys = new RevokedKeys();
            if (!_revokedBy.TryAdd(Convert.ToHexStringLower(reader.Take(BatchProof.KeySize)), keys) || !keys.TryRestore(ref reader))
                return false;
        }

        return !reader.Failed && authorities >= 0;
    }

    private RevokedKeys ListOf(string? authority) => !IsSeparated || authority is null
        ? _revokedForAll
        : _revokedBy.GetValueOrDefault(authority) ?? (_revokedBy[authority] = new RevokedKeys());

    private bool IsRevoked(ClientGrant grant) => _revokedForAll.Contains(grant.ClientKey.Span)
        || (_revokedBy.TryGetValue(grant.AuthorityKey, out var keys) && keys.Contains(grant.ClientKey.Span));

    /// <summary>
    /// Counts an attempt to use a grant. Anyone can use up a limit for the whole block, so separate authorities have one attempt per batch
    /// instead. Each batch already costs a signature check.
    /// </summary>
    private bool MayCheckGrant(ClientSession session, Height block)
    {
        var client = IsSeparated ? session.Client : default;
        if (block != _countedBlock || client != _countedClient)
        {
            _countedBlock = block;
            _countedClient = client;
            _grants = 0;
        }

        return ++_grants <= (IsSeparated ? 1 : MaxGrantsInBlock);
    }

    private string? Use(ClientSession session, in CommandContext context, ReadOnlySpan<byte> content)
    {
        // Concurrent queries of one client may each present its grant again.
        if (IsSeparated && session.Grant is { } used && content.EndsWith(used.Encoded.Span))
            return WhyNot(used, context.Time);
        if (!MayCheckGrant(session, context.Height))
            return RightsCommand.TooManyGrants;
        var denial = WhyNotPresent(session.Client, session.Grant, context.Time, content, out var grant);
        if (denial is null)
            session.Grant = grant;
        return denial;
    }

    private string? Revoke(ClientSession session, in CommandContext context, ReadOnlySpan<byte> key)
    {
        if (WhyNotRevoke(session.Grant, context.Time, key) is { } denial)
            return denial;
        var grant = session.Grant!;
        var revoked = ListOf(grant.AuthorityKey);
        if (IsSeparated && revoked.Count >= MaxRevokedByAuthority && !revoked.Contains(key))
            return $"the authority of {grant.Name} has revoked as many keys as it may: replace the authority's key in a new epoch";
        revoked.Add(key);
        return null;
    }
}

using System.Buffers;
using System.Globalization;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>Access control on chains with authorities. It depends only on the chain, so all replicas reach the same decisions.</summary>
/// <remarks>
/// Revoked keys and denial messages are replicated state. Never reword the messages: replicas would diverge from those of data formats 2
/// and 3 (commits beb443a and c5f6b398).
/// </remarks>
internal sealed class ClientAccess(ChainId chain, SignatureCheck verify)
{
    // A grant takes two signature checks, the cost of a hundred short commands. This limit keeps grants from stalling execution.
    private const int MaxGrantsInBlock = 256;

    private readonly SortedSet<string> _revoked = new(StringComparer.Ordinal);
    private Height _block;
    private int _grantsInBlock;

    public required ClientAuthorities Authorities { get; set; }

    /// <summary>Returns why a grant is invalid at the given time, or null if it is valid.</summary>
    public string? WhyNot(ClientGrant? grant, DateTimeOffset? now) =>
        grant is null ? RightsCommand.NoGrant
        : _revoked.Count > 0 && _revoked.Contains(NameOf(grant.ClientKey.Span)) ? $"the rights of {grant.Name} were revoked"
        : !Authorities.Contains(grant.Authority.Span) ? $"who gave {grant.Name} its rights is no authority of this epoch"
        : now > grant.Expiry ? string.Create(
            CultureInfo.InvariantCulture, $"the rights of {grant.Name} ended on {grant.Expiry.UtcDateTime:yyyy-MM-dd HH:mm} UTC")
        : null;

    /// <summary>Executes a rights command; returns the reason for denial, or null.</summary>
    public string? Apply(ClientSession session, in CommandContext context, ReadOnlySpan<byte> command) =>
        RightsCommand.ContentOf(command) switch
        {
            [RightsCommand.Use, .. var use] => Use(session, context, use),
            [RightsCommand.Revocation, .. var key] => Revoke(session, context, key),
            _ => "this command about rights is not known",
        };

    public string? WhyNotQuery(ClientGrant? grant, DateTimeOffset? now, IStateMachine machine, ReadOnlySpan<byte> query) =>
        WhyNot(grant, now) ?? machine.WhyDenied(grant!, query, isQuery: true);

    /// <summary>Writes the number of revoked keys (4 bytes), then the sorted keys.</summary>
    public void Snapshot(IBufferWriter<byte> destination)
    {
        var writer = new CanonicalWriter(destination.GetSpan(4 + (_revoked.Count * SegmentProof.KeySize)));
        writer.Int32(_revoked.Count);
        foreach (var key in _revoked)
            writer.Bytes(Convert.FromHexString(key));
        destination.Advance(writer.Length);
    }

    public bool TryRestore(ref CanonicalReader reader)
    {
        var keys = reader.Take((int)Math.Min((long)reader.Int32() * SegmentProof.KeySize, int.MaxValue));
        for (var i = 0; i < keys.Length; i += SegmentProof.KeySize)
            _revoked.Add(NameOf(keys.Slice(i, SegmentProof.KeySize)));
        return !reader.Failed && _revoked.Count == keys.Length / SegmentProof.KeySize;
    }

    private static string NameOf(ReadOnlySpan<byte> key) => Convert.ToHexStringLower(key);

    private string? Use(ClientSession session, in CommandContext context, ReadOnlySpan<byte> content)
    {
        if (context.Height != _block)
            (_block, _grantsInBlock) = (context.Height, 0);
        if (++_grantsInBlock > MaxGrantsInBlock)
            return RightsCommand.TooManyGrants;
        if (content.Length < SegmentProof.SignatureSize || content.Length > SegmentProof.SignatureSize + ClientGrant.MaxBytes
            || ClientGrant.TryDecode(content[SegmentProof.SignatureSize..].ToArray()) is not { } grant)
        {
            return "this is no grant";
        }

        if (WhyNot(grant, context.Time) is { } denial)
            return denial;
        if (!grant.IsSigned(chain, verify))
            return "the grant is not signed by the authority that it names, for this chain";
        if (!verify(grant.ClientKey.Span, SignedBytes.GrantUse(chain, session.Client, grant.Digest), content[..SegmentProof.SignatureSize]))
            return $"the session does not show that it has the key of {grant.Name}";
        session.Grant = grant;
        return null;
    }

    private string? Revoke(ClientSession session, in CommandContext context, ReadOnlySpan<byte> key)
    {
        if (WhyNot(session.Grant, context.Time) is { } denial)
            return denial;
        if (!session.Grant!.Rights.HasFlag(ClientRights.Administer))
            return $"{session.Grant.Name} may not revoke rights";
        if (key.Length != SegmentProof.KeySize)
            return "this is no key";
        _revoked.Add(NameOf(key));
        return null;
    }
}

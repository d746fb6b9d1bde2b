using System.Text;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>Commands that manage rights on chains with authorities. They are ordered as usual, but bypass the state machine.</summary>
/// <remarks>
/// Encoding: a reserved 16-byte prefix, then the kind (1 byte). Using a grant adds the client key's signature (64) and the grant. Revoking
/// adds the client key (32). The denials here are results in stored blocks, so their bytes never change, and serve clients as codes.
/// </remarks>
internal static class RightsCommand
{
    /// <summary>Denial for a session that never presented a grant, or was evicted.</summary>
    public const string NoGrant = "the session uses no grant: give the client its key and grant";

    /// <summary>Denial when a block or batch exceeds its grant limit.</summary>
    internal const string TooManyGrants = "too many clients begin to use grants at once: try again";

    internal const string Unknown = "this command about rights is not known";

    internal const byte Use = 1;
    internal const byte Revocation = 2;

    private const string NoAuthorityEnd = "is no authority of this epoch";
    private const byte Check = 3;
    private const int MaxUseBytes = BatchProof.SignatureSize + ClientGrant.MaxBytes;

    // Chosen at random.
    private static ReadOnlySpan<byte> Mark =>
        [0xb1, 0x0c, 0x5e, 0x37, 0x91, 0x4a, 0x4f, 0xd2, 0x86, 0x1d, 0xe9, 0x70, 0x2b, 0xc4, 0x68, 0xaf];

    /// <summary>Binds a grant to the submitting session. <paramref name="sign"/> must use the grant's client key.</summary>
    public static byte[] UseGrant(ChainId chain, ClientId session, ClientGrant grant, Func<byte[], Signature> sign) =>
        [.. Mark, Use, .. sign(SignedBytes.GrantUse(chain, session, grant.Digest)).Bytes.Span, .. grant.Encoded.Span];

    /// <summary>Permanently revokes a key's rights. Requires the right to administer.</summary>
    /// <remarks>From typed format 2, it affects only the grants that the caller's own authority gives to the key.</remarks>
    public static byte[] Revoke(ReadOnlySpan<byte> clientKey)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(clientKey.Length, BatchProof.KeySize, nameof(clientKey));
        return [.. Mark, Revocation, .. clientKey];
    }

    /// <summary>A query that asks whether a grant has expired, was revoked or has lost its authority. It needs no rights.</summary>
    internal static byte[] CheckGrant(ClientGrant grant) => [.. Mark, Check, .. grant.Encoded.Span];

    /// <summary>The unverified grant of a <see cref="CheckGrant"/> query; null for other queries.</summary>
    internal static ClientGrant? GrantCheckedBy(ReadOnlySpan<byte> query) =>
        Is(query) && ContentOf(query) is [Check, .. { Length: <= ClientGrant.MaxBytes } grant]
            ? ClientGrant.TryDecode(grant.ToArray())
            : null;

    /// <summary>The answer to <see cref="CheckGrant"/>.</summary>
    internal static byte[] Verdict(string? denial) => [.. Mark, .. Encoding.UTF8.GetBytes(denial ?? "")];

    internal static string? DenialIn(ReadOnlySpan<byte> verdict) =>
        Is(verdict) && ContentOf(verdict) is { IsEmpty: false } denial ? Encoding.UTF8.GetString(denial) : null;

    internal static string NoAuthority(ClientGrant grant) => $"who gave {grant.Name} its rights {NoAuthorityEnd}";

    internal static bool LacksAuthority(string? denial) => denial?.EndsWith(NoAuthorityEnd, StringComparison.Ordinal) == true;

    internal static bool Is(ReadOnlySpan<byte> command) => command.StartsWith(Mark);

    /// <summary>The unverified <see cref="ClientGrant.AuthorityKey"/> of a presented grant; null for other commands.</summary>
    internal static string? KeyClaimedBy(ReadOnlySpan<byte> command) =>
        Is(command) && ContentOf(command) is [Use, .. { Length: > BatchProof.SignatureSize and <= MaxUseBytes } use]
            ? ClientGrant.TryDecode(use[BatchProof.SignatureSize..].ToArray())?.AuthorityKey
            : null;

    /// <summary>Strips the prefix. <see cref="Is"/> must hold.</summary>
    internal static ReadOnlySpan<byte> ContentOf(ReadOnlySpan<byte> command) => command[Mark.Length..];
}

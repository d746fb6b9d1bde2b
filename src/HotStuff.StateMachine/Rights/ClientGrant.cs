using System.Text;
using System.Text.Json.Serialization;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>Time-limited rights that an authority gives a client key. It is not secret: using it requires the private key.</summary>
/// <remarks>
/// Encoding, integers big-endian: version (1 byte, 1), the authority's key (32), the client's key (32), rights (1), expiry in seconds since
/// 1970 (8), length of the name (1), name, length of the scope (2), scope, signature (64) over <see cref="SignedBytes"/>' <c>Grant</c>.
/// Texts are UTF-8.
/// </remarks>
public sealed record ClientGrant
{
    /// <summary>Maximum name length, in bytes.</summary>
    public const int MaxNameBytes = 64;

    /// <summary>Maximum scope length, in bytes.</summary>
    public const int MaxScopeBytes = 1024;

    internal const int MaxBytes = Fixed + MaxNameBytes + MaxScopeBytes;

    private const byte Version = 1;
    private const int Fixed = 1 + (2 * BatchProof.KeySize) + 1 + 8 + 1 + 2 + BatchProof.SignatureSize;

    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private ClientGrant(ReadOnlyMemory<byte> encoded)
    {
        Encoded = encoded;
        OwnerBytes = Authority;
    }

    /// <summary>
    /// The id of the member to which the client belongs, in lower-case hexadecimal digits: normally the member's first authority key. Check
    /// ownership against this value. No other member can copy it, and it stays the same when the member replaces its key.
    /// </summary>
    /// <remarks>Only the chain knows the id. Outside a state machine, this is the <see cref="Authority"/>.</remarks>
    public string Owner { get => field ?? AuthorityKey; private init; }

    /// <summary>The name under which the chain lists the <see cref="Owner"/>, such as <c>alpha</c>. No other member can have it.</summary>
    /// <remarks>It equals <see cref="Owner"/> until the chain lists a name, and outside a state machine.</remarks>
    [JsonIgnore]
    public string OwnerName { get => field ?? Owner; private init; }

    /// <summary>
    /// Whether the caller is an observer that reads its own replica. Only queries and the change feed have such a caller. No grant of an
    /// authority can set this, whatever its name.
    /// </summary>
    /// <remarks>
    /// <see cref="Owner"/>, <see cref="OwnerName"/> and <see cref="Name"/> are then <c>observer:</c> and a name, which is no member's id or
    /// name. That holds for a member's own observer too.
    /// </remarks>
    [JsonIgnore]
    public bool IsObserver { get; private init; }

    /// <summary>The client's name. Any authority can issue any name, so it identifies a client only with <see cref="Owner"/>.</summary>
    public required string Name { get; init; }

    /// <summary>The permitted operations.</summary>
    public required ClientRights Rights { get; init; }

    /// <summary>Extent of the rights: a key prefix for the key-value store, any text for other state machines. Empty means all.</summary>
    public required string Scope { get; init; }

    /// <summary>Expiry, in block time.</summary>
    public required DateTimeOffset Expiry { get; init; }

    /// <summary>The client's Ed25519 public key, which signs the use of the grant.</summary>
    public ReadOnlyMemory<byte> ClientKey => Encoded.Slice(1 + BatchProof.KeySize, BatchProof.KeySize);

    /// <summary>The authority's Ed25519 public key.</summary>
    public ReadOnlyMemory<byte> Authority => Encoded.Slice(1, BatchProof.KeySize);

    /// <summary>The grant as it is signed and sent.</summary>
    public ReadOnlyMemory<byte> Encoded { get; }

    /// <summary>The <see cref="Authority"/> in lower-case hexadecimal digits.</summary>
    internal string AuthorityKey => field ??= Convert.ToHexStringLower(Authority.Span);

    internal ReadOnlyMemory<byte> OwnerBytes { get; private init; }

    /// <summary>The owners of the epoch, for the calls of a state machine that have a grant and no context.</summary>
    internal EpochOwners EpochOwners { get; private init; } = EpochOwners.None;

    internal Digest Digest => Digest.Of(Encoded.Span);

    private ReadOnlySpan<byte> Signed => Encoded.Span[..^BatchProof.SignatureSize];

    /// <summary>The default rule: commands need the write right, and queries the read right.</summary>
    internal string? WhyLacksRight(bool isQuery) =>
        Rights.HasFlag(isQuery ? ClientRights.Read : ClientRights.Write) ? null : $"{Name} may not {(isQuery ? "read" : "write")}";

    /// <summary>Creates and signs a grant.</summary>
    /// <param name="chain">The chain.</param>
    /// <param name="authority">The authority's public key.</param>
    /// <param name="client">The client's public key.</param>
    /// <param name="name">The client's name, 1 to 64 bytes.</param>
    /// <param name="rights">The permitted operations.</param>
    /// <param name="scope">Extent of the rights; empty means all.</param>
    /// <param name="expiry">End of validity.</param>
    /// <param name="sign">Signs with the authority's key.</param>
    /// <exception cref="ArgumentException">The name is empty, name or scope is too long, or rights or expiry are invalid.</exception>
    internal static ClientGrant Create(
        ChainId chain,
        ReadOnlySpan<byte> authority,
        ReadOnlySpan<byte> client,
        string name,
        ClientRights rights,
        string scope,
        DateTimeOffset expiry,
        Func<byte[], Signature> sign)
    {
        var (nameBytes, scopeBytes) = (Strict.GetBytes(name), Strict.GetBytes(scope));
        if (nameBytes.Length is 0 or > MaxNameBytes)
            throw new ArgumentException($"A name has 1 to {MaxNameBytes} bytes, this one {nameBytes.Length}.", nameof(name));
        if (scopeBytes.Length > MaxScopeBytes)
            throw new ArgumentException($"A scope has at most {MaxScopeBytes} bytes, this one {scopeBytes.Length}.", nameof(scope));
        var encoded = new byte[Fixed + nameBytes.Length + scopeBytes.Length];
        var writer = new CanonicalWriter(encoded);
        writer.Byte(Version);
        writer.Bytes(authority);
        writer.Bytes(client);
        writer.Byte((byte)rights);
        writer.Int64(expiry.ToUnixTimeSeconds());
        writer.Byte((byte)nameBytes.Length);
        writer.Bytes(nameBytes);
        writer.UInt16((ushort)scopeBytes.Length);
        writer.Bytes(scopeBytes);
        writer.Bytes(sign(SignedBytes.Grant(chain, Digest.Of(encoded.AsSpan(0, writer.Length)))).Bytes.Span);
        return TryDecode(encoded) ?? throw new ArgumentException($"No grant has the rights {rights} until {expiry:O}.", nameof(rights));
    }

    /// <summary>The caller of an observer's own queries. It has no keys and no signature, so it is invalid anywhere else.</summary>
    internal static ClientGrant OfObserver(string name)
    {
        Span<byte> noKey = stackalloc byte[BatchProof.KeySize];
        var unsigned = Create(
            default, noKey, noKey, $"observer:{name}", ClientRights.Read, scope: "", DateTimeOffset.MaxValue,
            _ => new Signature(new byte[BatchProof.SignatureSize]));
        return unsigned with { IsObserver = true, Owner = unsigned.Name };
    }

    /// <summary>Decodes untrusted bytes without verifying the signature; null if malformed.</summary>
    public static ClientGrant? TryDecode(ReadOnlyMemory<byte> encoded)
    {
        var reader = new CanonicalReader(encoded.Span);
        var version = reader.Byte();
        reader.Take(2 * BatchProof.KeySize);
        var rights = (ClientRights)reader.Byte();
        var expiry = reader.Int64();
        var name = reader.Take(reader.Byte());
        var scope = reader.Take(reader.UInt16());
        reader.Take(BatchProof.SignatureSize);
        if (!reader.AtEnd || version != Version || rights is < ClientRights.None or > (ClientRights)7
            || name.Length is 0 or > MaxNameBytes || scope.Length > MaxScopeBytes
            || expiry < 0 || expiry > DateTimeOffset.MaxValue.ToUnixTimeSeconds())
        {
            return null;
        }

        try
        {
            return new ClientGrant(encoded)
            {
                Name = Strict.GetString(name),
                Rights = rights,
                Scope = Strict.GetString(scope),
                Expiry = DateTimeOffset.FromUnixTimeSeconds(expiry),
            };
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }

    /// <summary>This grant with the <see cref="Owner"/> that an epoch gives its authority.</summary>
    internal ClientGrant BoundTo(EpochOwners owners)
    {
        if (IsObserver)
            return this with { EpochOwners = owners };
        var (id, name) = owners.Of(AuthorityKey);
        return this with { Owner = id, OwnerName = name, OwnerBytes = Convert.FromHexString(id), EpochOwners = owners };
    }

    internal bool IsSigned(ChainId chain, SignatureCheck verify) =>
        verify(Authority.Span, SignedBytes.Grant(chain, Digest.Of(Signed)), Encoded.Span[^BatchProof.SignatureSize..]);

    /// <inheritdoc/>
    public bool Equals(ClientGrant? other) => other is not null && Encoded.Span.SequenceEqual(other.Encoded.Span);

    /// <inheritdoc/>
    public override int GetHashCode() => Digest.GetHashCode();

    /// <summary>Rules may store this text, so it never gets further members.</summary>
    public override string ToString() => $"ClientGrant {{ Owner = {Owner}, Name = {Name}, Rights = {Rights}, Scope = {Scope}, "
        + $"Expiry = {Expiry}, ClientKey = {ClientKey}, Authority = {Authority}, Encoded = {Encoded} }}";
}

/// <summary>Verifies a signature with an Ed25519 public key. It must not throw for any input.</summary>
internal delegate bool SignatureCheck(ReadOnlySpan<byte> key, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature);

/// <summary>A client's permissions.</summary>
[Flags]
public enum ClientRights
{
    /// <summary>No permissions.</summary>
    None = 0,

    /// <summary>Read the state.</summary>
    Read = 1,

    /// <summary>Change the state.</summary>
    Write = 2,

    /// <summary>Revoke other clients' rights. From typed format 2, only those that the same authority has granted.</summary>
    Administer = 4,
}

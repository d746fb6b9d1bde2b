namespace HotStuff.PrivateValues;

/// <summary>Connections between the members' hosts, on which both sides prove the fingerprints of their contacts.</summary>
internal interface IValueNetwork : IAsyncDisposable
{
    /// <summary>The SHA-256 of this host's certificate.</summary>
    string Fingerprint { get; }

    /// <summary>Starts to serve, and returns the contact to publish.</summary>
    Task<Contact> ListenAsync(ValueServer server, CancellationToken cancellation);

    /// <summary>Sends a request to a host, and returns the response.</summary>
    /// <exception cref="TransferException">The member cannot be reached, or has rejected the request.</exception>
    Task<Stream> FetchAsync(Source holder, FetchRequest request, CancellationToken cancellation);
}

/// <summary>A host that can be asked for values. The slot is its position among its member's contacts.</summary>
internal sealed record Source(string Id, string Name, Contact Contact, int Slot = 0, bool IsOwnMember = false);

/// <summary>A failure of another member. The message has nothing that the member has chosen, so it may be logged.</summary>
internal sealed class TransferException(string message) : HotStuffException(message);

internal enum Presence : byte
{
    Absent = 0,

    /// <summary>The host has the value, and will keep it.</summary>
    Present = 1,

    /// <summary>The host has recorded that the member's copy was erased or revoked.</summary>
    Erased = 2,
}

/// <summary>
/// Asks for values of one sender. For each id, the response has a byte that is 1 if the salt and the value follow, and otherwise 0. The
/// chain has the lengths. With <c>OnlyPresence</c>, which only a member's own hosts use, the byte is a <see cref="Presence"/>.
/// </summary>
internal sealed record FetchRequest(string Reader, string Sender, ImmutableArray<Guid> Values, bool OnlyPresence = false)
{
    public const int MaxBytes = HeadBytes + (ValueRules.MaxIds * Ids.Bytes);

    private const int HeadBytes = (2 * Ids.MemberBytes) + 1;

    /// <summary>How many bytes of the first salt and value to leave out.</summary>
    public int Offset { get; init; }

    /// <summary>See <see cref="HostGrants"/>.</summary>
    public byte[] Proof { get; init; } = [];

    public static FetchRequest? TryRead(byte[] bytes) => bytes.Length is > HeadBytes and <= MaxBytes && bytes.Length % Ids.Bytes == 1
        ? new FetchRequest(
            Convert.ToHexStringLower(bytes, 0, Ids.MemberBytes),
            Convert.ToHexStringLower(bytes, Ids.MemberBytes, Ids.MemberBytes),
            [.. bytes[HeadBytes..].Chunk(Ids.Bytes).Select(id => Ids.Read(id)).Distinct()],
            OnlyPresence: bytes[HeadBytes - 1] != 0)
        : null;

    public byte[] ToBytes() =>
    [
        .. Convert.FromHexString(Reader), .. Convert.FromHexString(Sender), OnlyPresence ? (byte)1 : (byte)0,
        .. Values.SelectMany(Ids.BytesOf),
    ];
}

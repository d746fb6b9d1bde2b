using HotStuff.Consensus;

namespace HotStuff.PrivateValues;

/// <summary>Encodes a member's contacts, oldest first: the port (2), fingerprint (32), replica or -1 (4), and a flag (1) of each.</summary>
internal static class ContactList
{
    public const int Max = 16;

    private const int FingerprintBytes = 32;
    private const int Bytes = 2 + FingerprintBytes + 4 + 1;

    public static ImmutableArray<Contact> Read(byte[]? bytes) => [.. (bytes ?? []).Chunk(Bytes).Select(ReadOne)];

    public static byte[] ToBytes(IEnumerable<Contact> contacts) => [.. contacts.SelectMany(BytesOf)];

    private static Contact ReadOne(byte[] bytes)
    {
        var reader = new CanonicalReader(bytes);
        var (port, fingerprint, replica) = (reader.UInt16(), Convert.ToHexStringLower(reader.Take(FingerprintBytes)), reader.Int32());
        return new Contact(port, fingerprint, replica < 0 ? null : replica, IsLeaving: reader.Byte() != 0);
    }

    private static byte[] BytesOf(Contact contact)
    {
        var bytes = new byte[Bytes];
        var writer = new CanonicalWriter(bytes);
        writer.UInt16((ushort)contact.Port);
        writer.Bytes(Convert.FromHexString(contact.Fingerprint));
        writer.Int32(contact.Replica ?? -1);
        writer.Byte(contact.IsLeaving ? (byte)1 : (byte)0);
        return bytes;
    }
}

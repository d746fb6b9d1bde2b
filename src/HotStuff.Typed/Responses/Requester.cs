using System.Buffers.Binary;
using System.Text;

namespace HotStuff.Typed;

/// <summary>The owner of a stored response from typed format 2.</summary>
/// <param name="Caller">Separates request ids: a digest of the grant's owner and name. Empty on chains without authorities.</param>
/// <param name="Accounts">
/// The accounts that pay for the response, one after the other. An authority can issue any number of names, so it pays as well as the name.
/// On chains without authorities, the session pays.
/// </param>
internal readonly record struct Requester(byte[] Caller, byte[] Accounts)
{
    public const int AccountBytes = 16;

    /// <summary>The part of <see cref="Caller"/> that fits into keys.</summary>
    public ReadOnlySpan<byte> IdScope => Caller.AsSpan(0, Math.Min(Caller.Length, AccountBytes));

    /// <summary>The account of the grant's owner. Empty on chains without authorities, whose clients count as one member.</summary>
    public ReadOnlySpan<byte> Member => IdScope.Length == 0 ? [] : Accounts.AsSpan(0, AccountBytes);

    public static Requester Of(in CommandContext context)
    {
        if (context.Grant is not { } grant)
        {
            var session = new byte[AccountBytes];
            BinaryPrimitives.WriteUInt128BigEndian(session, context.Client.Value);
            return new Requester([], session);
        }

        var name = Fingerprint.OfBytes([.. grant.OwnerBytes.Span, .. Encoding.UTF8.GetBytes(grant.Name)]);
        // Its member can give another key the same name. That key must not store responses that the first would take for its own.
        var isNamedByKey = context.TypedFormat >= 6 && grant.Name.Length == 2 * grant.ClientKey.Length
            && grant.Name.Equals(Convert.ToHexString(grant.ClientKey.Span), StringComparison.OrdinalIgnoreCase);
        var caller = isNamedByKey ? Fingerprint.OfBytes([.. grant.OwnerBytes.Span, 0xff, .. grant.ClientKey.Span]) : name;
        return new Requester(caller, [.. grant.OwnerBytes.Span[..AccountBytes], .. name.AsSpan(0, AccountBytes)]);
    }
}

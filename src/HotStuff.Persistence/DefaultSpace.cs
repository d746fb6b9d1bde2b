using Akka.Configuration;
using HotStuff.Client;

namespace HotStuff.Persistence;

/// <summary>Chooses the space of an application that has set none.</summary>
/// <remarks>
/// Only the epochs decide, never the data in a space. Any member can write to a space without an id in its name, and could otherwise steer
/// the choice or block a start. Besides, nobody can tell whose events such a space has, or list its leases. See also
/// <see cref="RenameGuard"/>.
/// </remarks>
internal static class DefaultSpace
{
    // Clients of 0.6.0 and earlier use the bare name, and cannot run on a chain of this format.
    private const int FirstFormatWithOwnSpaces = 5;

    /// <summary>What a member's id and the slash add to the name.</summary>
    public static readonly string LongestPrefix = new('0', 65);

    /// <exception cref="ConfigurationException">The application may have data elsewhere, so its user must choose.</exception>
    public static string Of(string system, ClientMember? member) => member switch
    {
        null or { FirstTypedFormat: < FirstFormatWithOwnSpaces, IsAlone: true } => system,
        { FirstTypedFormat: < FirstFormatWithOwnSpaces } => throw new ConfigurationException(
            $"set {StoreSettings.Section}.space, because this chain has several authorities and is older than typed format 5. "
            + $"If the application has run without that setting, its data is in \"{system}\", to which every member can write. "
            + $"Otherwise use \"{member.Id}/{system}\", to which only your clients can write"),
        { JoinedUnnamed: true } => throw new ConfigurationException(
            $"set {StoreSettings.Section}.space, because an epoch has added this grant's authority as a new member without a name. "
            + $"A new application uses \"{member.Id}/{system}\". If yours has run with another authority key, use its earlier space; "
            + "to keep writing there, replace that key with epoch draft --replace-authority"),
        _ => $"{member.Id}/{system}",
    };
}

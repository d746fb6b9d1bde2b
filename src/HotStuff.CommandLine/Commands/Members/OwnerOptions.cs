using System.CommandLine;
using System.Globalization;
using HotStuff.Consensus;

namespace HotStuff.CommandLine;

/// <summary>The options of <c>epoch draft</c> that change the list of owners, and no replica.</summary>
internal sealed class OwnerOptions
{
    private readonly Option<string[]> _replace = NewOption.RepeatableText(
        "--replace-authority", "Gives an owner a new public authority key; it keeps its data and request ids; can be repeated", "NAME=KEY");

    private readonly Option<bool> _list = NewOption.Flag(
        "--list-owners", "Starts the list of owners from the founders' member files; --replace-authority and --owner do so too");

    private readonly Option<string[]> _owners = NewOption.RepeatableText(
        "--owner", "Lists a current owner: its member file, or NAME=KEY,I,J with its authority and its replicas; can be repeated", "OWNER");

    public Option<string?> VouchFor { get; } = NewOption.OptionalText(
        "--vouch-for", "The owners that get new keys without their own approval, because they have lost their replica's key", "NAME,NAME");

    public IReadOnlyList<Option> Changes => [_replace, _list, _owners];

    public OwnerChanges Read(ParseResult arguments)
    {
        var isDeclared = (arguments.GetValue(_owners) ?? []).ToLookup(
            text => text.Split('=', 2) is [var name, _] && ListedOwner.IsName(name));
        return new OwnerChanges
        {
            ListsFounders = arguments.GetValue(_list),
            Filed = [.. isDeclared[false].Select(Member.Load).Select(UnverifiedMember.Of)],
            Declared = [.. isDeclared[true].Select(text => ReadOwner(_owners, text))],
            Authorities = [.. (arguments.GetValue(_replace) ?? []).Select(text => ReadNamedKey(_replace, text))],
            VouchedFor = HostNames.Split(arguments.GetValue(VouchFor) ?? ""),
        };
    }

    private static (string Name, string Key) ReadNamedKey(Option option, string text) => text.Split('=', 2) is [var name, var key]
        ? (name, Convert.ToHexStringLower(PublicKeys.Read($"the key in {option.Name}", key)))
        : throw ProblemException.Usage($"{option.Name} is '{text}'; allowed: NAME=KEY, with an owner's name and a public key");

    /// <summary>Parses <c>NAME=KEY,I,J</c>.</summary>
    public static ListedOwner ReadOwner(Option option, string text)
    {
        var parts = text.Split(',');
        var (name, key) = ReadNamedKey(option, parts[0]);
        var replicas = parts[1..].Select(part => int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
            ? new ReplicaId(index)
            : throw ProblemException.Usage($"{option.Name} has '{part}' after the key; allowed: the numbers of the owner's replicas"));
        return new ListedOwner(key, name, [key], [.. replicas.Order()]);
    }
}

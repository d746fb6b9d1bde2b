using System.CommandLine;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>The options with which a salvage shuts out stolen keys before the chain runs its first command.</summary>
internal sealed class SalvageKeyOptions
{
    private readonly OwnerOptions _owners = new();
    private readonly HsmOption _hsm = HsmOption.ForReplicas("the keys of --rotate");
    private readonly Option<string?> _remove = NewOption.OptionalText("--remove", "The replicas or observers to remove, by number", "I,J");
    private readonly Option<string?> _rotate = NewOption.OptionalText("--rotate", "The replicas that get new keys, by number", "I,J");
    private readonly Option<string[]> _revoke = NewOption.RepeatableText(
        "--revoke", "Revokes a client's public key for all authorities, or the key of a grant file for its own; can be repeated", "KEY");

    private readonly Option<bool> _keepOld = NewOption.Flag(
        "--keep-old-keys", "Does not repeat the revocations and new keys of the blocks that are given up, as when a thief made them");

    public Option[] All => [_revoke, .. _owners.Changes, _owners.VouchFor, _remove, _rotate, _keepOld, _hsm.Option, _hsm.Adopted];

    public bool KeepsOldKeys(ParseResult arguments) => arguments.GetValue(_keepOld);

    public DraftedValidators MembersAfter(ParseResult arguments, EpochConfiguration current) =>
        new ValidatorChanges { Removed = arguments.GetValue(_remove), Rotated = arguments.GetValue(_rotate), Token = _hsm.Read(arguments) }
            .Make(current);

    public OwnerChanges Owners(ParseResult arguments, Genesis genesis) => _owners.Read(arguments) with { Founders = genesis.Founders };

    public List<Revocation> Revocations(ParseResult arguments) => [.. (arguments.GetValue(_revoke) ?? []).Select(Read)];

    private Revocation Read(string given) => File.Exists(given) && GrantFile.Load(given) is var grant
        ? new Revocation(Convert.ToHexStringLower(grant.ClientKey.Span), grant.AuthorityKey)
        : new Revocation(Convert.ToHexStringLower(PublicKeys.Read(_revoke.Name, given)), Authority: null);
}

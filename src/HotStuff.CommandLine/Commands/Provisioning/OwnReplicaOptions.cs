using System.CommandLine;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>The options of <c>provision</c> for one owner's replica on an existing chain.</summary>
internal sealed class OwnReplicaOptions
{
    private readonly Option<string?> _genesis = CommonOptions.Genesis(
        "Provisions only your own replica of this chain, instead of a new cluster on --hosts");

    private readonly Option<string?> _key = NewOption.OptionalText("--key", "With --genesis: your replica's key file", "FILE");
    private readonly Option<string?> _epoch = NewOption.OptionalText(
        "--epoch", "With --genesis: the epoch file that has your replica, if it joined or got new keys later", "FILE");

    private readonly Option<string?> _authority = NewOption.OptionalText(
        "--authority", "With --genesis: your authority's key file, to sign grants for your first client and your program", "FILE");

    private readonly Option<string[]> _fingerprints = NewOption.RepeatableText(
        "--fingerprint", "With --genesis: stops unless the file has this fingerprint, or --epoch this digest; can be repeated", "TEXT");

    public IReadOnlyList<Option> All => [_genesis, _key, _epoch, _authority, _fingerprints];

    /// <summary>Reads and checks the files; null without <c>--genesis</c>.</summary>
    public OwnReplica? Read(ParseResult arguments)
    {
        if (arguments.GetValue(_genesis) is not { } genesisFile)
        {
            return All.FirstOrDefault(arguments.IsGiven) is { } option
                ? throw ProblemException.Usage($"{option.Name} is only for provision {_genesis.Name}")
                : null;
        }

        var keyFile = arguments.GetValue(_key)
            ?? throw ProblemException.Usage($"{_key.Name} is missing; {_genesis.Name} needs the key file that hotstuff member check wrote");
        var genesis = Genesis.Load(genesisFile);
        var members = genesis.Founders.Select(one => one.Verify(genesisFile));
        var founding = ChainOffer.Of(genesisFile, genesis.Terms, [.. members]);
        var epochFile = arguments.GetValue(_epoch);
        var next = epochFile is null ? null : NextEpoch.Load(epochFile);
        if (next is not null && next.Configuration.ChainId != genesis.ChainId)
            throw ProblemException.Usage($"{epochFile} and {genesisFile} belong to different chains");

        var trusted = EpochChain.TrustedBy(genesis).Latest;
        var latest = next?.Configuration.Epoch > trusted.Epoch ? next.Configuration : trusted;
        // The replica's terms come from the latest epoch, so that must be the one that the fingerprint or digest stands for.
        if (arguments.IsGiven(_fingerprints) && !(genesis.Moves.IsEmpty && (next?.Describes(latest) ?? genesis.Handovers.IsEmpty)))
        {
            throw ProblemException.Usage(genesis.Moves.IsEmpty
                ? $"{genesisFile} has later epochs, which {_fingerprints.Name} cannot confirm without the last one's file as {_epoch.Name}"
                : $"{genesisFile} has new addresses, which {_fingerprints.Name} cannot confirm");
        }

        var (file, offer) = next is null ? (genesisFile, founding) : (epochFile, ChainOffer.Of(next));
        foreach (var typed in arguments.GetValue(_fingerprints) ?? [])
            Fingerprint.Require(file!, offer.Fingerprint, typed);

        var keys = ReplicaKeyFile.Read(keyFile, genesis.ChainId, latest.Signatures, Pkcs11Hsm.Shared);
        var validator = latest.Terms.Nodes.FirstOrDefault(one => one.Replica == keys.Replica && keys.HasKeysOf(one))
            ?? throw ProblemException.Usage(
                $"{keyFile} has the keys of no replica in {file}; a replica that joined or got new keys later needs its {_epoch.Name}");
        return new OwnReplica(genesis, founding, next, latest, genesis.Moves.Apply(validator), keys, arguments.GetValue(_authority));
    }
}

/// <summary>One owner's replica on an existing chain.</summary>
internal sealed record OwnReplica(
    Genesis Genesis,
    ChainOffer Founding,
    NextEpoch? Epoch,
    EpochConfiguration Latest,
    Validator Validator,
    ReplicaKeys Keys,
    string? AuthorityFile)
{
    public ClientKey? LoadAuthority()
    {
        if (AuthorityFile is null)
            return null;
        var authority = ClientKey.Load(AuthorityFile, Pkcs11Hsm.Shared);
        if (Latest.Limits.Authorities?.Contains(authority.PublicKey.Span) == true)
            return authority;
        authority.Dispose();
        throw ProblemException.Usage($"{AuthorityFile} is no authority of this chain in epoch {Latest.Epoch.Number}; "
            + "if a later epoch has added it, name that epoch's file with --epoch");
    }
}

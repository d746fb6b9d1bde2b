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
        var founding = ChainOffer.Load(genesisFile);
        if (!founding.IsGenesis || founding.NeedsCeremony)
            throw ProblemException.Usage($"{genesisFile} is an epoch file or an unfinished draft; allowed: a complete genesis file");
        var genesis = new Genesis(genesisFile, founding.Terms);
        var epochFile = arguments.GetValue(_epoch);
        var next = epochFile is null ? null : NextEpoch.Load(epochFile);
        if (next is not null && next.Configuration.ChainId != genesis.ChainId)
            throw ProblemException.Usage($"{epochFile} and {genesisFile} belong to different chains");

        var (file, offer) = next is null ? (genesisFile, founding) : (epochFile, ChainOffer.Of(next));
        foreach (var typed in arguments.GetValue(_fingerprints) ?? [])
            Fingerprint.Require(file!, offer.Fingerprint, typed);

        var keys = ReplicaKeyFile.Read(keyFile, genesis.ChainId, genesis.Signatures);
        var validator = offer.Terms.Nodes.FirstOrDefault(one => one.Replica == keys.Replica && keys.HasKeysOf(one))
            ?? throw ProblemException.Usage(
                $"{keyFile} has the keys of no replica in {file}; a replica that joined or got new keys later needs its {_epoch.Name}");
        return new OwnReplica(genesis, founding, next, validator, keys, arguments.GetValue(_authority));
    }
}

/// <summary>One owner's replica on an existing chain.</summary>
internal sealed record OwnReplica(
    Genesis Genesis, ChainOffer Founding, NextEpoch? Epoch, Validator Validator, ReplicaKeys Keys, string? AuthorityFile)
{
    public ClientKey? LoadAuthority()
    {
        if (AuthorityFile is null)
            return null;
        var authority = ClientKey.Load(AuthorityFile);
        if ((Epoch?.Configuration.Limits ?? Genesis.Limits).Authorities?.Contains(authority.PublicKey.Span) == true)
            return authority;
        authority.Dispose();
        throw ProblemException.Usage($"{AuthorityFile} is no authority of this chain; only an epoch can add one");
    }
}

using System.CommandLine;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Offline;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff epoch approve</c>: shows what the next epoch changes, and signs its file with replica keys.</summary>
internal sealed class EpochApproveCommand : FileCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "The next epoch's file" };
    private readonly Option<string[]> _keys = new("--key")
    {
        Description = "The key file of a replica in the current or the next epoch; can be repeated",
        HelpName = "FILE",
        Required = true
    };
    private readonly Option<string[]> _merge = new("--merge")
    {
        Description = "Merges the approvals from another operator's copy of the epoch file",
        HelpName = "FILE"
    };

    private readonly Option<string?> _digest = NewOption.OptionalText(
        "--digest", "Signs, without asking, only if the file has this digest, which epoch review prints", "DIGEST");

    private readonly Option<string?> _vouchFor = NewOption.OptionalText(
        "--vouch-for", "The owners that cannot sign their new keys, and with which you have confirmed the digest", "NAME,NAME");

    private readonly RestoredOption _restored = new("For a salvage: the id that your own hotstuff restore --lost-chain has printed");
    private readonly Option<string[]> _own = OpenCopies.OwnOption();
    private readonly Option<bool> _keepOld = NewOption.Flag(
        "--keep-old-keys", "For a salvage: signs although it does not repeat the revocations that your restore has given up");

    private readonly Option<bool> _yes = Confirmation.YesOption();
    private readonly CurrentReplicas _current = new("Your own copy of the genesis file; by default genesis.json beside the key file");

    public EpochApproveCommand()
        : base("approve", "Lists everything that the next epoch changes, asks for confirmation, and signs it with replica keys.")
    {
        Add(_file);
        Add(_keys, _merge, _digest, _vouchFor, _restored.Option, _own, _keepOld, _yes);
        _current.AddTo(this);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff epoch approve epoch-1.json --key replica-1.key",
        "hotstuff epoch approve epoch-1.json --key replica-1.key --genesis genesis.json --digest DIGEST",
        "hotstuff epoch approve next.json --key replica-1.key --merge from-alice/epoch-1.json"
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CommandFiles files, CancellationToken cancellationToken)
    {
        // The file is read once, so that replacing it after the review changes nothing.
        var file = arguments.GetRequiredValue(_file);
        var next = NextEpoch.Load(file);
        if (EpochReview.WhyNotReviewed(next, arguments.GetValue(_digest)) is { } swapped)
            throw new ProblemException($"{file}: {swapped}");
        foreach (var other in arguments.GetValue(_merge) ?? [])
            next = next.Merge(NextEpoch.Load(other));
        var keys = arguments.GetRequiredValue(_keys)
            .Select(key => (File: key, Own: ReplicaKeyFile.Read(key, next.Configuration, Pkcs11Hsm.Shared))).ToList();

        var genesis = _current.IsGiven(arguments) ? null : GenesisBeside(arguments.GetRequiredValue(_keys), next);
        var chain = _current.IsGiven(arguments) || genesis is not null ? _current.Read(arguments, genesis) : null;
        var current = await ShowAsync(chain, _current.IsGiven(arguments), file, next, cancellationToken);
        var founders = chain?.Genesis.Founders ?? [];
        var vouchedFor = HostNames.Split(arguments.GetValue(_vouchFor) ?? "");
        if (OwnerRules.WhyNotApprove(current?.Terms, next.Configuration.Terms, founders, vouchedFor) is { } unproven)
            throw new ProblemException($"{file}: {unproven}");
        var salvage = CheckSalvage(arguments, chain, file, next, files, cancellationToken);
        if (!arguments.GetValue(_yes) && arguments.GetValue(_digest) is null)
        {
            if (!Confirmation.IsPossible)
                throw new ProblemException(Confirmation.Missing);
            using var keyboard = new Keyboard();
            if (!await Confirmation.AskAsync(keyboard, cancellationToken))
                throw new ProblemException("nothing was signed");
        }

        foreach (var (key, own) in keys)
        {
            Renew(key, own, next, file);
            using var signer = own.CreateSigner();
            if (current is not null && !IsListed(signer, current) && !IsListed(signer, next.Configuration))
                throw new ProblemException($"{key} is not a key of {own.Replica} in epoch {current.Epoch.Number} or the next one");
            salvage = salvage?.Approve(signer);
            next = salvage?.Next ?? next.Approve(signer);
        }

        next.Save(file);
        Console.Out.WriteLine(EpochReview.ApprovedBy(next, current, founders, keys.Select(key => key.Own.Replica)));
        var names = EpochReview.NamesIn(next.Configuration.Terms, founders);
        if (((current is null ? next.MissingOfItsOwn : next.ProblemWith(current, names)) ?? salvage?.Missing) is { } missing)
            Console.Out.WriteLine(missing);
        else if (salvage is not null)
            Console.Out.WriteLine("No approval is missing: each member gives this file to hotstuff restore --salvage and starts.");
        return ExitCode.Ok;
    }

    private static bool IsListed(ReplicaSigner signer, EpochConfiguration epoch) =>
        epoch.FindNode(signer.Replica)?.IdentityKey == signer.IdentityKey;

    /// <summary>Holds a salvage against the member's own restore, and warns of what else it has. Null for any other change.</summary>
    private VerifiedSalvage? CheckSalvage(
        ParseResult arguments, ClientOptions? chain, string file, NextEpoch next, CommandFiles files, CancellationToken cancellation)
    {
        var restores = _restored.Read(arguments);
        if (next.Configuration.Salvage is null)
        {
            return restores.Count > 0 || arguments.IsGiven(_own)
                ? throw ProblemException.Usage("--restored and --own are only for a salvage")
                : null;
        }

        if (chain is null || restores.Count == 0)
            throw ProblemException.Usage("a salvage needs --genesis, and --restored with the id that your own restore has printed");
        var salvage = VerifiedSalvage.Of(file, chain.Genesis, next);
        var reasons = restores.Select(id => salvage.WhyNotFor(id) ?? (arguments.GetValue(_keepOld) ? null : salvage.WhyRevives(id)));
        if (reasons.FirstOrDefault(why => why is not null) is { } other)
            throw new ProblemException($"{file} was not signed, because {other}");
        using var copies = new OpenCopies(chain, files, cancellation) { Own = OwnKnowledge.RememberedWith(chain.Genesis) };
        copies.AddOwn(arguments.GetValue(_own) ?? []);
        copies.Report(copies.Own.Losses(chain.Genesis, salvage.Kept, salvage.Decision.From, files.Progress, next.Configuration));
        return salvage;
    }

    /// <summary>Prints the changes, or all terms if the current epoch is unknown. Returns that epoch.</summary>
    private static async Task<EpochConfiguration?> ShowAsync(
        ClientOptions? chain, bool isNamed, string file, NextEpoch next, CancellationToken cancellationToken)
    {
        var previous = chain is not null
            ? await PreviousEpoch.FindAsync(chain, file, next, cancellationToken)
            : new PreviousEpoch(null, "the chain's genesis.json is not beside the key file; name your own copy with --genesis");
        if (isNamed && previous.Configuration is null)
            throw new ProblemException(previous.WhyUnknown);

        Console.Out.WriteLine(EpochReview.Headline(Printable.Of(file), next));
        var terms = next.Configuration.Terms;
        Terminal.Lines(previous.Configuration is { } current
            ? EpochReview.Changes(current.Terms, terms, previous.Founders)
            : [.. EpochReview.AllTerms(terms), $"warning: the changes cannot be listed, so check every term: {previous.WhyUnknown}"]);
        return previous.Configuration;
    }

    /// <summary>
    /// Looks only in the folder of the keys. The chain id does not cover addresses, so a genesis file that came with the draft could hide
    /// a changed host.
    /// </summary>
    private static Genesis? GenesisBeside(string[] keyFiles, NextEpoch next)
    {
        if (keyFiles.Select(key => Path.GetDirectoryName(Path.GetFullPath(key))).Distinct(StringComparer.Ordinal).ToList() is not [{ } own])
            return null;
        try
        {
            var genesis = Genesis.Load(new ClusterDirectory(own).GenesisFile);
            return genesis.ChainId == next.Configuration.ChainId ? genesis : null;
        }
        catch (ConfigurationProblemException)
        {
            return null;
        }
    }

    /// <summary>
    /// Completes the replica's key file for the next epoch with its new share. A replica must hold that share before it approves, because
    /// too many missing shares would halt the chain.
    /// </summary>
    private static void Renew(string key, ReplicaKeys keys, NextEpoch next, string file)
    {
        var epoch = next.Configuration;
        if (RenewedKeyFile.Complete(key, keys, epoch, RenewedKeyFile.ShareFileOf(file, keys.Replica)) is { } renewed)
            Console.Out.WriteLine(
                $"{renewed}: private, for {keys.Replica} only; its node switches to it when epoch {epoch.Epoch.Number} starts");
    }
}

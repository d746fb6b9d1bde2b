using System.CommandLine;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff member check</c>: verifies a genesis or epoch file for one owner, and writes its replica's key file.</summary>
internal sealed class MemberCheckCommand : HostCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "The assembled genesis file, or the epoch file that admits you" };
    private readonly Option<string> _key = NewOption.Text(
        "--key", "Your private file from member create; the replica's key file is written next to it", MemberKey.FileName, "FILE");

    private readonly Option<string?> _exchange = NewOption.OptionalText(
        "--exchange", "For bls signatures: the directory for the key ceremony's public messages, shared or copied between members", "DIR");

    private readonly Option<string?> _without = NewOption.OptionalText(
        "--without", "With --exchange: continues the ceremony without these replicas; all members must agree", "I,J");

    private readonly Option<double?> _wait = NewOption.OptionalSeconds(
        "--wait", "With --exchange: waits this long for the other members, and fails if the keys are not ready by then", 0.1, 86400);

    public MemberCheckCommand()
        : base("check", "Verifies a genesis or epoch file against your keys, and shows its terms and the fingerprint to compare.")
    {
        Arguments.Add(_file);
        Add(_key, _exchange, _without, _wait);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff member check genesis.json",
        "hotstuff member check genesis.json --exchange /mnt/shared/ceremony --wait 600s",
        "hotstuff member check epoch-1.json",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var file = arguments.GetRequiredValue(_file);
        var own = MemberKey.Load(arguments.GetRequiredValue(_key));
        var offer = ChainOffer.Load(file);
        if (offer is { IsGenesis: true, Founders: [] })
            throw ProblemException.Usage($"{file} contains no member files; allowed: a file from hotstuff member assemble");
        var seat = offer.SeatOf(file, own.Member);
        var keyFile = Path.Combine(Path.GetDirectoryName(arguments.GetRequiredValue(_key))!, $"replica-{seat.Replica.Index}.key");
        if (Ceremony(arguments, file, offer, seat, keyFile) is { } ceremony)
        {
            var leftOut = KeygenCommand.LeftOut(arguments.GetValue(_without));
            var timeout = TimeSpan.FromSeconds(arguments.GetValue(_wait) ?? 0);
            if (await ceremony.RunAsync(own, keyFile, leftOut, timeout, cancellationToken) is not { } complete)
                return arguments.IsGiven(_wait) ? ExitCode.Failed : ExitCode.Ok;
            offer = complete;
            seat = offer.SeatOf(file, own.Member);
        }

        if (own.SetAsideOtherKey(keyFile, offer.Terms.ChainId, seat.Replica) is { } aside)
        {
            Console.Error.WriteLine($"warning: {keyFile} was for another chain or replica, and is now {aside}. "
                + "If a node uses that file, give it the new path");
        }

        own.SaveReplicaKey(keyFile, offer.Terms, seat);
        Console.Out.WriteLine($"{file}: has your keys, host and ports as you signed them. Its terms:");
        foreach (var line in new OfferText(offer, own.Member, seat.Replica).Lines())
            Console.Out.WriteLine(line);
        Console.Out.WriteLine($"{keyFile}: private, for your replica only");
        Console.Out.WriteLine($"{(offer.IsGenesis ? "fingerprint" : "digest")}: {offer.Fingerprint}");
        Console.Out.WriteLine("Compare all of it with every other member, over another channel than the files. Go on only if all agree.");
        return ExitCode.Ok;
    }

    private MemberCeremony? Ceremony(ParseResult arguments, string file, ChainOffer offer, Validator seat, string keyFile)
    {
        if (offer.Terms.Observers.Contains(seat) && (offer.NeedsCeremony || arguments.IsGiven(_exchange)))
            throw ProblemException.Usage($"an observer takes no part in key ceremonies; check the completed {file}, without --exchange");
        if (arguments.GetValue(_exchange) is not { } exchange)
        {
            if (offer.NeedsCeremony)
                throw ProblemException.Usage($"--exchange is missing; {file} gets its share keys in a key ceremony of all members");
            return ((Option[])[_without, _wait]).FirstOrDefault(arguments.IsGiven) is { } option
                ? throw ProblemException.Usage($"{option.Name} is only for --exchange")
                : null;
        }

        if (offer.Terms.Signatures != CeremonyTerms.Signatures)
            throw ProblemException.Usage($"--exchange is only for {CeremonyTerms.Signatures} signatures; {file} needs no key ceremony");
        var directory = Path.GetDirectoryName(Path.GetFullPath(keyFile))!;
        return Path.TrimEndingDirectorySeparator(Path.GetFullPath(exchange)) == directory
            ? throw ProblemException.Usage($"--exchange is '{exchange}', which holds your private keys; allowed: another directory")
            : new MemberCeremony(file, offer, seat, exchange, directory);
    }
}

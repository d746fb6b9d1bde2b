using System.Reflection;
using HotStuff.Cluster.Tests;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>A mutant for each rule of who may speak with which key. The quick <see cref="MembershipTests"/> must find them.</summary>
internal static class MembershipMutants
{
    public const string Hunt = "membership";

    private const string Value = "Membership";
    private const string Table = "PeerTable";
    private const string Reference = "KnownEpochs";

    public static readonly Mutant[] All =
    [
        Of("another history is certified", Value, "proven.ForkWith(Chain) is not null ||", ""),
        Of("certified keys outlast their history", Value, "Certified?.ForkWith(longer) is null ? Certified : null", "Certified"),
        Of("a past epoch is certified", Value, "|| proven.Latest.Epoch <= Current.Epoch", ""),
        Of("an older proof replaces a newer one", Value, "proven.Latest.Epoch <= Certified?.Latest.Epoch", "false"),
        Of("a replaced key never ends", Reference, "now.KeyUsed(proof.Replica, key.PublicKey)", "now"),
        Of("a replaced key ends itself", Value, "&& main.PublicKey == key", ""),
        Of("a replaced key ends with its epoch", Table, "Key(KeyReason.Replaced, previous)", "null"),
        Of("a draft outlasts its epoch's number", Value, ": Prepared).IfAfter(Latest)", ": Prepared)"),
        Of("a draft displaces a joining replica's file", Value, "IsValidator ? Pending", "true ? Pending"),
        Of("a genesis file is no epoch file", Value, "? Chain.Find(Trusted)", "? file"),
        Of("a draft replaces keys", Table, "Key(KeyReason.Current, current)", "Key(KeyReason.Current, known.Next) ?? Key(KeyReason.Current, current)"),
        Of("no key of the current epoch", Table, "?? Key(KeyReason.Current, current)", ""),
        Of("no key of the previous epoch", Table, "?? Key(KeyReason.Previous, previous)", ""),
        Of("no key of the latest epoch", Table, "?? Key(KeyReason.Latest, latest)", ""),
        Of("no key of a guest", Table, "?? Key(KeyReason.Invited, known.Next)", ""),
        Of("no key of the epoch file", Table, "known.Prepared.IfAfter(current)", "null"),
        Of("keys of an old epoch file", Table, "known.Prepared.IfAfter(current)", "known.Prepared"),
        Of("no certified key", Table, "certified.IfAfter(current)", "null"),
        Of("keys of an old certified epoch", Table, "certified.IfAfter(current)", "certified"),
        Of("no key of those who left with the certified epoch", Table, "BeforeCertified(known).IfAfter(current)", "null"),
        Of("those who left with the certified epoch stay", Table, "BeforeCertified(known).IfAfter(current)", "BeforeCertified(known)"),
        Of("keys that the certified epoch has replaced", Table, "?? Key(KeyReason.LeftCertified", ", Key(KeyReason.LeftCertified"),
        Of("joining: retired keys", Table, "known.IsValidator ||", "true ||"),
        Of("joining: a validator counts too", Table, "known.IsValidator ||", ""),
        Of("joining: an old file counts too", Table, "known.Prepared.IfAfter(known.Current)", "known.Prepared"),
        Of("joining: only keys that have not begun", Table, "file.Epoch == known.Latest.Epoch.Next", "false"),
        Of("far behind: retired keys", Table, "is { } recent &&", "is { } recent && false &&"),
        Of("far behind: no latest key", Table, "Key(KeyReason.Recent, latest),", ""),
        Of("far behind: no key before the latest", Table, "Key(KeyReason.Recent, recent),", ""),
        Of("far behind: no key of the epoch file", Table, "known.Prepared.IfAfter(latest)", "null"),
        Of("far behind: keys of an old epoch file", Table, "known.Prepared.IfAfter(latest)", "known.Prepared"),
        Of("far behind: no certified key", Table, "certified.IfAfter(latest)", "null"),
        Of("far behind: keys of an old certified epoch", Table, "certified.IfAfter(latest)", "certified"),
        Of("no key of a new observer", Table, "ObserverKeyIn(known.Latest) ??", ""),
        Of("no key of a leaving observer", Table, "?? ObserverKeyIn(known.Current)", ""),
        Of("a draft admits observers", Table, "ObserverKeyIn(known.Latest)", "ObserverKeyIn(known.Next ?? known.Latest)"),
        Of("an observer passes as a validator", Reference, "{ Reason: not KeyReason.Observer }", "not null"),
        Of("a guest has no role", Table, "|| known.Next?.Find(replica) is not null", ""),
        Of("a proposed observer has no role", Table, "|| known.Next?.FindObserver(replica) is not null", ""),
        Of("a past observer has no role", Table, "known.Totals.Observers.Contains(replica)", "known.Latest.FindObserver(replica) is not null"),
        Of("any known key may speak", Table, "&& row.Role != Role.None", ""),
        Of("no link to the previous validators", Table, "?? known.Chain.Before(known.Current)?.Find(replica)", ""),
        Of("no link to the latest validators", Table, "?? known.Latest.Find(replica)", ""),
        Of("no link to guests", Table, "?? known.Next?.Find(replica)", ""),
        Of("no link to observers", Table, "LinkedValidator(known, known.Self) is null", "true"),
        Of("observers link each other", Table, "LinkedValidator(known, known.Self) is null", "false"),
        Of("addresses of a past epoch", Value, "?? Latest.FindNode(node.Replica)", ""),
        Of("addresses of an old epoch file", Value, "Prepared.IfAfter(Latest)?", "Prepared?"),
        Of("no addresses of the epoch file", Value, "Prepared.IfAfter(Latest)?.FindNode(node.Replica) ??", ""),
        Of("a guest announces addresses", Value, "Before(chain.Latest)];", "Before(chain.Latest), Next];"),
        Of("a certified key announces no address", Value, "? Certified : Chain", "? Chain : Chain"),
        Of("a removal waits for the replica", Value, "Latest.HasRemoved(replica)", "Current.HasRemoved(replica)"),
        Of("a removed node reads later epochs", Value, "while (last.HasRemoved", "if (last.HasRemoved"),
        Of("a removed key reads backups", Value, "Latest.Validators.Select", "Current.Validators.Select"),
        Of("the last writer wins", Reference, "Interlocked.CompareExchange(ref _now, after, before), before", "_now = after, after"),
    ];

    public static void RunTests()
    {
        foreach (var test in typeof(MembershipTests).GetMethods().Where(method => method.IsDefined(typeof(FactAttribute))))
        {
            if (Record.Exception(test.CreateDelegate<Action>(new MembershipTests())) is { } failure)
                throw new InvariantBrokenException(nameof(MembershipTests), $"{test.Name}: {failure.Message}");
        }
    }

    private static Mutant Of(string name, string file, string original, string replaced) =>
        new($"{Hunt}: {name}", $"src/HotStuff.Cluster/Epochs/{file}.cs", original, replaced, [Hunt], [nameof(MembershipTests)]);
}

using System.Globalization;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Crypto.Tests;

namespace HotStuff.Cluster.Tests;

/// <summary>A chain whose keys have names: <c>1a</c> is the first key of r1, and <c>1b</c> its second. It begins with r0 to r3.</summary>
internal sealed class NamedKeys
{
    private readonly Dictionary<string, ReplicaSigner> _keys;

    public NamedKeys()
    {
        (Genesis, var founders) = KeyGenerator.Create("members", 4);
        _keys = founders.ToDictionary(keys => $"{keys.Replica.Index}a", keys => keys.CreateSigner(), StringComparer.Ordinal);
    }

    public Genesis Genesis { get; }

    public ReplicaSigner this[string name] => _keys.TryGetValue(name, out var known)
        ? known
        : _keys[name] = ReplicaKeys.Create(EpochConfiguration.Of(Genesis), new(int.Parse(name[..^1], CultureInfo.InvariantCulture))).CreateSigner();

    /// <inheritdoc cref="After"/>
    public static KnownEpochs Knowing(string changes)
    {
        var keys = new NamedKeys();
        return new KnownEpochs(keys.Genesis, keys.After(changes).Since(Epoch.Genesis));
    }

    public string NameOf(string identityKey) => _keys.Single(key => key.Value.IdentityKey == identityKey).Key;

    /// <summary>
    /// Begins an epoch for each word, every five blocks. <c>1b</c> makes that key a validator's, at an address of its own, and <c>-1a</c> removes the validator.
    /// <c>o4a</c> makes that key the only observer, and <c>o</c> leaves none. <c>restore</c> is a salvage, and <c>same</c> changes nothing.
    /// </summary>
    public EpochChain After(string changes) => changes.Split(' ', StringSplitOptions.RemoveEmptyEntries).Aggregate(EpochChain.Of(Genesis), Change);

    public EpochChain Change(EpochChain chain, string change) => chain.EndAt(
        new Height(5 * chain.Latest.Epoch.Next.Number), Draft(chain.Latest, change), chain.Latest.Validators.Select(one => this[NameOf(one.IdentityKey)]));

    private NextEpoch Draft(EpochConfiguration current, string change)
    {
        return change switch
        {
            "same" => NextEpoch.Draft(current),
            "restore" => NextEpoch.Draft(current, salvage: Salvage.Of(Block.GenesisCertificate(Genesis.ChainId), new([1]))),
            "o" => NextEpoch.DraftWithObservers(current, []),
            ['o', .. var key] => NextEpoch.DraftWithObservers(current, [Entry(key)]),
            ['-', .. var key] => NextEpoch.Draft(current, Without(key)),
            _ => NextEpoch.Draft(current, Without(change).Append(Entry(change)).OrderBy(one => one.Replica)),
        };

        IEnumerable<Validator> Without(string key) => current.Validators.Where(one => one.Replica != this[key].Replica);
    }

    private Validator Entry(string name)
    {
        var key = this[name];
        return new(key.Replica, key.IdentityKey, key.ShareKey, PortPlan.Default.Local(key.Replica.Index) with { Host = $"host-{name}" });
    }
}

using System.Globalization;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>
/// Membership changes as comma-separated option values. Errors use the option names, which are the same in all executables.
/// </summary>
internal sealed record ValidatorChanges
{
    public string? Replaced { get; init; }

    public int Added { get; init; }

    public string? Removed { get; init; }

    /// <summary>Replicas that get new keys (<c>--rotate</c>).</summary>
    public string? Rotated { get; init; }

    /// <summary>Observers that become validators (<c>--promote</c>).</summary>
    public string? Promoted { get; init; }

    /// <summary>Whether the <see cref="Added"/> and <see cref="Admitted"/> nodes are observers (<c>--as-observers</c>).</summary>
    public bool AddsObservers { get; init; }

    /// <summary>Hosts of the new replicas, in order; null means this machine.</summary>
    public string? Hosts { get; init; }

    /// <summary>First port of the new replicas; null follows the chain's port plan.</summary>
    public int? BasePort { get; init; }

    /// <summary>
    /// New replicas whose owners made their keys. They get their numbers in <see cref="Make"/>. Threshold share keys are empty.
    /// </summary>
    public IReadOnlyList<Validator> Admitted { get; init; } = [];

    /// <summary>Where new keys are generated (<c>--hsm</c>); null for software.</summary>
    public HsmToken? Token { get; init; }

    public void RequireNamedOnce()
    {
        var named = new[] { Replaced, Removed, Rotated, Promoted }.SelectMany(list => HostNames.Split(list ?? ""));
        if (named.GroupBy(number => number.TrimStart('0')).FirstOrDefault(same => same.Count() > 1) is { } twice)
        {
            throw new ConfigurationProblemException(
                $"replica {twice.First()} is named twice; it may appear only once across --replace, --remove, --rotate and --promote");
        }
    }

    /// <summary>Drafts members and keys. <paramref name="renewsShares"/> deals new shares even if membership is unchanged.</summary>
    public DraftedValidators Make(EpochConfiguration current, bool renewsShares = false)
    {
        RequireNamedOnce();
        if (AddsObservers && Added + Admitted.Count == 0)
            throw new ConfigurationProblemException("--as-observers changes what --add or --add-member adds, but nothing is added");
        var replaced = Named("--replace", Replaced, current.Validators, "replicas");
        var removed = Named("--remove", Removed, current.Terms.Nodes, "replicas");
        var rotated = Named("--rotate", Rotated, current.Validators, "replicas");
        var promoted = Named("--promote", Promoted, current.Observers, "observers");
        var generated = replaced.Count + Added;
        var addresses = Addresses(current, replaced, generated);
        var joining = Enumerable.Range(0, generated).Select(i => (Replica: NumberOf(i), Address: addresses(i))).ToList();
        var admitted = Admitted.Select((node, i) => node with { Replica = NumberOf(generated + i) }).ToList();
        var voting = AddsObservers ? replaced.Count : generated;

        List<(ReplicaId Replica, ReplicaAddress Address)> renewed =
            [.. rotated.Select(validator => (validator.Replica, validator.Address)), .. joining.Take(voting)];
        // Like the replicas that stay, promoted and admitted ones bring their own keys.
        List<Validator> staying =
            [.. current.Validators.Except([.. replaced, .. removed, .. rotated]), .. promoted, .. AddsObservers ? [] : admitted];
        var needsKeys = renewsShares || renewed.Count > 0 || !staying.SequenceEqual(current.Validators);
        var suite = SignatureSuites.Get(current.Signatures);
        if (Token is not null)
            ReplicaKeys.RequireHsmSupport(suite);
        if (Token is { Adopted.Count: > 0 } && rotated.Count + generated != 1)
        {
            throw new ConfigurationProblemException(
                $"--hsm-keys names the keys of one replica, but {rotated.Count + generated} get new keys; draft an epoch for each");
        }

        var observerKeys = joining[voting..]
            .ConvertAll(one => ReplicaKeys.Generate(current.ChainId, suite, one.Replica, Token).OfNewReplica());
        var members = needsKeys ? MemberKeys.Make(current, staying, renewed, Token) : null;
        return new DraftedValidators(
            members,
            [.. rotated.Select(validator => validator.Replica), .. joining.Select(one => one.Replica)],
            [.. rotated.Select(validator => validator.Replica)])
        {
            Replacements = [.. replaced.Select((old, i) => (old.Replica, NumberOf(i)))],
            ObserverKeys = observerKeys,
            Observers =
            [
                .. current.Observers.Except([.. removed, .. promoted]),
                .. observerKeys.Zip(joining[voting..], (keys, one) => keys.DescribeObserver(one.Address)),
                .. AddsObservers ? admitted : [],
            ],
        };

        ReplicaId NumberOf(int position) => new(current.NextReplica + position);
    }

    private static List<Validator> Named(string option, string? list, IEnumerable<Validator> allowed, string kind) =>
    [
        .. HostNames.Split(list ?? "").Select(text =>
            (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                ? allowed.FirstOrDefault(node => node.Replica.Index == number)
                : null)
            ?? throw new ConfigurationProblemException($"{option} has '{text}'; allowed: numbers of {kind}: "
                + string.Join(", ", allowed.Select(node => $"{node.Replica.Index}").DefaultIfEmpty("there are none")))),
    ];

    private Func<int, ReplicaAddress> Addresses(EpochConfiguration current, List<Validator> replaced, int joining)
    {
        var plan = BasePort is { } port ? PortPlan.From(port) : PortPlan.Of(current.Validators);
        if (Hosts is null)
        {
            // Local ports follow the replica number, as in keygen.
            return i => plan.Local(current.NextReplica + i);
        }

        var names = HostNames.Split(Hosts);
        if (names.Length != joining)
        {
            throw new ConfigurationProblemException(
                $"--hosts names {names.Length} hosts; allowed: one for each of the {joining} new replicas");
        }

        // Replicas on one host need distinct ports. But a replacement takes over a machine that its predecessor had for itself.
        var taken = current.Terms.Nodes.Select(node => node.Address.Host).ToList();
        var vacated = replaced.Select(old => old.Address.Host).Where(host => taken.Count(host.Equals) == 1).ToList();
        taken.RemoveAll(vacated.Contains);
        return i => new ReplicaAddress(names[i], plan.Of(taken.Concat(names.Take(i)).Count(host => host == names[i])));
    }
}

/// <summary>The members of a next epoch, before it is approved.</summary>
/// <param name="Keys">The validators and their keys; null if unchanged.</param>
/// <param name="Renewed">The new and rotated nodes whose keys the draft generates.</param>
/// <param name="Rotated">Existing validators with new keys.</param>
internal sealed record DraftedValidators(MemberKeys? Keys, IReadOnlyList<ReplicaId> Renewed, IReadOnlyList<ReplicaId> Rotated)
{
    /// <summary>All observers of the next epoch.</summary>
    public required IReadOnlyList<Validator> Observers { get; init; }

    /// <summary>Each replaced validator, and the one that takes its place.</summary>
    public required IReadOnlyList<(ReplicaId Old, ReplicaId New)> Replacements { get; init; }

    public required IReadOnlyList<ReplicaKeys> ObserverKeys { get; init; }

    /// <summary>Rejects an adopted key that has or had another use, because its holders could sign for the replica.</summary>
    /// <param name="epochs">The chain's epochs, up to the current one.</param>
    /// <param name="next">The draft, which may add authorities.</param>
    public void RequireUnusedKeys(IReadOnlyList<EpochConfiguration> epochs, NextEpoch next)
    {
        var authorities = epochs.Append(next.Configuration)
            .SelectMany(epoch => epoch.Limits.Owners.All.SelectMany(owner => owner.Keys).Concat(epoch.Limits.Authorities?.Keys ?? []))
            .ToHashSet(StringComparer.Ordinal);
        foreach (var key in ObserverKeys.Concat(Keys?.Keys ?? []).SelectMany(keys => new[] { keys.Identity, keys.Share }).OfType<HsmKey>())
        {
            var uses = from epoch in epochs
                       from node in epoch.Terms.Nodes
                       where node.IdentityKey == key.PublicKey || node.ShareKey == key.PublicKey
                       let tense = epoch.Epoch == epochs[^1].Epoch ? "already uses" : $"used in epoch {epoch.Epoch.Number}"
                       select $"a key that {node.Replica} {tense}";
            if ((authorities.Contains(key.PublicKey) ? "an authority's key" : uses.LastOrDefault()) is { } use)
                throw new ConfigurationProblemException($"--hsm-keys names {use}; generate new keys");
        }
    }

    /// <summary>
    /// Writes the epoch file and the new key files, and returns the lines to print. Writes nothing if a key file already exists.
    /// </summary>
    public IReadOnlyList<string> Save(string file, NextEpoch next)
    {
        var keys = (Keys?.Keys ?? []).Concat(ObserverKeys).Select(keys => (Path: KeyFileOf(file, keys.Replica), Keys: keys)).ToList();
        var shares = (Keys?.Shares ?? []).Select(share => (Path: RenewedKeyFile.ShareFileOf(file, share.Replica), Share: share)).ToList();
        foreach (var path in keys.Select(made => made.Path).Concat(shares.Select(made => made.Path)))
            RequireNew(path);
        foreach (var (path, made) in keys)
            ReplicaKeyFile.Save(path, made);
        foreach (var (path, share) in shares)
            share.Save(path);
        next.Save(file);
        var epoch = next.Configuration;
        return
        [
            EpochReview.Headline(file, next),
            .. keys.Select(made => $"{made.Path}: private, for {made.Keys.Replica} only"),
            .. shares.Select(made => $"{made.Path}: private, for {made.Share.Replica} only"),
            .. Addresses(epoch.Terms.Nodes),
        ];
    }

    /// <summary>Describes the new replicas' addresses, one line each.</summary>
    public IEnumerable<string> Addresses(IEnumerable<Validator> validators) =>
        from validator in validators
        where Renewed.Contains(validator.Replica) && !Rotated.Contains(validator.Replica)
        select $"{validator.Replica}: {validator.Address.Describe()}; --base-port changes them";

    private string KeyFileOf(string file, ReplicaId replica)
    {
        var path = Path.Combine(Path.GetDirectoryName(Path.GetFullPath(file))!, $"replica-{replica.Index}.key");
        return Rotated.Contains(replica) ? RenewedKeyFile.NameOf(path) : path;
    }

    /// <summary>Refuses to overwrite key files, which an abandoned draft may have left behind.</summary>
    private static void RequireNew(string path)
    {
        if (!File.Exists(path))
            return;
        // Rotated keys stay in this file until the node adopts them.
        var whatToDo = path == RenewedKeyFile.NameOf(Path.ChangeExtension(path, null))
            ? RenewedKeyFile.WhatToDo
            : "delete it if its epoch was never submitted, or a different epoch began instead";
        throw new ConfigurationProblemException($"{path}: the file exists, and keys are never overwritten; {whatToDo}");
    }
}

using HotStuff.Consensus;

namespace HotStuff.CommandLine;

/// <summary>Describes a <see cref="ChainOffer"/> to one of its members: all terms with their owners, and what deserves attention.</summary>
internal sealed class OfferText(ChainOffer offer, Member reader, ReplicaId own)
{
    private readonly OwnerNames _names = EpochReview.NamesIn(offer.Terms, offer.Founders.Select(UnverifiedMember.Of));

    public IEnumerable<string> Lines() => [.. Terms(), .. Members(), .. Warnings().Select(warning => $"warning: {warning}")];

    private bool IsObserver => offer.Terms.Observers.Any(observer => observer.Replica == own);

    private bool IsReader => IsObserver && reader.Authority is null;

    private IEnumerable<string> Terms()
    {
        // A reader approves nothing, and no limit applies to it. It only has to recognize the chain.
        if (IsReader)
        {
            foreach (var term in PlainTerms.Of(offer.Terms).Where(term => term.Key is "chain" or "chainId" or "epoch" or "stateMachine"))
                yield return $"  {term.Name}: {term.Value}";
            yield return $"  validators: {_names.Labels(offer.Terms.Validators.Select(validator => validator.Replica))}";
            yield break;
        }

        foreach (var term in PlainTerms.Of(offer.Terms))
        {
            if (term is { Key: "validators.host", Replica: { } replica } && OwnerOf(replica) is { } owner)
                yield return $"  {replica} owner: {owner}";
            var holder = term.Key == "clients.authorities" ? HolderOf(term.Value) : null;
            yield return $"  {term.Name}: {term.Value}{(holder is null ? "" : $", of {holder}")}";
        }
    }

    private IEnumerable<string> Members() => offer.IsGenesis
        ? [$"members: {string.Join(", ", offer.Founders.Select((one, i) => $"{OwnerOf(new(i))} with r{i} on {one.Address.Host}"))}"]
        : [$"your {(IsObserver ? "observer, which never votes" : "replica")}: {own} on {reader.Address.Host}"];

    private IEnumerable<string> Warnings()
    {
        var terms = offer.Terms;
        var listed = terms.Limits.Owners.Of(own)?.Identifiers ?? [];
        foreach (var key in listed.Where(key => key != reader.Authority && key != reader.IdentityKey))
            yield return $"you become an existing owner, with its data; continue only if its key {key} is or was yours";
        if (Committee.Of(terms.Protocol, terms.Validators.Length).MaxFaulty == 0)
            yield return "the chain has too few replicas to tolerate a faulty one, so you must trust every member";
        foreach (var host in terms.Validators.GroupBy(validator => validator.Address.Host, StringComparer.OrdinalIgnoreCase))
        {
            if (host.Count() > 1)
                yield return $"{string.Join(", ", host.Select(validator => validator.Replica))} have one host, whose owner can stop them";
        }

        if (terms.Observers.Where(observer => observer.Replica != own).ToList() is [_, ..] others)
            yield return $"the {EpochWarnings.Observers(others, _names)} can read the whole state and every command, without a grant";
        if (terms.Limits.Authorities is not { } authorities)
        {
            yield return "the chain has no authorities, so anybody who can reach it may read and write everything; this cannot be changed";
            yield break;
        }

        if (!IsReader && (reader.Authority is null || !authorities.Keys.Contains(reader.Authority)))
            yield return "you have no authority, so your clients depend on grants from others";
        // Without a list of owners, an epoch file does not say whose the other authorities are.
        foreach (var key in authorities.Keys.Where(key => _names.All.Count > 0 && HolderOf(key) is null))
            yield return $"the authority {key} belongs to no member, and its holder can give clients every right";
    }

    private string? OwnerOf(ReplicaId replica) => replica == own ? $"{reader.Name} (you)" : _names.Of(replica);

    private string? HolderOf(string authority) => authority == reader.Authority ? OwnerOf(own) : _names.Of(authority);
}

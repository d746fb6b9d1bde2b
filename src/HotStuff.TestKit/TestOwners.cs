using HotStuff.Consensus;
using HotStuff.NodeSimulation;

namespace HotStuff.TestKit;

/// <summary>Turns the <c>Authorities</c> of a test's options into the owners of its chain, alike for all kinds of clusters.</summary>
internal static class TestOwners
{
    public static ProtocolLimits WithTestOwners(this ProtocolLimits limits, IReadOnlyList<string> authorities) =>
        limits.WithOwners([.. authorities.Select(EntryOf)]);

    public static NodePlan WithOwners(this NodePlan plan, IReadOnlyList<string> authorities) => plan with
    {
        Limits = plan.Limits.WithTestOwners(authorities),
        HasAuthorities = authorities.Count > 0,
        NamedAuthorities =
            [.. authorities.Distinct(StringComparer.Ordinal).Select(name => new NamedAuthority(name, TestAuthorities.SecretOf(name)))],
    };

    /// <exception cref="ArgumentException">The options do not list the authority.</exception>
    public static string Known(string authority, IReadOnlyList<string> authorities, string optionsType) =>
        authorities.Contains(authority, StringComparer.Ordinal)
            ? authority
            : throw new ArgumentException($"Add '{authority}' to {optionsType}.Authorities.", nameof(authority));

    /// <summary>An authority may have any name, so one that no chain can list is replaced.</summary>
    public static ListedOwner EntryOf(string authority)
    {
        var id = TestAuthorities.OwnerOf(authority);
        return new ListedOwner(id, ListedOwner.IsName(authority) ? authority : $"owner-{id[..16]}", [id], []);
    }
}

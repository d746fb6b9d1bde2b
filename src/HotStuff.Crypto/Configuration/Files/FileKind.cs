using System.Text.Json;

namespace HotStuff.Configuration;

/// <summary>The JSON files that owners exchange, and may mix up. A kind only improves the error for a file that is rejected.</summary>
internal sealed class FileKind(string name, Func<JsonElement, bool> matches)
{
    public static readonly FileKind Genesis = new("a genesis file", IsGenesis);
    public static readonly FileKind Epoch = new("an epoch file (a draft)", json => Has(json, "validators", "epoch", "chainId"));
    public static readonly FileKind Member = new("a member file", json => Has(json, "name", "identityKey", "signature"));
    public static readonly FileKind Grant = new("a grant", json => Has(json, "grant", "rights"));
    public static readonly FileKind Proof = new("a receipt or proof", json => Has(json, "proves", "chainId"));
    public static readonly FileKind CeremonyMessage = new("a key ceremony's message", json => Has(json, "round", "seen", "body"));

    public static readonly FileKind Offer = new(
        "the genesis file from hotstuff member assemble, or an epoch file",
        json => (IsGenesis(json) && !IsRecentGenesis(json)) || Epoch.Matches(json));

    private static readonly FileKind[] Recognized =
        [new("a genesis file with later epochs or addresses", IsRecentGenesis), Genesis, Epoch, Member, Grant, Proof, CeremonyMessage];

    private string Name => name;

    /// <summary>Says what a file is instead; null if it is of this kind, or of no known one.</summary>
    public string? Mismatch(JsonElement json)
    {
        if (Matches(json))
            return null;
        if (Array.Find(Recognized, kind => kind.Matches(json)) is { } found)
            return $"the file is {found.Name}; allowed: {name}";
        return json.EnumerateObject().Where(member => Matches(member.Value))
            .Select(member => $"the file has {name} inside its key \"{GivenText.Shown(member.Name)}\"; allowed: only that key's value")
            .FirstOrDefault();
    }

    private static bool Has(JsonElement json, params string[] keys) =>
        json.ValueKind == JsonValueKind.Object && keys.All(key => json.TryGetProperty(key, out _));

    private static bool IsGenesis(JsonElement json) => Has(json, "chain", "validators") && !Has(json, "epoch") && !Has(json, "chainId");

    private static bool IsRecentGenesis(JsonElement json) => IsGenesis(json) && (Has(json, "handovers") || Has(json, "addresses"));

    private bool Matches(JsonElement json) => matches(json);
}

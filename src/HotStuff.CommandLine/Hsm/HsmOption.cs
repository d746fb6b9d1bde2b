using System.CommandLine;
using System.Text;

namespace HotStuff.CommandLine;

/// <summary>The options that name the token in which a command generates keys, and the keys that it adopts instead.</summary>
internal sealed class HsmOption
{
    private const int MaxKeyLabelBytes = 128;

    private readonly int _count;

    private HsmOption(string keys, string name, int count, Option<string?> adopted)
    {
        _count = count;
        Adopted = adopted;
        Option = NewOption.OptionalText(
            name, $"Generates {keys} in the PKCS#11 token with this label; {Pkcs11Hsm.ModuleVariable} names the library", "LABEL");
    }

    public Option<string?> Option { get; }

    public Option<string?> Adopted { get; }

    public static HsmOption ForReplicas(string keys) => new(keys, "--hsm", count: 2, NewOption.OptionalText(
        "--hsm-keys", "Adopts the token's two keys with these labels for the replica, instead of generating them", "IDENTITY,SHARE"));

    public static HsmOption ForAuthority(string key, string name) => new(key, name, count: 1, NewOption.OptionalText(
        $"{name}-key", "Adopts the token's key with this label for the authority, instead of generating one", "LABEL"));

    public HsmToken? Read(ParseResult arguments, string? defaultLabel = null) => (arguments.GetValue(Option) ?? defaultLabel) switch
    {
        null when arguments.IsGiven(Adopted) => throw ProblemException.Usage($"{Adopted.Name} needs {Option.Name}, which names the token"),
        null => null,
        var label when IsUri(label) => throw UriProblem(Option),
        var label when HsmToken.IsLabel(label) => new HsmToken(Pkcs11Hsm.Shared, label) { Adopted = KeyLabels(arguments) },
        var label => throw ProblemException.Usage($"{Option.Name} is '{label}'; allowed: {HsmToken.AllowedLabel}"),
    };

    private static bool IsUri(string text) =>
        text.Contains("pkcs11:", StringComparison.OrdinalIgnoreCase) && text.Contains('=', StringComparison.Ordinal);

    /// <summary>Omits the URI, which may have a PIN.</summary>
    private static ProblemException UriProblem(Option option) =>
        ProblemException.Usage($"{option.Name} is a PKCS#11 URI; allowed: only the label, with the PIN in {PinSource.FileVariable}");

    private string[] KeyLabels(ParseResult arguments)
    {
        if (arguments.GetValue(Adopted) is not { } text)
            return [];
        if (IsUri(text))
            throw UriProblem(Adopted);
        var labels = _count == 1 ? [text] : text.Split(',', StringSplitOptions.TrimEntries);
        var valid = labels.Where(label => Encoding.UTF8.GetByteCount(label) is > 0 and <= MaxKeyLabelBytes);
        var allowed = _count == 1 ? "a key's label" : "the labels of two different keys, separated by a comma";
        return labels.Length == _count && valid.ToHashSet(StringComparer.Ordinal).Count == _count
            ? labels
            : throw ProblemException.Usage($"{Adopted.Name} is '{text}'; allowed: {allowed}, of 1 to {MaxKeyLabelBytes} bytes");
    }
}

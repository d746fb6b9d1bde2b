using System.CommandLine;

namespace HotStuff.CommandLine;

/// <summary>An option that names the token in which a command generates keys.</summary>
internal sealed class HsmOption(string keys, string name = "--hsm")
{
    public Option<string?> Option { get; } = NewOption.OptionalText(
        name, $"Generates {keys} in the PKCS#11 token with this label; {Pkcs11Hsm.ModuleVariable} names the library", "LABEL");

    public HsmToken? Read(ParseResult arguments) => arguments.GetValue(Option) switch
    {
        null => null,
        var label when HsmToken.IsLabel(label) => new HsmToken(Pkcs11Hsm.Shared, label),
        var label => throw ProblemException.Usage($"{Option.Name} is '{label}'; allowed: {HsmToken.AllowedLabel}"),
    };
}

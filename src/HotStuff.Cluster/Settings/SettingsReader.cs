using Akka.Configuration;
using HotStuff.Consensus;
using HotStuff.Signer;

namespace HotStuff.Cluster;

/// <summary>Reads checked values below <c>hotstuff</c> and remembers which keys were read.</summary>
internal sealed class SettingsReader(Config config)
{
    private const string OrZero = ", or 0";

    private readonly HashSet<string> _read = new(StringComparer.Ordinal);

    public IReadOnlySet<string> KeysRead => _read;

    /// <summary>The path of a file or directory.</summary>
    public string File(string key) => OptionalFile(key) ?? throw Refused(key, "", "something");

    /// <summary>The path of a file, or null when it is empty.</summary>
    public string? OptionalFile(string key) => OptionalText(key) is not { } path
        ? null
        : PathNames.Problem(path) is { } problem ? throw Refused(key, path, "a literal path", problem) : path;

    public string Host(string key) => OptionalHost(key) ?? throw Refused(key, "", HostNames.Allowed);

    public string? OptionalHost(string key)
    {
        if (OptionalText(key) is not { } text)
            return null;
        return HostNames.TryParse(Units.WithoutQuotes(text), out var host, out var problem)
            ? host
            : throw Refused(key, text, HostNames.Allowed, problem);
    }

    /// <summary>The address of a signer process, or null when it is empty.</summary>
    public SignerAddress? SignerAddress(string key) => OptionalText(key) is not { } text
        ? null
        : Signer.SignerAddress.TryParse(Units.WithoutQuotes(text), out var problem)
            ?? throw Refused(key, text, Signer.SignerAddress.Allowed, problem);

    /// <summary>One of the allowed words, ignoring case.</summary>
    public string OneOf(string key, params string[] allowed)
    {
        var value = Raw(key);
        return Words.Find(value, allowed) ?? throw Refused(key, value, string.Join(", ", allowed));
    }

    public bool Switch(string key)
    {
        var value = Raw(key);
        return Words.ReadSwitch(value) ?? throw Refused(key, value, "on, off");
    }

    public int Number(string key, int min, int max, string others = "")
    {
        var value = Raw(key);
        return Units.TryParseInteger(value, out var number, out var problem) && number >= min && number <= max
            ? (int)number
            : throw Refused(key, value, $"{min} to {max}{others}", problem);
    }

    /// <summary>A number, or null when it is 0.</summary>
    public int? OptionalNumber(string key, int min, int max) =>
        Units.TryParseInteger(Raw(key), out var number, out _) && number == 0 ? null : Number(key, min, max, OrZero);

    /// <summary>A number from 0 to 1.</summary>
    public double Fraction(string key)
    {
        var value = Raw(key);
        return Units.TryParseFraction(value, out var number, out var problem) && number is >= 0 and <= 1
            ? number
            : throw Refused(key, value, "0 to 1", problem);
    }

    public Uri? OptionalWebAddress(string key) => OptionalText(key) is not { } value
        ? null
        : Uri.TryCreate(Units.WithoutQuotes(value), UriKind.Absolute, out var address) && address.Scheme is "http" or "https"
            ? address
            : throw Refused(key, value, "http://... or https://...");

    public TimeSpan Duration(string key, string min, string max)
    {
        var value = Raw(key);
        return Units.TryParseDuration(value, out var duration, out var problem)
            && duration >= Units.Duration(min) && duration <= Units.Duration(max)
            ? duration
            : throw Refused(key, value, $"{min} to {max}", problem);
    }

    public long Bytes(string key, string min, string max, string others = "")
    {
        var value = Raw(key);
        return Units.TryParseBytes(value, out var bytes, out var problem) && bytes >= Units.Bytes(min) && bytes <= Units.Bytes(max)
            ? bytes
            : throw Refused(key, value, $"{min} to {max}{others}", problem);
    }

    /// <summary>Bytes, or null when they are 0.</summary>
    public long? OptionalBytes(string key, string min, string max) =>
        Units.TryParseBytes(Raw(key), out var bytes, out _) && bytes == 0 ? null : Bytes(key, min, max, OrZero);

    /// <summary>A list of host:port, each with an IPv6 address in brackets.</summary>
    public IReadOnlyList<string> EndPoints(string key) =>
    [
        .. Items(key).Select(text => HostNames.TryParseEndPoint(text, out var host, out var port, out var problem)
            ? HostNames.WithPort(host, port)
            : throw Refused(key, text, "host:port for each seed", problem)),
    ];

    /// <summary>A list of Ed25519 public keys, returned in lower case.</summary>
    public IReadOnlyList<string> PublicKeys(string key) =>
    [
        .. Items(key).Select(text => text.Length == 2 * BatchProof.KeySize && text.All(char.IsAsciiHexDigit)
            ? text.ToLowerInvariant()
            : throw Refused(key, text, "public keys as hotstuff client-key prints them")),
    ];

    /// <summary>
    /// Creates the one-line error for a key below <c>hotstuff</c>. <paramref name="problem"/> is an optional relative clause.
    /// </summary>
    public static SettingsException Refused(string key, string given, string allowed, string? problem = null)
    {
        var shown = given.Length == 0 ? "empty" : $"'{given}'";
        return new($"hotstuff.{key} is {shown}{(problem is null ? "" : $", {problem}")}; allowed: {allowed}");
    }

    public string? OptionalText(string key) => Raw(key) is { Length: > 0 } value ? value : null;

    /// <summary>The items of a list, or of a text with commas.</summary>
    private IEnumerable<string> Items(string key) =>
        (Value(key) is var value && value.IsArray() ? value.GetStringList() : [value.GetString() ?? ""]).SelectMany(HostNames.Split);

    private string Raw(string key)
    {
        var value = Value(key);
        return value.IsString() ? value.GetString() ?? "" : throw Refused(key, value.IsArray() ? "[...]" : "{...}", "one value");
    }

    private Akka.Configuration.Hocon.HoconValue Value(string key)
    {
        var name = $"hotstuff.{key}";
        _read.Add(name);
        return config.GetValue(name) ?? throw new SettingsException($"{name} is not set");
    }
}

/// <summary>Case-insensitive keywords.</summary>
internal static class Words
{
    /// <summary>Other programs' names for log levels.</summary>
    private static readonly Dictionary<string, string> Synonyms = new(StringComparer.OrdinalIgnoreCase)
    {
        ["warn"] = "warning",
        ["information"] = "info",
        ["err"] = "error",
    };

    public static string? Find(string text, IReadOnlyCollection<string> allowed)
    {
        text = Units.WithoutQuotes(text);
        return Among(text) ?? (Synonyms.GetValueOrDefault(text) is { } other ? Among(other) : null);

        string? Among(string word) => allowed.FirstOrDefault(one => one.Equals(word, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>Whether a switch is on; null if the text means neither on nor off.</summary>
    public static bool? ReadSwitch(string text) => Units.WithoutQuotes(text).ToLowerInvariant() switch
    {
        "on" or "true" or "yes" or "y" or "1" => true,
        "off" or "false" or "no" or "n" or "0" => false,
        _ => null,
    };
}

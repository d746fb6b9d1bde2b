using System.Text.Json;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>
/// Validating reader for a JSON object. <see cref="NoOthers"/> rejects unread fields, so misspelt keys are never ignored.
/// </summary>
internal sealed class JsonFields(string file, string prefix, JsonElement element)
{
    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false };

    private readonly List<string> _asked = [];
    private bool _mustBePublic;
    private FileKind? _expected;

    public string Json => element.GetRawText();

    /// <summary>Reads an owner-only file, and requires its format version.</summary>
    public static JsonFields LoadSecret(string path, int maxBytes, int version)
    {
        var fields = Parse(path, ConfigurationFile.Read(path, maxBytes, secret: true));
        fields._mustBePublic = false;
        fields.Integer("version", version, version);
        return fields;
    }

    public static JsonFields Parse(string file, ReadOnlyMemory<byte> json, FileKind? expected = null)
    {
        try
        {
            using var document = JsonDocument.Parse(json, Strict);
            if (document.RootElement.ValueKind != JsonValueKind.Object)
                throw new ConfigurationProblemException(
                    $"{file}: the file holds {Describe(document.RootElement)}; allowed: one JSON object");
            ReadAllTexts(json.Span);
            return new JsonFields(file, "", document.RootElement.Clone()) { _mustBePublic = true, _expected = expected };
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new ConfigurationProblemException($"{file}: the file is not JSON: {JsonErrors.Describe(json.Span, e)}", e);
        }
    }

    public ConfigurationProblemException Problem(string key, string given, string allowed) =>
        ExposedSecret() ?? OtherKind() ?? ConfigurationProblemException.Of(file, prefix + key, given, allowed);

    public int Integer(string key, int min, int max)
    {
        var value = Required(key);
        if (value.ValueKind == JsonValueKind.Number && value.TryGetInt32(out var number) && number >= min && number <= max)
            return number;
        throw Problem(key, Describe(value), min == max ? $"{min}" : $"{min} to {max}");
    }

    /// <summary>Uses <paramref name="allowed"/> only in error messages; the caller checks the range.</summary>
    public int Integer(string key, (int Min, int Max) allowed)
    {
        var value = Required(key);
        return value.ValueKind == JsonValueKind.Number && value.TryGetInt32(out var number)
            ? number
            : throw Problem(key, Describe(value), $"{allowed.Min} to {allowed.Max}");
    }

    public long Long(string key, long min, long max = long.MaxValue)
    {
        var value = Required(key);
        return value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out var number) && number >= min && number <= max
            ? number
            : throw Problem(key, Describe(value), max == long.MaxValue ? $"{min} and more" : $"{min} to {max}");
    }

    public string Text(string key)
    {
        var value = Required(key);
        return value.ValueKind == JsonValueKind.String ? value.GetString()! : throw Problem(key, Describe(value), "a text");
    }

    public string? OptionalText(string key) => Has(key) ? Text(key) : null;

    /// <summary>Reads hex bytes without echoing them in errors.</summary>
    public byte[] Secret(string key, int length)
    {
        var value = Required(key);
        if (value.ValueKind == JsonValueKind.String && Hexadecimal.TryRead(value.GetString()!, length) is { } bytes)
            return bytes;
        throw Problem(key, "something else", $"{2 * length} hexadecimal digits");
    }

    /// <summary>Reads public hex bytes, which errors may echo.</summary>
    public byte[] Bytes(string key, int length) => ToBytes(key, Text(key), length);

    /// <summary>Reads public hex bytes of any length.</summary>
    public byte[] Bytes(string key)
    {
        var text = Text(key);
        return Hexadecimal.TryRead(text, text.Length / 2)
            ?? throw Problem(key, $"\"{GivenText.Shown(text)}\"", "hexadecimal digits, two for each byte");
    }

    public IReadOnlyList<Digest> Digests(string key, int max) =>
        [.. Texts(key, max).Select((text, i) => new Digest(ToBytes($"{key}[{i}]", text, Digest.Size)))];

    public JsonFields Object(string key)
    {
        var value = Required(key);
        return value.ValueKind == JsonValueKind.Object
            ? new JsonFields(file, $"{prefix}{key}.", value)
            : throw Problem(key, Describe(value), "an object");
    }

    public JsonFields? OptionalObject(string key) => Has(key) ? Object(key) : null;

    public bool HasObject(string key) => element.TryGetProperty(key, out var value) && value.ValueKind == JsonValueKind.Object;

    public IReadOnlyList<JsonFields> Objects(string key, int min, int max)
    {
        var value = Required(key);
        var allowed = $"a list of {min} to {max} objects";
        if (value.ValueKind != JsonValueKind.Array)
            throw Problem(key, Describe(value), allowed);
        if (value.GetArrayLength() < min || value.GetArrayLength() > max)
            throw Problem(key, $"a list of {value.GetArrayLength()}", allowed);

        return value.EnumerateArray().Select((item, i) => item.ValueKind == JsonValueKind.Object
            ? new JsonFields(file, $"{prefix}{key}[{i}].", item)
            : throw Problem($"{key}[{i}]", Describe(item), "an object")).ToArray();
    }

    public IReadOnlyList<string> Texts(string key, int max)
    {
        var value = Required(key);
        if (value.ValueKind != JsonValueKind.Array || value.GetArrayLength() > max
            || value.EnumerateArray().Any(item => item.ValueKind != JsonValueKind.String))
            throw Problem(key, Describe(value), $"a list of up to {max} texts");
        return [.. value.EnumerateArray().Select(item => item.GetString()!)];
    }

    public IReadOnlyList<ReplicaId> Replicas(string key, int max, int last)
    {
        var value = Required(key);
        if (value.ValueKind != JsonValueKind.Array || value.GetArrayLength() > max
            || value.EnumerateArray().Any(
                item => item.ValueKind != JsonValueKind.Number || !item.TryGetInt32(out var index) || index < 0 || index > last))
            throw Problem(key, Describe(value), $"a list of up to {max} indices of replicas");
        return [.. value.EnumerateArray().Select(item => new ReplicaId(item.GetInt32()))];
    }

    public void NoOthers()
    {
        foreach (var property in element.EnumerateObject())
        {
            if (!_asked.Contains(property.Name, StringComparer.Ordinal))
                throw Problem(GivenText.Shown(property.Name), "not a known key", string.Join(", ", _asked.Distinct()));
        }
    }

    private static string Describe(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => "an object",
        JsonValueKind.Array => "a list",
        JsonValueKind.String => $"the text \"{GivenText.Shown(value.GetString()!)}\"",
        _ => GivenText.Shown(value.GetRawText()),
    };

    // Invalid Unicode throws only when a string is read, and not as JsonException. Valid UTF-8 can hide it only in escapes.
    private static void ReadAllTexts(ReadOnlySpan<byte> json)
    {
        if (System.Text.Unicode.Utf8.IsValid(json) && !json.Contains((byte)'\\'))
            return;
        var reader = new Utf8JsonReader(json);
        while (reader.Read())
        {
            if (reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName)
                reader.GetString();
        }
    }

    public bool Has(string key)
    {
        var isPresent = element.TryGetProperty(key, out _);
        if (!isPresent)
            _asked.Add(key);
        return isPresent;
    }

    private byte[] ToBytes(string key, string text, int length) =>
        Hexadecimal.TryRead(text, length) ?? throw Problem(key, $"\"{GivenText.Shown(text)}\"", $"{2 * length} hexadecimal digits");

    private JsonElement Required(string key)
    {
        _asked.Add(key);
        return element.TryGetProperty(key, out var value)
            ? value
            : throw ExposedSecret() ?? OtherKind() ?? new ConfigurationProblemException($"{file}: {prefix}{key} is missing");
    }

    private ConfigurationProblemException? OtherKind() => _expected?.Mismatch(element) is { } found ? new($"{file}: {found}") : null;

    private ConfigurationProblemException? ExposedSecret() =>
        _mustBePublic && element.EnumerateObject().Any(property => SecretFiles.IsSecretField(property.Name))
            ? new($"{file}: the file holds a private key; allowed: a public file. "
                + "If its owner has sent it to anybody, it is no longer secret, and the owner must create new keys")
            : null;
}

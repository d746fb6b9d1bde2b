using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace HotStuff.Typed;

/// <summary>
/// An order-preserving, prefix-free encoding of keys: the bytes sort like the keys, and no key's bytes start with another's.
/// </summary>
internal abstract class KeyFormat
{
    private const int MaxDepth = 4;

    public string Name => Describe(type => type.Name);

    /// <summary>The enum types in a key. Keys store their numeric values.</summary>
    public virtual IEnumerable<Type> Enums => [];

    /// <exception cref="InvalidOperationException">The type cannot be a key.</exception>
    public static KeyFormat Of(Type type, int depth = 0) => Type.GetTypeCode(type) switch
    {
        TypeCode.String => new Text(),
        _ when type == typeof(long) => new Number(type, key => (long)key, number => number),
        TypeCode.Boolean or TypeCode.Char or (>= TypeCode.SByte and <= TypeCode.Int64) => new Number(
            type,
            key => Convert.ToInt64(key, CultureInfo.InvariantCulture),
            number => type.IsEnum ? Enum.ToObject(type, number) : Convert.ChangeType(number, type, CultureInfo.InvariantCulture)),
        _ when type == typeof(Guid) => new Identifier(),
        _ when type == typeof(DateOnly) => new Number(type, key => ((DateOnly)key).DayNumber, day => DateOnly.FromDayNumber((int)day)),
        _ when type == typeof(DateTimeOffset) =>
            new Number(type, key => ((DateTimeOffset)key).UtcTicks, ticks => new DateTimeOffset(ticks, TimeSpan.Zero)),
        _ => (depth < MaxDepth ? Composite.TryCreate(type, depth) : null) ?? throw new InvalidOperationException(
            $"{RecordTypes.NameOf(type)} cannot be a table's key; allowed: string, Guid, bool, integers up to long, enums, DateOnly, "
            + "DateTimeOffset, and tuples and records of these"),
    };

    /// <summary>The format's name in a contract.</summary>
    public abstract string Describe(Func<Type, string> nameOf);

    public abstract void Write(object key, IBufferWriter<byte> bytes);

    /// <summary>Reads a key, and advances the span past it.</summary>
    public abstract object Read(ref ReadOnlySpan<byte> bytes);

    /// <summary>Converts a key to the JSON of the change feed, and advances the span past it.</summary>
    public abstract void WriteJson(ref ReadOnlySpan<byte> bytes, Utf8JsonWriter json);

    public abstract object FromJson(JsonElement json);

    /// <summary>Encodes a key as an operator types it. A composite key may lack its last parts. Invalid text throws.</summary>
    public abstract void Parse(string text, IBufferWriter<byte> bytes);

    /// <summary>Like <see cref="Parse"/>, for a key as the JSON of a row or of the change feed has it.</summary>
    public virtual void ParseJson(JsonElement json, IBufferWriter<byte> bytes) =>
        Parse(json.ValueKind == JsonValueKind.String ? json.GetString()! : json.GetRawText(), bytes);

    /// <summary>Writes the leading parts of a composite key.</summary>
    public virtual void WriteLeading(ReadOnlySpan<object> leading, IBufferWriter<byte> bytes) =>
        throw new InvalidOperationException("Only a key that is a tuple or a record has a first part.");

    public virtual bool HasNullPart(object key) => false;

    public byte[] BytesOf(ReadOnlySpan<byte> prefix, object key)
    {
        var bytes = new ArrayBufferWriter<byte>();
        Write(key, bytes);
        return [.. prefix, .. bytes.WrittenSpan];
    }

    public byte[] BytesOfLeading(ReadOnlySpan<byte> prefix, ReadOnlySpan<object> leading)
    {
        var bytes = new ArrayBufferWriter<byte>();
        WriteLeading(leading, bytes);
        return [.. prefix, .. bytes.WrittenSpan];
    }

    /// <summary>8 bytes, big-endian, with the sign bit inverted.</summary>
    private sealed class Number(Type type, Func<object, long> toNumber, Func<long, object> toKey) : KeyFormat
    {
        public override IEnumerable<Type> Enums => type.IsEnum ? [type] : [];

        public override string Describe(Func<Type, string> nameOf) => nameOf(type);

        public override void Write(object key, IBufferWriter<byte> bytes)
        {
            BinaryPrimitives.WriteInt64BigEndian(bytes.GetSpan(8), toNumber(key) ^ long.MinValue);
            bytes.Advance(8);
        }

        public override object Read(ref ReadOnlySpan<byte> bytes)
        {
            var number = BinaryPrimitives.ReadInt64BigEndian(bytes) ^ long.MinValue;
            bytes = bytes[8..];
            return toKey(number);
        }

        public override void WriteJson(ref ReadOnlySpan<byte> bytes, Utf8JsonWriter json)
        {
            var key = Read(ref bytes);
            if (key is bool or DateOnly or DateTimeOffset)
                JsonSerializer.Serialize(json, key, type);
            else
                json.WriteNumberValue(toNumber(key));
        }

        public override object FromJson(JsonElement json) =>
            json.ValueKind == JsonValueKind.Number ? toKey(json.GetInt64()) : json.Deserialize(type)!;

        public override void Parse(string text, IBufferWriter<byte> bytes) => Write(
            type.IsEnum ? Enum.Parse(type, text, ignoreCase: true)
            : type == typeof(bool) ? bool.Parse(text)
            : type == typeof(DateOnly) ? DateOnly.ParseExact(text, "O", CultureInfo.InvariantCulture)
            : type == typeof(DateTimeOffset) ? DateTimeOffset.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal)
            : long.Parse(text, CultureInfo.InvariantCulture),
            bytes);

        public override void ParseJson(JsonElement json, IBufferWriter<byte> bytes)
        {
            if (type == typeof(char) && json.ValueKind == JsonValueKind.String && json.GetString() is [var letter])
                Write(letter, bytes);
            else
                base.ParseJson(json, bytes);
        }
    }

    private sealed class Identifier : KeyFormat
    {
        public override string Describe(Func<Type, string> nameOf) => nameof(Guid);

        public override void Write(object key, IBufferWriter<byte> bytes)
        {
            ((Guid)key).TryWriteBytes(bytes.GetSpan(16), bigEndian: true, out var written);
            bytes.Advance(written);
        }

        public override object Read(ref ReadOnlySpan<byte> bytes)
        {
            var key = new Guid(bytes[..16], bigEndian: true);
            bytes = bytes[16..];
            return key;
        }

        public override void WriteJson(ref ReadOnlySpan<byte> bytes, Utf8JsonWriter json) => json.WriteStringValue((Guid)Read(ref bytes));

        public override object FromJson(JsonElement json) => json.GetGuid();

        public override void Parse(string text, IBufferWriter<byte> bytes) => Write(Guid.Parse(text), bytes);
    }

    /// <summary>UTF-8 with 1 added to each byte, and a 0 at the end. UTF-8 has no byte 255.</summary>
    private sealed class Text : KeyFormat
    {
        // Strict, because replacing invalid surrogates would map two strings to the same key.
        private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

        public override string Describe(Func<Type, string> nameOf) => nameof(String);

        public override void Write(object key, IBufferWriter<byte> bytes)
        {
            var text = (string)key;
            var span = bytes.GetSpan(Strict.GetMaxByteCount(text.Length) + 1);
            var length = Strict.GetBytes(text, span);
            foreach (ref var letter in span[..length])
                letter++;
            span[length] = 0;
            bytes.Advance(length + 1);
        }

        public override object Read(ref ReadOnlySpan<byte> bytes)
        {
            var text = bytes[..bytes.IndexOf((byte)0)].ToArray();
            bytes = bytes[(text.Length + 1)..];
            foreach (ref var letter in text.AsSpan())
                letter--;
            return Strict.GetString(text);
        }

        public override void WriteJson(ref ReadOnlySpan<byte> bytes, Utf8JsonWriter json) => json.WriteStringValue((string)Read(ref bytes));

        public override object FromJson(JsonElement json) => json.GetString()!;

        public override void Parse(string text, IBufferWriter<byte> bytes) => Write(text, bytes);
    }

    /// <summary>The parts in the order of the constructor's parameters.</summary>
    private sealed class Composite(ConstructorInfo constructor, Composite.Part[] parts) : KeyFormat
    {
        // A tuple keeps all parts from the eighth on in a nested tuple.
        private const int TupleRest = 7;

        public override IEnumerable<Type> Enums => parts.SelectMany(part => part.Format.Enums);

        public static Composite? TryCreate(Type type, int depth)
        {
            const BindingFlags Named = BindingFlags.Instance | BindingFlags.Public | BindingFlags.IgnoreCase;
            const BindingFlags Any = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;
            // A field that the constructor does not set would be lost.
            if (type.GetConstructors() is not [var constructor] || constructor.GetParameters() is not [_, ..] parameters
                || type.GetFields(Any).Length != parameters.Length || Nullable.GetUnderlyingType(type) is not null)
            {
                return null;
            }

            var getters = Array.ConvertAll(parameters, parameter =>
                type.GetProperty(parameter.Name!, Named) is { } property ? property.GetValue
                : type.GetField(parameter.Name!, Named) is { } field ? field.GetValue
                : (Func<object, object?>?)null);
            return Array.Exists(getters, getter => getter is null)
                ? null
                : new Composite(
                    constructor,
                    [.. parameters.Select((one, i) => new Part(one.ParameterType, Of(one.ParameterType, depth + 1), getters[i]!))]);
        }

        public override string Describe(Func<Type, string> nameOf) =>
            $"({string.Join(", ", parts.Zip(constructor.GetParameters(), (part, one) => $"{one.Name}: {part.Format.Describe(nameOf)}"))})";

        public override void Write(object key, IBufferWriter<byte> bytes)
        {
            foreach (var part in parts)
                part.Format.Write(part.Get(key) ?? throw new ArgumentException("A part of the key is null.", nameof(key)), bytes);
        }

        public override bool HasNullPart(object key) =>
            Array.Exists(parts, part => part.Get(key) is not { } value || part.Format.HasNullPart(value));

        public override void WriteLeading(ReadOnlySpan<object> leading, IBufferWriter<byte> bytes)
        {
            for (var i = 0; i < leading.Length; i++)
            {
                if (i == parts.Length)
                    throw new ArgumentException("The key does not have that many parts.", nameof(leading));
                if (i == TupleRest && constructor.DeclaringType!.IsAssignableTo(typeof(ITuple)))
                {
                    parts[i].Format.WriteLeading(leading[i..], bytes);
                    return;
                }

                if (!parts[i].Type.IsInstanceOfType(leading[i]))
                    throw new ArgumentException($"The key has {parts[i].Type.Name} where {leading[i].GetType().Name} was passed.");
                // Write rejects a single part with another exception, whose response is in stored blocks.
                if (leading.Length > 1 && parts[i].Format.HasNullPart(leading[i]))
                    throw new NullBoundException();
                parts[i].Format.Write(leading[i], bytes);
            }
        }

        public override object Read(ref ReadOnlySpan<byte> bytes)
        {
            var values = new object[parts.Length];
            for (var i = 0; i < parts.Length; i++)
                values[i] = parts[i].Format.Read(ref bytes);
            return constructor.Invoke(values);
        }

        public override void WriteJson(ref ReadOnlySpan<byte> bytes, Utf8JsonWriter json)
        {
            json.WriteStartArray();
            foreach (var part in parts)
                part.Format.WriteJson(ref bytes, json);
            json.WriteEndArray();
        }

        public override object FromJson(JsonElement json) =>
            constructor.Invoke([.. parts.Select((part, i) => part.Format.FromJson(json[i]))]);

        public override void Parse(string text, IBufferWriter<byte> bytes)
        {
            if (text.StartsWith('['))
                ParseJson(JsonElement.Parse(text), bytes);
            else
                parts[0].Format.Parse(text, bytes);
        }

        public override void ParseJson(JsonElement json, IBufferWriter<byte> bytes)
        {
            var given = json.ValueKind switch
            {
                JsonValueKind.Array => [.. json.EnumerateArray()],
                JsonValueKind.Object => LeadingPartsIn(json),
                _ => [json],
            };
            if (given.Count > parts.Length)
                throw new FormatException("The key has too many parts.");
            foreach (var (part, one) in parts.Zip(given))
                part.Format.ParseJson(one, bytes);
        }

        /// <summary>Beside a whole key, other properties are ignored. Beside its first parts, they are probably misspelled.</summary>
        private List<JsonElement> LeadingPartsIn(JsonElement record)
        {
            var given = record.EnumerateObject().ToDictionary(one => one.Name, one => one.Value, StringComparer.OrdinalIgnoreCase);
            var leading = constructor.GetParameters().Select(NameOf).TakeWhile(given.ContainsKey).Select(name => given[name]).ToList();
            return leading.Count == Math.Min(parts.Length, given.Count) ? leading : throw new FormatException("A part is missing.");

            string NameOf(ParameterInfo part) =>
                constructor.DeclaringType!.GetProperty(part.Name!)?.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? part.Name!;
        }

        public sealed record Part(Type Type, KeyFormat Format, Func<object, object?> Get);
    }
}

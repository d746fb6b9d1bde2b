using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using static System.FormattableString;

namespace HotStuff.Typed.Tests.Recorded;

/// <summary>
/// Draws the calls of honest and hostile members to a <see cref="Vault"/>. It writes their JSON itself, so that no change of the package's
/// records can change them. Any change invalidates recorded-values.txt.
/// </summary>
internal sealed class ValueRequests(Random random, IReadOnlyList<(string Name, string Id)> members)
{
    private const long Day = 86_400_000;

    private readonly List<Value> _values = [];
    private readonly List<(int Sender, string Prefix, int Next)> _packs = [];

    /// <summary>The sender's index, the call, and what learns from the JSON of a successful response.</summary>
    public sealed record Call(int Member, string Name, string Json, Action<JsonNode>? Learn = null);

    private sealed record Value(int Sender, string Id, string Commitment, int Length, string? EraseAt, string[] Readers);

    public Call NewCommand(long now)
    {
        var call = _values.Count == 0 ? Register(now) : random.Next(100) switch
        {
            < 20 => Register(now),
            < 32 => OfHolder("AcknowledgePrivateValues"),
            < 39 => OfHolder("ErasePrivateValues"),
            < 55 => OfHolder("ConfirmPrivateErasures"),
            < 62 => Contact(),
            < 66 => Hostile(),
            < 86 => WithValues(),
            _ => AboutRow(),
        };
        return Spoil(call);
    }

    public Call NewQuery()
    {
        var value = AnyValue();
        var (sender, member) = (SenderOf(value), Pick(HolderOf(value), HolderOf(value), AnyMember()));
        var list = $"\"queue\":{Pick("null", "null", "\"Erase\"", "\"Erase\"", "\"FetchSmall\"", "\"FetchSmall\"", "\"FetchLarge\"", "7")},"
            + $"\"after\":{Pick("null", "null", $"\"{value.Id}\"")},\"size\":{Pick(0, 1, 2, 3, 100, 100, 4096, 4097, -1)}";
        return Spoil(random.Next(8) switch
        {
            0 => new(member, "GetPrivatePeers", "{}"),
            1 or 2 => new(member, "GetPrivateValues", $"{{\"sender\":\"{sender}\",\"ids\":{IdsNear(value)}}}"),
            3 or 4 or 5 => new(member, "ListPrivateValues", $"{{\"sender\":\"{sender}\",{list}}}"),
            6 => new(member, nameof(StatusOfDeed), $"{{{RowName()}}}"),
            _ => new(member, nameof(StatusOfValue), $"{{\"value\":{JsonOf(value)}}}"),
        });
    }

    private static string ListOf(IEnumerable<string> items) => $"[{string.Join(',', items)}]";

    private static string Quote(string text) => $"\"{text}\"";

    private static string TimeOf(long time) => DateTimeOffset.FromUnixTimeMilliseconds(time).ToString("O", CultureInfo.InvariantCulture);

    private Call Register(long now)
    {
        if (_packs.Count == 0 || random.Next(3) > 0)
            _packs.Add((AnyMember(), Invariant($"{_packs.Count:x8}-0000-{(random.Next(12) > 0 ? "8e5f" : "4000")}-0000-0000000000"), Pick(0, 0, 6, 250)));
        var at = Math.Max(0, _packs.Count - Pick(1, 1, 1, 2, 8));
        var (sender, prefix, next) = _packs[at];
        var count = random.Next(150) == 0 ? 257 : Pick(1, 1, 1, 2, 3, 5, 0);
        _packs[at] = (sender, prefix, next + count - (random.Next(15) == 0 ? Math.Min(1, next + count) : 0));
        List<Value> values =
        [
            .. Enumerable.Range(next, count).Select(index => new Value(
                sender,
                Invariant($"{prefix}{index % 256:x2}"),
                Convert.ToHexStringLower(Bytes(random.Next(60) == 0 ? 31 : 32)),
                random.Next(60) == 0 ? Pick(-1, PrivateValues.PrivateValue.MaxLength + 1) : Pick(0, 256, 256, 256, 8192, 8193, 30_000),
                random.Next(3) > 0 ? null : TimeOf(now + Pick(0, 1, 4000, 60_000, Day / 2, Day, 3 * Day, 40 * Day)),
                [])),
        ];
        var json = values.Select(value =>
            Invariant($"{{\"id\":\"{value.Id}\",\"commitment\":\"{Convert.ToBase64String(Convert.FromHexString(value.Commitment))}\",\"length\":{value.Length}")
            + (value.EraseAt is null ? "" : $",\"eraseAt\":\"{value.EraseAt}\"")
            + (random.Next(3) > 0 ? "" : $",\"request\":\"{Convert.ToBase64String([(byte)random.Next(10), .. new byte[random.Next(30) == 0 ? 3 : 15]])}\"")
            + "}");
        return new(sender, "RegisterPrivateValues", $"{{\"readers\":{ListOf(Readers().Select(Quote))},\"values\":{ListOf(json)}}}", response =>
        {
            string[] readers = [.. response["readers"]!.AsArray().Select(reader => (string)reader!)];
            var rejected = response["rejections"]!.AsArray().Select(rejection => (string)rejection!["id"]!).ToList();
            _values.AddRange(values.Where(value => !rejected.Contains(value.Id)).Select(value => value with { Readers = readers }));
        });
    }

    private string[] Readers() => random.Next(30) switch
    {
        0 => ["nobody"],
        1 => [.. Enumerable.Repeat(members[0].Name, Pick(101, 102))],
        < 5 => [],
        < 10 => ["*"],
        < 20 => [members[AnyMember()].Name],
        _ => [members[AnyMember()].Name, members[AnyMember()].Id],
    };

    private Call OfHolder(string name)
    {
        var value = AnyValue();
        return new(random.Next(8) > 0 ? HolderOf(value) : AnyMember(), name, $"{{\"sender\":\"{SenderOf(value)}\",\"ids\":{IdsNear(value)}}}");
    }

    private Call Contact()
    {
        var replica = random.Next(4) == 0 ? Pick("null", "null", "0", "0", "-1") : Invariant($"{random.Next(60)}");
        var contact = Invariant($"\"port\":{(random.Next(8) > 0 ? Pick(1, 7300, 65_535) : Pick(0, 65_536))},\"replica\":{replica},")
            + $"\"fingerprint\":\"{Convert.ToHexStringLower(Bytes(random.Next(12) > 0 ? 32 : 4))}\"{Pick("", ",\"isLeaving\":true")}";
        return random.Next(5) > 0
            ? new(Pick(0, 0, 0, AnyMember()), "PublishPrivateContact", $"{{\"contact\":{{{contact}}}}}")
            : new(Pick(0, AnyMember()), "WithdrawPrivateContact", $"{{\"replica\":{replica}}}");
    }

    /// <summary>Timers, commands that typed format 5 does not have, and queries sent as commands.</summary>
    private Call Hostile()
    {
        var value = AnyValue();
        var (member, sender) = (Pick(value.Sender, AnyMember()), $"\"sender\":\"{members[value.Sender].Id}\"");
        return random.Next(7) switch
        {
            < 4 => new(member, Pick("DropPrivateValues", "ExpireDuePrivateValues"), Pick($"{{{sender},\"ids\":[\"{value.Id}\"]}}", $"{{{sender}}}")),
            4 => new(member, "ExpirePrivateValues", $"{{{sender},\"pack\":\"{value.Id[..^2]}00\"}}"),
            5 => new(member, nameof(ShredNow), $"{{\"value\":{JsonOf(value)}}}"),
            _ => new(member, "GetPrivatePeers", "{}"),
        };
    }

    private Call WithValues()
    {
        var value = AnyValue();
        var (member, name, json) = (random.Next(10) > 0 ? value.Sender : AnyMember(), RowName(), JsonOf(value));
        var other = JsonOf(random.Next(6) > 0 ? Pick([value, .. _values.TakeLast(12).Where(one => one.Sender == value.Sender)]) : AnyValue());
        var named = $"{{\"Id\":\"{value.Id}\",\"Sender\":\"{SenderOf(value)}\",\"Commitment\":\"{Pick(value.Commitment, value.Commitment, "00")}\"}}";
        var text = $"{Pick("", "a", "ab", "<id>")}{value.Id}{Pick("", "?", "</id>")}";
        var base64 = Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
        return random.Next(12) switch
        {
            < 5 => new(member, nameof(Lodge), $"{{{name},\"value\":{json}{(random.Next(6) == 0 ? ",\"refuses\":true" : "")}}}"),
            5 => new(member, nameof(LodgeBundle), $"{{{name},\"bundle\":{{\"values\":[{json},{other}]{Pick("", $",\"cover\":{other}")}}}}}"),
            6 or 7 => new(member, nameof(LodgeDocument), $"{{{name},\"document\":{Pick(json, named, $"{{\"parts\":[1,{named},{other}]}}")}}}"),
            8 => new(member, nameof(LodgeText), $"{{{name},\"text\":\"{text}\"}}"),
            9 or 10 => new(member, nameof(LodgeText), Pick($"{{{name},\"text\":\"{base64}\"}}", $"{{{name},\"text\":\"\",\"bytes\":\"{base64}\"}}")),
            _ => new(member, nameof(Present), $"{{\"value\":{json}}}"),
        };
    }

    private Call AboutRow() => random.Next(7) switch
    {
        0 => new(AnyMember(), nameof(Duplicate), Invariant($"{{{RowName()},\"to\":\"r{random.Next(6)}\"}}")),
        1 or 2 => new(AnyMember(), nameof(Vacate), $"{{{RowName()},\"erases\":{Pick("true", "false")}}}"),
        3 or 4 => new(AnyMember(), nameof(Shred), $"{{{RowName()}}}"),
        _ => new(AnyMember(), nameof(ShredLater), Invariant($"{{{RowName()},\"milliseconds\":{Pick(0, 3000, 20_000, 2 * (int)Day)}}}")),
    };

    /// <summary>Now and then adds a property to the call or to its first inner object, or damages the JSON.</summary>
    private Call Spoil(Call call)
    {
        var (json, extra) = (call.Json, $"\"{Pick("extra", "holder", "format", "isHeld", "rows")}\":{Pick("1", "true", "null")}");
        var inner = json.IndexOf('{', 1) + 1;
        return call with
        {
            Json = random.Next(80) switch
            {
                0 or 1 => json is "{}" ? $"{{{extra}}}" : $"{{{extra},{json[1..]}",
                2 when inner > 0 => json.Insert(inner, $"{extra},"),
                3 => Pick("{}", "null", json[..^1]),
                4 => json.Replace(":[", ":[null,", StringComparison.Ordinal),
                _ => json,
            },
        };
    }

    private string JsonOf(Value value)
    {
        var forged = random.Next(20) > 0 ? value : Pick(value with { Length = 1 }, value with { Readers = [] }, value with { EraseAt = null });
        return $"{{\"id\":\"{forged.Id}\",\"sender\":\"{members[forged.Sender].Id}\",\"readers\":{ListOf(forged.Readers.Select(Quote))},"
            + Invariant($"\"length\":{forged.Length},\"commitment\":\"{forged.Commitment}\"")
            + (forged.EraseAt is null ? "}" : $",\"eraseAt\":\"{forged.EraseAt}\"}}");
    }

    private string IdsNear(Value value) => ListOf((random.Next(100) switch
    {
        0 => Enumerable.Repeat(value, Pick(1024, 1025)),
        < 40 => [value],
        < 50 => [value, AnyValue(), value],
        _ => _values.Where(one => one.Sender == value.Sender).TakeLast(Pick(3, 6, 20)),
    }).Select(one => Quote(one.Id)));

    private Value AnyValue() => _values.Count == 0 || random.Next(40) == 0
        ? new Value(AnyMember(), "ffffffff-0000-8e5f-0000-000000000000", new string('0', 64), 1, null, [])
        : _values[^Math.Min(_values.Count, 1 + random.Next(Pick(3, 10, 60)))];

    private string SenderOf(Value value) =>
        random.Next(25) > 0 ? members[value.Sender].Id : Pick(members[AnyMember()].Id, members[value.Sender].Name, "");

    private int HolderOf(Value value) =>
        Pick([.. Enumerable.Range(0, members.Count).Where(index => index == value.Sender || value.Readers.Contains(members[index].Id))]);

    private int AnyMember() => random.Next(members.Count);

    private string RowName() => Invariant($"\"name\":\"r{random.Next(6)}\"");

    private byte[] Bytes(int count) => [.. Enumerable.Range(0, count).Select(_ => (byte)random.Next(256))];

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
}

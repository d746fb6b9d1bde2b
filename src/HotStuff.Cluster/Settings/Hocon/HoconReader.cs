using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace HotStuff.Cluster;

/// <summary>
/// Parses HOCON. Akka's parser hangs on some invalid input and misreads other input. It also lacks optional substitutions, environment
/// variables and includes.
/// </summary>
/// <param name="text">The text.</param>
/// <param name="include">Reads a file that the text includes.</param>
/// <param name="place">The key under which the text is included; empty: none.</param>
internal sealed partial class HoconReader(string text, Func<HoconInclusion, HoconFields> include, string place = "")
{
    private const int MaxDepth = 100;
    private const string Three = "\"\"\"";
    private const string EndsKey = ".=:{}[],\"\n#$";

    private readonly List<string> _path = place.Length == 0 ? [] : [place];
    private int _at;
    private int _line = 1;
    private int _depth;

    private char Current => _at < text.Length ? text[_at] : '\0';

    private bool AtEnd => _at >= text.Length;

    /// <summary>The text as one object.</summary>
    /// <exception cref="HoconException">The text is not valid HOCON.</exception>
    public HoconFields Read()
    {
        SkipSpace();
        if (Current != '{')
            return ReadFields(openedIn: null);
        var fields = ReadObject();
        SkipSpace();
        return AtEnd ? fields : throw ClosesNothingOr($"the '{Current}' in line {_line} comes after the end of the object");
    }

    private HoconFields ReadObject()
    {
        var line = _line;
        _at++;
        return Nested(() => ReadFields(line));
    }

    /// <summary>Reads fields up to the closing bracket, or up to the end of the text if no bracket was opened.</summary>
    private HoconFields ReadFields(int? openedIn)
    {
        var fields = new HoconFields();
        while (true)
        {
            SkipSpace(andCommas: true);
            if (AtEnd)
                return openedIn is null ? fields : throw new HoconException($"the '{{' in line {openedIn} is never closed");
            if (Current == '}' && openedIn is not null)
            {
                _at++;
                return fields;
            }

            if (Inclusion().Match(text, _at) is { Success: true } inclusion)
                fields.Add(ReadInclusion(inclusion));
            else
                ReadField(fields);
        }
    }

    private void ReadField(HoconFields fields)
    {
        var line = _line;
        string[] path = [.. ReadPath()];
        RequireShort(_path.Count + path.Length);
        SkipSpace();
        var appends = Current == '+' && text.AsSpan(_at).StartsWith("+=");
        if (appends)
            _at++;
        if (Current is '=' or ':')
        {
            _at++;
            SkipSpace();
        }
        else if (Current != '{')
        {
            throw new HoconException($"{string.Join('.', path)} in line {line} has no value");
        }

        _path.AddRange(path);
        var value = ReadValue() ?? throw new HoconException($"{string.Join('.', path)} in line {line} has no value");
        _path.RemoveRange(_path.Count - path.Length, path.Length);
        fields.Add(path, appends ? new HoconParts([new HoconEarlier(), new HoconItems([value])], line) : value);
    }

    private List<string> ReadPath()
    {
        var path = new List<string>();
        while (true)
        {
            SkipBlanks();
            if (Current == '"')
            {
                path.Add(ReadQuoted());
            }
            else
            {
                var start = _at;
                while (!AtEnd && !EndsKey.Contains(Current) && !AtComment() && !text.AsSpan(_at).StartsWith("+="))
                    _at++;
                path.Add(text[start.._at].Trim());
                if (path[^1].Length == 0)
                    throw ClosesNothingOr($"there is no key before {Here()}");
            }

            SkipBlanks();
            if (Current != '.')
                return path;
            _at++;
        }
    }

    /// <summary>Everything up to the end of the line, a comma or a closing bracket; null when there is nothing.</summary>
    private HoconNode? ReadValue()
    {
        var (line, start) = (_line, _at);
        var parts = new List<HoconNode>();
        while (!AtEnd && Current is not ('\n' or ',' or '}' or ']') && !AtComment())
        {
            parts.Add(Current switch
            {
                '"' => new HoconText(ReadQuoted()),
                '{' => ReadObject(),
                '[' => ReadList(),
                '$' => ReadReference(),
                _ when char.IsWhiteSpace(Current) => ReadBlanks(),
                _ => ReadUnquoted(),
            });
        }

        if (parts is [.., HoconText { IsBlank: true }])
            parts.RemoveAt(parts.Count - 1);
        else if (AtComment() && CutsPath(start))
            throw Problem($"the '{Current}' in line {_line} begins a comment inside a path", "a space before it, or quotes around all");
        return parts.Count switch
        {
            0 => null,
            1 when parts[0] is HoconText { Text: "null" } && text[start] != '"' => new HoconNull(),
            1 => parts[0],
            _ => new HoconParts(parts, line),
        };
    }

    private HoconItems ReadList()
    {
        var line = _line;
        _at++;
        return Nested(() =>
        {
            var items = new List<HoconNode>();
            while (true)
            {
                SkipSpace(andCommas: true);
                if (AtEnd)
                    throw new HoconException($"the '[' in line {line} is never closed");
                if (Current == ']')
                {
                    _at++;
                    return new HoconItems(items);
                }

                items.Add(ReadValue() ?? throw ClosesNothingOr($"there is no value before {Here()}"));
            }
        });
    }

    private HoconReference ReadReference()
    {
        var end = text.AsSpan(_at).IndexOfAny('}', '\n');
        if (_at + 1 >= text.Length || text[_at + 1] != '{')
        {
            var name = VariableName().Match(text, _at + 1).Value;
            var meant = name.Length > 0 ? name : "NAME";
            throw Problem($"line {_line} has ${name}, which is not a valid substitution", $"${{{meant}}}, or quotes around the value");
        }

        if (end < 0 || text[_at + end] != '}')
            throw new HoconException($"the '${{' in line {_line} is never closed");
        var path = text.AsSpan((_at + 2)..(_at + end));
        var isOptional = path.StartsWith('?');
        path = path.TrimStart('?').Trim();
        if (path.Trim('"').IsEmpty)
            throw new HoconException($"the '${{' in line {_line} has no name");
        RequireShort(path.Count('.') + 1);
        _at += end + 1;
        return new HoconReference(path.ToString(), isOptional, _line, place);
    }

    private HoconText ReadBlanks()
    {
        var start = _at;
        SkipBlanks();
        return new HoconText(text[start.._at], IsBlank: true);
    }

    /// <summary>Reads unquoted text. An inner colon, as in host:port or a URL, is unambiguous and allowed.</summary>
    private HoconText ReadUnquoted()
    {
        var start = _at;
        while (!AtEnd && !char.IsWhiteSpace(Current) && Current is not (',' or '{' or '}' or '[' or ']' or '"' or '#' or '$'))
        {
            if (AtComment() && (_at == start || text[_at - 1] != ':'))
                break;
            var next = _at + 1 < text.Length ? text[_at + 1] : '\n';
            if (Current == '=' || (Current == ':' && (char.IsWhiteSpace(next) || next is '"' or '{' or '[')))
                throw Problem($"the '{Current}' in line {_line} is inside a value", "a line for each key, or quotes around the value");
            _at++;
        }

        return new HoconText(text[start.._at]);
    }

    private string ReadQuoted()
    {
        if (text.AsSpan(_at).StartsWith(Three))
            return ReadRaw();
        var result = new StringBuilder();
        for (_at++; Current != '"'; _at++)
        {
            if (AtEnd || Current == '\n')
                throw new HoconException($"the quote in line {_line} is never closed");
            result.Append(Current == '\\' ? ReadEscape() : Current);
        }

        _at++;
        return result.ToString();
    }

    /// <summary>Reads triple-quoted text verbatim.</summary>
    private string ReadRaw()
    {
        var start = _at + Three.Length;
        var end = text.IndexOf(Three, start, StringComparison.Ordinal);
        if (end < 0)
            throw new HoconException($"the three quotes in line {_line} are never closed");
        // Only the last three quotes of a run end the text.
        while (text.AsSpan(end + 1).StartsWith(Three))
            end++;
        _line += text.AsSpan(start..end).Count('\n');
        _at = end + Three.Length;
        return text[start..end];
    }

    /// <summary>Decodes an escape and stops on its last character.</summary>
    private char ReadEscape()
    {
        _at++;
        switch (Current)
        {
            case '"' or '\\' or '/':
                return Current;
            case 'b':
                return '\b';
            case 'f':
                return '\f';
            case 'n':
                return '\n';
            case 'r':
                return '\r';
            case 't':
                return '\t';
            case 'u' when TryReadCode(out var character):
                _at += 4;
                return character;
            default:
                var shown = char.IsControl(Current) ? ' ' : Current;
                throw Problem($"line {_line} has the unknown escape sequence \\{shown} in quotes", "\\\\ for a backslash");
        }
    }

    private bool TryReadCode(out char character)
    {
        var digits = text.AsSpan(_at + 1, Math.Min(4, text.Length - _at - 1));
        character = ushort.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code) ? (char)code : '\0';
        return digits.Length == 4 && character != '\0';
    }

    private HoconFields ReadInclusion(Match inclusion)
    {
        _at += inclusion.Length;
        var file = inclusion.Groups["file"];
        if (!file.Success)
            throw new HoconException($"the include in line {_line} names no file; allowed: include \"FILE\"");
        return include(new HoconInclusion(file.Value, inclusion.Groups["required"].Success, string.Join('.', _path)));
    }

    private void RequireShort(int keys)
    {
        if (keys > HoconSubstitution.MaxDepth)
            throw new HoconException($"the path in line {_line} has more than {HoconSubstitution.MaxDepth} keys");
    }

    private T Nested<T>(Func<T> read)
    {
        if (++_depth > MaxDepth)
            throw new HoconException($"line {_line} nests brackets more than {MaxDepth} deep");
        var result = read();
        _depth--;
        return result;
    }

    private void SkipSpace(bool andCommas = false)
    {
        while (!AtEnd)
        {
            if (AtComment())
            {
                while (!AtEnd && Current != '\n')
                    _at++;
            }
            else if (char.IsWhiteSpace(Current) || (andCommas && Current == ','))
            {
                _line += Current == '\n' ? 1 : 0;
                _at++;
            }
            else
            {
                return;
            }
        }
    }

    private void SkipBlanks()
    {
        while (!AtEnd && Current != '\n' && char.IsWhiteSpace(Current))
            _at++;
    }

    /// <summary>Whether the comment here is inside an unquoted path, as in <c>/srv//data</c> and <c>${dir}/disk#1</c>.</summary>
    private bool CutsPath(int start)
    {
        var after = _at + (Current == '#' ? 1 : 2);
        return _at > start && text[_at - 1] is not ('"' or ']') && after < text.Length && !char.IsWhiteSpace(text[after])
            && (text.AsSpan(start.._at).ContainsAny('/', '$') || FollowsPathKey(start));
    }

    private bool FollowsPathKey(int start)
    {
        var key = text.AsSpan(..start).TrimEnd(" \t=:\"");
        return key.EndsWith("-directory") || key.EndsWith("-file") || key.EndsWith("path");
    }

    private bool AtComment() => Current == '#' || text.AsSpan(_at).StartsWith("//");

    private static HoconException Problem(string problem, string allowed) => new($"{problem}; allowed: {allowed}");

    private string Here() => AtEnd || Current == '\n' ? $"the end of line {_line}" : $"the '{Current}' in line {_line}";

    private HoconException ClosesNothingOr(string problem) =>
        new(Current is '}' or ']' ? $"the '{Current}' in line {_line} has no opening bracket" : problem);

    [GeneratedRegex(
        """\Ginclude[ \t]+(?:(?<required>required[ \t]*\([ \t]*)?(?:file[ \t]*\([ \t]*)?"(?<file>[^"\r\n]+)"[ \t]*"""
            + """\)?[ \t]*\)?|(?=[^\s=:{.+]))""",
        RegexOptions.CultureInvariant,
        Timeout.Infinite)]
    private static partial Regex Inclusion();

    [GeneratedRegex(@"\G\w*", RegexOptions.CultureInvariant, Timeout.Infinite)]
    private static partial Regex VariableName();
}

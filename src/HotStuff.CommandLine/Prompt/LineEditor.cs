using System.Text;

namespace HotStuff.CommandLine;

/// <summary>A line editor for ANSI terminals, with history and Tab completion of the last word.</summary>
/// <remarks>
/// Libraries do not fit: RadLine needs an old Spectre.Console, and PrettyPrompt's reads cannot be cancelled, so it would ignore SIGTERM.
/// </remarks>
internal sealed class LineEditor(
    Func<CancellationToken, Task<ConsoleKeyInfo>> nextKey, TextWriter output, Func<int> width, Func<string, IReadOnlyList<string>> complete)
{
    private readonly List<string> _history = [];
    private readonly StringBuilder _text = new();
    private string _prompt = "";
    private string _unfinished = "";
    private int _cursor;
    private int _recalled;

    /// <summary>Returns null for Ctrl-D on an empty line, and an empty line for Ctrl-C.</summary>
    public async Task<string?> ReadLineAsync(string prompt, CancellationToken cancellationToken)
    {
        _prompt = prompt;
        _recalled = _history.Count;
        _unfinished = "";
        Replace("");
        while (true)
        {
            var key = await nextKey(cancellationToken);
            if (key.Key == ConsoleKey.Enter)
                return Finish();
            if (IsControl(key, ConsoleKey.C))
            {
                Replace("");
                output.WriteLine();
                return "";
            }

            if (IsControl(key, ConsoleKey.D) && _text.Length == 0)
            {
                output.WriteLine();
                return null;
            }

            Apply(key);
            Draw();
        }
    }

    private static bool IsControl(ConsoleKeyInfo key, ConsoleKey letter) =>
        key.Key == letter && key.Modifiers.HasFlag(ConsoleModifiers.Control);

    private string Finish()
    {
        var line = _text.ToString();
        if (line.Trim().Length > 0 && (_history.Count == 0 || _history[^1] != line))
            _history.Add(line);
        _cursor = _text.Length;
        Draw();
        output.WriteLine();
        return line;
    }

    /// <summary>Handles a key with the usual readline bindings.</summary>
    private void Apply(ConsoleKeyInfo key)
    {
        Action edit = (key.Key, Control: key.Modifiers.HasFlag(ConsoleModifiers.Control)) switch
        {
            (ConsoleKey.LeftArrow, _) or (ConsoleKey.B, true) => () => _cursor = Math.Max(0, _cursor - 1),
            (ConsoleKey.RightArrow, _) or (ConsoleKey.F, true) => () => _cursor = Math.Min(_text.Length, _cursor + 1),
            (ConsoleKey.Home, _) or (ConsoleKey.A, true) => () => _cursor = 0,
            (ConsoleKey.End, _) or (ConsoleKey.E, true) => () => _cursor = _text.Length,
            (ConsoleKey.UpArrow, _) or (ConsoleKey.P, true) => () => Recall(_recalled - 1),
            (ConsoleKey.DownArrow, _) or (ConsoleKey.N, true) => () => Recall(_recalled + 1),
            (ConsoleKey.Backspace, _) or (ConsoleKey.H, true) => () => Remove(Math.Max(0, _cursor - 1), _cursor),
            (ConsoleKey.Delete, _) or (ConsoleKey.D, true) => () => Remove(_cursor, Math.Min(_text.Length, _cursor + 1)),
            (ConsoleKey.U, true) => () => Remove(0, _cursor),
            (ConsoleKey.K, true) => () => Remove(_cursor, _text.Length),
            (ConsoleKey.W, true) => () => Remove(StartOfWord(), _cursor),
            (ConsoleKey.L, true) => () => output.Write("\x1b[2J\x1b[H"),
            (ConsoleKey.Tab, _) => Complete,
            (ConsoleKey.Escape, _) => () => Replace(""),
            _ => () => Insert(char.IsControl(key.KeyChar) ? "" : $"{key.KeyChar}"),
        };
        edit();
    }

    private int StartOfWord() => _text.ToString(0, _cursor).TrimEnd(' ').LastIndexOf(' ') + 1;

    private void Insert(string text)
    {
        _text.Insert(_cursor, text);
        _cursor += text.Length;
    }

    private void Remove(int start, int end)
    {
        _text.Remove(start, end - start);
        _cursor = start;
    }

    private void Replace(string text)
    {
        _text.Clear().Append(text);
        _cursor = text.Length;
        Draw();
    }

    private void Recall(int index)
    {
        if (index < 0 || index > _history.Count)
            return;
        if (_recalled == _history.Count)
            _unfinished = _text.ToString();
        _recalled = index;
        Replace(index == _history.Count ? _unfinished : _history[index]);
    }

    private void Complete()
    {
        var line = _text.ToString(0, _cursor);
        var candidates = complete(line);
        if (candidates.Count == 0)
            return;
        var begun = line[(line.LastIndexOf(' ') + 1)..];
        var common = candidates.Aggregate(CommonStart);
        if (candidates.Count == 1)
            Insert(common[begun.Length..] + " ");
        else if (common.Length > begun.Length)
            Insert(common[begun.Length..]);
        else
            output.Write($"\r\n{string.Join("  ", candidates)}\r\n");
    }

    private static string CommonStart(string one, string other) => one[..one.AsSpan().CommonPrefixLength(other)];

    /// <summary>Long lines scroll to keep the cursor visible.</summary>
    private void Draw()
    {
        var room = Math.Max(8, width() - _prompt.Length - 1);
        var first = Math.Max(0, _cursor - room);
        var shown = _text.ToString(first, Math.Min(room, _text.Length - first));
        var column = _prompt.Length + _cursor - first;
        output.Write($"\r{_prompt}{shown}\x1b[K\r{(column > 0 ? $"\x1b[{column}C" : "")}");
        output.Flush();
    }
}

using System.Text;
using System.Text.RegularExpressions;

namespace HotStuff.Web;

/// <summary>Bundles ES modules into one script, because a page opened from disk cannot load modules.</summary>
/// <remarks>
/// Each module becomes a function returning its exports, in dependency order. Modules may use only named imports of sibling files, one per
/// line, and named exports of declarations.
/// </remarks>
internal static partial class ModuleBundle
{
    /// <summary>Bundles the entry module, which runs last, with its imports.</summary>
    /// <exception cref="InvalidOperationException">An import or export is unsupported, or imports form a cycle.</exception>
    public static string Create(string entry, Func<string, string> read)
    {
        var script = new StringBuilder();
        Append(script, entry, read, [], []);
        return script.ToString();
    }

    private static void Append(StringBuilder script, string file, Func<string, string> read, HashSet<string> done, HashSet<string> begun)
    {
        if (done.Contains(file))
            return;
        if (!begun.Add(file))
            throw new InvalidOperationException($"{file} imports itself, directly or indirectly");
        var text = read(file);
        foreach (Match import in Import().Matches(text))
            Append(script, import.Groups["file"].Value, read, done, begun);
        var exports = Export().Matches(text).Select(export => export.Groups["name"].Value).ToArray();
        var body = Export().Replace(
            Import().Replace(text, import => $"const {{{import.Groups["names"].Value}}} = {NameOf(import.Groups["file"].Value)};"),
            export => export.Value["export ".Length..]);
        if (Unknown().Match(body) is { Success: true } unknown)
            throw new InvalidOperationException($"{file} has syntax that cannot be bundled: {unknown.Value}");
        script.Append("const ").Append(NameOf(file)).Append(" = (() => {\n").Append(body)
            .Append("return { ").AppendJoin(", ", exports).Append(" };\n})();\n\n");
        done.Add(file);
    }

    private static string NameOf(string file) => $"{file[..^".js".Length]}Module";

    [GeneratedRegex(
        @"^import \{(?<names>[^}]*)\} from '\./(?<file>[a-z]+\.js)';",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    private static partial Regex Import();

    [GeneratedRegex(
        @"^export (?:async function|function|class|const) (?<name>[A-Za-z_]\w*)",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    private static partial Regex Export();

    [GeneratedRegex(@"^\s*(?:import|export)\b.*", RegexOptions.Multiline | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Unknown();
}

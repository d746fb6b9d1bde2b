using System.CommandLine;

namespace HotStuff.CommandLine;

/// <summary>Asks the person at a terminal before an epoch is signed.</summary>
internal static class Confirmation
{
    public const string Missing =
        "nothing was signed, because there is no terminal to ask at: pass the digest from epoch review as --digest, or pass --yes";

    private const string Question = "Sign this epoch? Type yes: ";

    /// <summary>False in a script, which could neither see the question nor answer it.</summary>
    public static bool IsPossible => !Console.IsInputRedirected && !Console.IsOutputRedirected;

    public static Option<bool> YesOption() => NewOption.Flag("--yes", "Approves an epoch without asking, and without a --digest");

    /// <summary>Whether the answer is yes.</summary>
    public static async Task<bool> AskAsync(Keyboard keyboard, CancellationToken cancellationToken)
    {
        var editor = new LineEditor(keyboard.NextAsync, Console.Out, () => Console.WindowWidth, _ => []);
        var answer = await editor.ReadLineAsync(Question, cancellationToken);
        return string.Equals(answer?.Trim(), "yes", StringComparison.OrdinalIgnoreCase);
    }
}

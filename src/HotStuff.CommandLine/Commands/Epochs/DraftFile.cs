using System.CommandLine;
using HotStuff.Consensus;

namespace HotStuff.CommandLine;

/// <summary>The <c>--out</c> option of commands that draft an epoch.</summary>
internal static class DraftFile
{
    public static Option<string?> Option(string addition = "") => NewOption.OptionalText(
        "--out", $"The output file, by default epoch-N.json for epoch N{addition}", "FILE");

    public static string NameOf(ParseResult arguments, Option<string?> option, Epoch next)
    {
        var file = arguments.GetValue(option) ?? EpochFile.NameOf(next);
        EpochFile.RequireNew(file);
        return file;
    }
}

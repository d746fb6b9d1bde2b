using System.Globalization;
using System.Runtime.CompilerServices;

namespace HotStuff.TestKit;

/// <summary>
/// Records the commands, queries, tables, indexes and records of each version of the rules in a text file next to the tests. The lines of a
/// version that has run on a chain must never change, so the file reveals a forgotten <see cref="SinceAttribute"/>.
/// </summary>
public static class Contract
{
    /// <summary>
    /// Compares the state machine with its contract file. Adds any versions that the file lacks; commit the updated file.
    /// </summary>
    /// <param name="machine">A new state machine.</param>
    /// <param name="file">
    /// The file, relative to the caller's source file. By default the state machine's name followed by <c>.contract.txt</c>.
    /// </param>
    /// <param name="source">The caller's source file, which the compiler fills in.</param>
    /// <exception cref="TestKitException">
    /// A version in the file has changed, or the file is incomplete and the environment variable CI is set.
    /// </exception>
    public static void Check(TypedStateMachine machine, string? file = null, [CallerFilePath] string source = "")
    {
        ArgumentNullException.ThrowIfNull(machine);
        var path = Beside(source, file ?? $"{machine.GetType().Name}.contract.txt");
        var current = Of(machine);
        string[] kept = File.Exists(path) ? [.. File.ReadLines(path).Select(line => line.Trim()).Where(line => line.Length > 0)] : [];
        var versions = kept.Select(VersionOf).ToHashSet(StringComparer.Ordinal);
        var gone = kept.Except(current).ToList();
        var added = current.Except(kept).Where(line => versions.Contains(VersionOf(line))).ToList();
        if (gone.Count + added.Count > 0)
        {
            throw new TestKitException(string.Join(
                Environment.NewLine,
                [
                    $"{machine.GetType().Name} differs from {path}, so old and new replicas may split the state.",
                    .. gone.Select(line => $"  was: {line}"),
                    .. added.Select(line => $"  is:  {line}"),
                    "Mark additions with [Since], and raise LatestVersion. Give a changed command a new name, and keep the old one.",
                    "If this version has never run on a chain that you keep, or only a row's type is renamed, delete its lines.",
                ]));
        }

        if (current.All(kept.Contains))
            return;
        if (Environment.GetEnvironmentVariable("CI") is { Length: > 0 })
            throw new TestKitException($"{path} lacks a version: run this test outside of CI, and commit the file");
        File.WriteAllText(path, string.Concat(current.Select(line => line + "\n")));
    }

    /// <summary>The lines of the contract. Each starts with its version.</summary>
    public static IReadOnlyList<string> Of(TypedStateMachine machine)
    {
        ArgumentNullException.ThrowIfNull(machine);
        return
        [
            .. Enumerable.Range(1, machine.LatestVersion).SelectMany(version =>
                LinesOf(machine, version).Order(StringComparer.Ordinal).Select(line => $"{version} {line}")),
        ];
    }

    /// <summary>
    /// A deterministic build replaces the start of the source's path, as in /_/Shop.Tests. Then the longest rest of it counts that is found
    /// in or above the test's folder.
    /// </summary>
    private static string Beside(string source, string file)
    {
        var folder = Path.GetDirectoryName(source) ?? "";
        if (folder.Length == 0 || Directory.Exists(folder))
            return Path.Combine(folder, file);
        var parts = folder.Split(['/', '\\'], StringSplitOptions.RemoveEmptyEntries);
        var found =
            from skipped in Enumerable.Range(1, parts.Length)
            from root in WithParents(Environment.CurrentDirectory).Concat(WithParents(AppContext.BaseDirectory))
            let candidate = Path.Combine([root, .. parts[skipped..]])
            where File.Exists(Path.Combine(candidate, file)) || File.Exists(Path.Combine(candidate, Path.GetFileName(source)))
            select candidate;
        return Path.Combine(found.FirstOrDefault(folder), file);
    }

    private static IEnumerable<string> WithParents(string? folder) =>
        folder is null ? [] : WithParents(Path.GetDirectoryName(folder)).Prepend(folder);

    private static string VersionOf(string line) => line.Split(' ')[0];

    private static IEnumerable<string> LinesOf(TypedStateMachine machine, int version)
    {
        if (machine.MaxStoredResponseBytesIn(version) is var limit and not TypedStateMachine.DefaultMaxStoredResponseBytes)
            yield return $"limit of stored responses: {Text(limit)}";
        if (machine.ResponseRetentionIn(version) is var retention && retention != ResponseRetention.Default)
            yield return $"retention of responses: {Text(retention)}";
        // A state machine that has run nothing has no default budget, because that belongs to the chain's format.
        if (machine.MaxTableOperationsIn(version) is var budget and not OperationBudget.Unlimited)
            yield return $"limit of table operations: {Text(budget)}";
        var declared = machine.Declarations;
        foreach (var (part, _) in declared.Parts.Where(one => one.Since <= version))
            yield return part.Describe(version);
        foreach (var handler in declared.OwnHandlersIn(version))
        {
            var kind = handler.IsQuery ? "query" : version >= handler.TimerOnlySince ? "timer" : "command";
            yield return $"{kind} {handler.Request.Name} -> {RecordTypes.NameOf(handler.Answer)}";
        }

        var tables = declared.Tables.Where(one => one.Since <= version).Select(one => one.Table);
        foreach (var line in new ContractLines([.. tables], declared.RootsIn(version), version, isStored: false).All)
            yield return line;
    }

    private static string? Text(object? value) => Convert.ToString(value, CultureInfo.InvariantCulture);
}

using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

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

        var tables = declared.Tables.Where(one => one.Since <= version).Select(one => one.Table).ToList();
        var keys = tables.ConvertAll(table => table.KeyFormat);
        foreach (var table in tables)
        {
            yield return $"table {table.Name}: {table.KeyFormat.Name} -> {RecordTypes.NameOf(table.GetType().GenericTypeArguments[1])}";
            foreach (var index in table.Indexes.Where(index => index.Declaration.Since <= version))
            {
                var (many, unique) = (index.Declaration.HasManyKeys ? "many " : "", index.Declaration.IsUnique ? " unique" : "");
                yield return $"index {index.Declaration.Name} of {table.Name}: {many}{index.KeyFormat.Name}{unique}";
                keys.Add(index.KeyFormat);
            }
        }

        var roots = declared.RootsIn(version).Concat(keys.SelectMany(key => key.Enums));
        foreach (var type in RecordTypes.Within(roots, version).Where(type => Nullable.GetUnderlyingType(type) is null))
        {
            if (type.IsEnum)
            {
                var values = TypedJson.ValuesOf(type, version).Select(value => $"{value.Name} = {Text(value.GetRawConstantValue())}");
                yield return $"type {type.Name}: {string.Join(", ", values)}{OptionsOf(type)}";
            }
            else if (type != typeof(Nothing) && TypedJson.In(version).GetTypeInfo(type).Kind == JsonTypeInfoKind.Object)
            {
                var members = RecordTypes.MembersOf(type, version).Select(Describe);
                var subtypes = RecordTypes.DerivedFrom(type, version).Select(one => $" or {one.TypeDiscriminator} {one.DerivedType.Name}");
                var tag = TypedJson.In(version).GetTypeInfo(type).PolymorphismOptions?.TypeDiscriminatorPropertyName;
                yield return $"{(type.IsValueType ? "struct" : "type")} {RecordTypes.NameOf(type)}({string.Join(", ", members)})"
                    + $"{string.Concat(subtypes)}{(tag is null ? "" : $" by {tag}")}{OptionsOf(type)}";
            }
        }
    }

    private static string Describe(JsonPropertyInfo member) =>
        $"{member.Name}: {RecordTypes.NameOf(member.PropertyType)}{(member.IsSetNullable && !member.PropertyType.IsValueType ? "?" : "")}"
        + member.AssociatedParameter switch
        {
            null or { IsMemberInitializer: true } => member.IsRequired ? " required" : $" init{Default(InitialValueOf(member))}",
            { HasDefaultValue: true } parameter => Default(TypedJson.DefaultOf(parameter)),
            _ => "",
        }
        + OptionsOf(member.AttributeProvider!);

    private static string Default(object? value) => value is IConvertible or Guid or TimeSpan ? $" = {Text(value)}" : "";

    private static object? InitialValueOf(JsonPropertyInfo member)
    {
        try
        {
            var json = TypedJson.In(TypedJson.Latest).GetTypeInfo(member.DeclaringType);
            var constructor = json.ConstructorAttributeProvider as ConstructorInfo;
            var record = constructor?.Invoke([.. constructor.GetParameters().Select(one => TypedJson.ZeroOf(one.ParameterType))]);
            return record is null ? null : member.Get!(record);
        }
        catch (TargetInvocationException)
        {
            // The record's constructor rejects empty arguments, so the member's value cannot be found this way.
            return null;
        }
    }

    /// <summary>Describes the attributes that change the JSON in ways that the line would not otherwise show.</summary>
    private static string OptionsOf(ICustomAttributeProvider owner) => string.Concat(owner.GetCustomAttributes(inherit: true).Select(
        attribute => attribute switch
        {
            FlagsAttribute => " [flags]",
            JsonNumberHandlingAttribute numbers => $" [{numbers.Handling}]",
            JsonIgnoreAttribute ignore => $" [{ignore.Condition}]",
            JsonUnmappedMemberHandlingAttribute unknown => $" [{unknown.UnmappedMemberHandling}]",
            _ => "",
        }));

    private static string? Text(object? value) => Convert.ToString(value, CultureInfo.InvariantCulture);
}

using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace HotStuff.Analyzers;

/// <summary>The operations on which replicas may diverge (docs/reference/analyzer.md).</summary>
internal static class Rules
{
    public static readonly DiagnosticDescriptor Clock = Rule(1, "Clock", "differs between replicas: use Now, or the context's time");

    public static readonly DiagnosticDescriptor Random =
        Rule(2, "Random numbers", "differs between replicas: use NewId(), or the context's FillRandom");

    public static readonly DiagnosticDescriptor Outside =
        Rule(3, "I/O or threads", "has effects outside the state, on every replica and again after a restart: move it to a client");

    public static readonly DiagnosticDescriptor Machine = Rule(
        4,
        "Order, hash code or culture",
        "may differ between replicas: use a table, StringComparer.Ordinal, decimal, or InvariantCulture for numbers and dates");

    public static readonly DiagnosticDescriptor Mutable = Rule(
        5, "Change outside of the state", "can change without changing the state: use tables of immutable records, and set the row again");

    public static readonly DiagnosticDescriptor[] All = [Clock, Random, Outside, Machine, Mutable];

    public static readonly string[] InexactFunctions =
    [
        "Sin", "Cos", "Tan", "Asin", "Acos", "Atan", "Atan2", "Sinh", "Cosh", "Tanh", "Asinh", "Acosh", "Atanh", "SinCos", "Exp", "Log",
        "Log2", "Log10", "Pow", "Cbrt", "ReciprocalEstimate", "ReciprocalSqrtEstimate",
    ];

    private static readonly string[] Unordered =
    [
        "Dictionary", "HashSet", "ImmutableDictionary", "ImmutableHashSet", "ConcurrentDictionary", "ConcurrentBag", "FrozenDictionary",
        "FrozenSet", "Hashtable",
    ];

    public static readonly string[] ByHash = Unordered.Except(["Dictionary", "HashSet"]).ToArray();

    private static readonly string[] Sorts =
        ["Sort", "BinarySearch", "Max", "Min", "ToImmutableSortedSet", "ToImmutableSortedDictionary", "SortedSet", "ImmutableSortedSet"];

    private static readonly string[] AnyOrder =
        ["All", "Any", "Contains", "Count", "LongCount", "Max", "Min", "Sum", "Order", "OrderBy", "OrderDescending", "OrderByDescending"];

    private static readonly string[] FileTypes =
        ["File", "FileInfo", "FileStream", "Directory", "DirectoryInfo", "DriveInfo", "RandomAccess", "FileSystemWatcher"];

    /// <summary>The rule that an operation violates, and the name to show in the diagnostic.</summary>
    public static (DiagnosticDescriptor Rule, string Name)? Check(IOperation operation) => operation switch
    {
        IAwaitOperation => (Outside, "await"),
        IObjectCreationOperation { Type.Name: "StreamReader" or "StreamWriter" } file
            when file.Constructor?.Parameters.FirstOrDefault()?.Name == "path" => (Outside, file.Type!.Name),
        IObjectCreationOperation { Type.Name: "DateTimeOffset", Arguments.Length: 1 }
            or IConversionOperation { OperatorMethod.ContainingType.Name: "DateTimeOffset" } => (Machine, "The time zone of a DateTime"),
        IObjectCreationOperation { Type: INamedTypeSymbol { Name: "SortedSet" or "SortedDictionary" or "SortedList" } sorted } creation
            when !HasRules(creation.Arguments) && HasText(sorted.TypeArguments.FirstOrDefault()) => (Machine, $"{sorted.Name} of strings"),
        IConversionOperation { Type.TypeKind: TypeKind.Interface, Parent: not IForEachLoopOperation } conversion
            when ByHash.Contains(conversion.Operand.Type?.Name) && !IsOfEnumerable(conversion.Parent) =>
            (Machine, $"The order of {conversion.Operand.Type!.Name}"),
        IBinaryOperation { Type.SpecialType: SpecialType.System_String } sum
            when IsBoxedText(sum.LeftOperand) || IsBoxedText(sum.RightOperand) => (Machine, "The text of a number or a time"),
        IForEachLoopOperation loop when UnorderedType(loop.Collection) is { } name => (Machine, $"The order of {name}"),
        ISpreadOperation spread when UnorderedType(spread.Operand) is { } name => (Machine, $"The order of {name}"),
        IInvocationOperation call when CheckCall(call) is { } name => (Machine, name),
        IInterpolationOperation { Parent.Parent: not IConversionOperation { Type.Name: "FormattableString" } } hole
            when HasCulture(hole.Expression.Type) && !IsInvariant(hole.FormatString) =>
            (Machine, $"The text of a {hole.Expression.Type!.Name}"),
        _ when MemberOf(operation) is { ContainingType: { } type } member && Of(type, member.Name) is { } rule => (rule, NameOf(member)),
        _ when Mutations.StaticChangedBy(operation) is { } changed => (Mutable, $"The static {changed.Name}"),
        _ => null,
    };

    public static ISymbol? MemberOf(IOperation operation) => operation switch
    {
        IInvocationOperation call => call.TargetMethod,
        IObjectCreationOperation creation => creation.Constructor,
        IMemberReferenceOperation reference => reference.Member,
        IBinaryOperation binary => binary.OperatorMethod,
        IUnaryOperation unary => unary.OperatorMethod,
        IConversionOperation conversion => conversion.OperatorMethod,
        _ => null,
    };

    /// <summary>The first part of a row's type that can be changed in place; null if none can.</summary>
    public static string? MutablePartOf(ITypeSymbol type, HashSet<ITypeSymbol> seen)
    {
        if (!seen.Add(type))
            return null;
        if (type is IArrayTypeSymbol array)
            return array.ElementType.SpecialType == SpecialType.System_Byte ? null : $"{array.ElementType.Name}[]";
        if (type is not INamedTypeSymbol named)
            return null;
        if (NamespaceOf(named) == "System.Collections.Generic" && named.TypeKind == TypeKind.Class)
            return named.Name;
        var members = NamespaceOf(named).StartsWith("System", StringComparison.Ordinal)
            ? []
            : named.GetMembers().Where(member => member is { IsStatic: false, DeclaredAccessibility: Accessibility.Public }).ToArray();
        if (Array.Find(members, member => member is IPropertySymbol { SetMethod.IsInitOnly: false } or IFieldSymbol { IsReadOnly: false })
            is { } settable)
        {
            return $"{named.Name}.{settable.Name}";
        }

        return members.OfType<IPropertySymbol>().Select(property => property.Type).Concat(named.TypeArguments)
            .Concat(named.BaseType is { } above ? [above] : [])
            .Select(part => MutablePartOf(part, seen))
            .FirstOrDefault(part => part is not null);
    }

    public static string NameOf(ISymbol member) =>
        member.Name == ".ctor" ? member.ContainingType.Name : $"{member.ContainingType.Name}.{member.Name}";

    public static string NamespaceOf(ITypeSymbol type) => type.ContainingNamespace?.ToDisplayString() ?? "";

    public static IEnumerable<INamedTypeSymbol> WithBases(INamedTypeSymbol? type) =>
        type is null ? [] : WithBases(type.BaseType).Prepend(type);

    public static bool IsTyped(INamedTypeSymbol machine) => WithBases(machine).Any(type => type.Name == "TypedStateMachine");

    public static bool IsTable(ITypeSymbol? type) =>
        type is INamedTypeSymbol { Name: "Table", Arity: 2 } && NamespaceOf(type) == "HotStuff.Typed";

    private static DiagnosticDescriptor? Of(INamedTypeSymbol type, string member) => (NamespaceOf(type), type.Name, member) switch
    {
        ("System", "DateTime" or "DateTimeOffset", "Now" or "UtcNow" or "Today") or ("System", "TimeProvider", _) => Clock,
        ("System.Diagnostics", "Stopwatch", _) or ("System", "Environment", "TickCount" or "TickCount64") => Clock,
        ("System", "Guid", "NewGuid" or "CreateVersion7") or ("System", "Random", not ("Shared" or ".ctor")) => Random,
        ("System.Security.Cryptography", "RandomNumberGenerator", _) or ("System.Linq", _, "Shuffle") => Random,
        ("System.IO", "Path", "GetRandomFileName" or "GetTempFileName") => Random,
        ("System", "Environment", _) or ("System.Diagnostics", "Process", _) or ("System", "Console", "Read" or "ReadLine") => Outside,
        ("System.Threading", "Thread" or "ThreadPool" or "Timer", _) or ("System.Linq", "ParallelEnumerable", _) => Outside,
        ("System.Threading.Tasks" or "System.Net.Http" or "System.Net.Sockets" or "System.Net.Mail", _, _) => Outside,
        ("System.Data" or "System.Data.Common", _, _) => Outside,
        ("System.Net", "Dns", _) or ("HotStuff.Typed", "TypedClient", _) => Outside,
        ("System.IO", var name, _) when FileTypes.Contains(name) => Outside,
        ("System", "Math" or "MathF" or "Double" or "Single", _) when InexactFunctions.Contains(member) => Machine,
        ("System", "DateTime" or "DateTimeOffset", "ToLocalTime" or "LocalDateTime") or ("System", "TimeZoneInfo", _) => Machine,
        ("System", "StringComparison" or "StringComparer", "CurrentCulture" or "CurrentCultureIgnoreCase") => Machine,
        ("System", "DateTime", "ToUniversalTime") => Machine,
        ("System", "HashCode", _) or ("System.Globalization", "CultureInfo", "CurrentCulture") => Machine,
        _ => null,
    };

    private static string? CheckCall(IInvocationOperation call)
    {
        var (method, type) = (call.TargetMethod, call.TargetMethod.ContainingType);
        var name = $"{type.Name}.{method.Name}";
        var hasRules = HasRules(call.Arguments) || call.Arguments.Any(argument => IsInvariant(argument.Value));
        if (method.Name == "GetHashCode")
            return name;
        var sorted = method.Name is "Max" or "Min" ? method.ReturnType : method.TypeArguments.Concat(type.TypeArguments).FirstOrDefault();
        if (!hasRules && (Sorts.Contains(method.Name) || (type.IsStatic && Sorts.Contains(type.Name)))
            && NamespaceOf(type).StartsWith("System", StringComparison.Ordinal)
            && HasText(sorted))
        {
            return $"{method.Name} of strings";
        }

        if (type.Name == "Enumerable" && call.Arguments.Length > 0)
        {
            var sorts = method.Name.StartsWith("Order", StringComparison.Ordinal)
                || method.Name.StartsWith("ThenBy", StringComparison.Ordinal);
            if (sorts && !hasRules && HasText(method.TypeArguments.Last()))
                return $"{method.Name} of strings";
            return !TakesAnyOrder(call) && UnorderedType(call.Arguments[0].Value) is { } source
                ? $"The order of {source}"
                : null;
        }

        var isOfText = type.SpecialType == SpecialType.System_String && (method.Name is "ToUpper" or "ToLower" or "Compare" or "CompareTo"
            || method.Name == "Format"
            || (method.Name is "StartsWith" or "EndsWith" or "IndexOf" or "LastIndexOf"
                && method.Parameters[0].Type.SpecialType == SpecialType.System_String));
        isOfText |= type.Name == "Convert" && HasCulture(method.ReturnType) && HasText(method.Parameters[0].Type);
        return !hasRules && (isOfText || (method.Name is "ToString" or "Parse" or "TryParse" && HasCulture(type))) ? name : null;
    }

    public static bool HasRules(IEnumerable<IArgumentOperation> arguments) => arguments.Any(argument =>
        argument.Parameter?.Type.Name is "StringComparison" or "CultureInfo" or "IFormatProvider" or "IComparer" or "Comparison");

    private static bool IsInvariant(IOperation? format) => format?.ConstantValue.Value is "O" or "o";

    private static bool IsBoxedText(IOperation operand) => operand is IConversionOperation boxing && HasCulture(boxing.Operand.Type);

    private static bool IsOfEnumerable(IOperation? parent) =>
        parent is IArgumentOperation { Parent: IInvocationOperation { TargetMethod.ContainingType.Name: "Enumerable" } };

    private static bool TakesAnyOrder(IInvocationOperation call) => AnyOrder.Contains(call.TargetMethod.Name)
        || (call.TargetMethod.Name is "Where" or "Select"
            && call.Parent is IArgumentOperation { Parent: IInvocationOperation next } && TakesAnyOrder(next));

    public static bool HasText(ITypeSymbol? type) => type?.SpecialType == SpecialType.System_String
        || (type is INamedTypeSymbol { IsTupleType: true } tuple && tuple.TypeArguments.Any(HasText));

    private static bool HasCulture(ITypeSymbol? type) => type is INamedTypeSymbol { Name: "Nullable", Arity: 1 } nullable
        ? HasCulture(nullable.TypeArguments[0])
        : type is not null && NamespaceOf(type) == "System"
            && type.Name is "Decimal" or "Double" or "Single" or "DateTime" or "DateTimeOffset" or "DateOnly" or "TimeOnly";

    public static string? UnorderedType(IOperation source)
    {
        while (source is IConversionOperation conversion)
            source = conversion.Operand;
        if (source is IPropertyReferenceOperation { Property.Name: "Keys" or "Values", Instance: { } owner })
            source = owner;
        return source.Type is { } type && NamespaceOf(type).StartsWith("System.Collections", StringComparison.Ordinal)
            && Unordered.Contains(type.Name)
            ? type.Name
            : null;
    }

    public static DiagnosticDescriptor Rule(
        int number, string title, string? advice = null, DiagnosticSeverity severity = DiagnosticSeverity.Error) => new(
        $"HS{number:d4}",
        $"{title} in a state machine",
        advice is null ? "{0}" : $"{{0}} {advice}",
        "Determinism",
        severity,
        isEnabledByDefault: true);
}

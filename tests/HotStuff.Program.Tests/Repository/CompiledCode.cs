using System.Reflection;
using System.Reflection.Emit;
using System.Text.RegularExpressions;

namespace HotStuff.Repository.Tests;

/// <summary>The compiled types of the projects in <c>src</c>, with the file that declares each, and what each refers to.</summary>
internal static partial class CompiledCode
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    private static readonly Dictionary<short, OperandType> Operands =
        typeof(OpCodes).GetFields().Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value, code => code.OperandType);

    /// <summary>The path from <c>src</c> of a file that declares the top-level type. Types from source generators have none.</summary>
    public static IReadOnlyDictionary<Type, string> Files { get; } = Checkout.Projects.Keys
        .Except(["HotStuff.Analyzers", "HotStuff.Host"])
        .SelectMany(TypesOf)
        .DistinctBy(found => found.Key)
        .ToDictionary();

    public static Type TopLevel(MemberInfo member) => member switch
    {
        { DeclaringType: { } outer } => TopLevel(outer),
        Type { IsConstructedGenericType: true } type => type.GetGenericTypeDefinition(),
        _ => (Type)member,
    };

    /// <summary>The types and members that a type names in its signatures and code, including its lambdas and nested types.</summary>
    public static IEnumerable<MemberInfo> UsedBy(Type type) =>
        type.GetInterfaces().Append<MemberInfo?>(type.BaseType).OfType<MemberInfo>()
            .Concat(type.GetMembers(Declared).SelectMany(member => member switch
            {
                Type nested => UsedBy(nested),
                FieldInfo field => [field.FieldType],
                MethodBase method => method.GetParameters().Select(parameter => parameter.ParameterType)
                    .Append((method as MethodInfo)?.ReturnType ?? typeof(void))
                    .Concat(OperandsOf(method)),
                _ => [],
            }))
            .SelectMany(WithParts);

    private static IEnumerable<MemberInfo> WithParts(MemberInfo member) => member switch
    {
        Type { IsGenericParameter: true } => [],
        Type { HasElementType: true } type => WithParts(type.GetElementType()!),
        Type type => type.GenericTypeArguments.SelectMany(WithParts).Append(type),
        MethodInfo { IsGenericMethod: true } method => method.GetGenericArguments().SelectMany(WithParts).Append(method),
        _ => [member],
    };

    private static IEnumerable<MemberInfo> OperandsOf(MethodBase method)
    {
        var code = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        var ofMethod = method.IsGenericMethod ? method.GetGenericArguments() : null;
        for (var at = 0; at < code.Length;)
        {
            var operand = Operands[code[at++] == 0xFE ? (short)(0xFE00 | code[at++]) : code[at - 1]];
            if (operand is OperandType.InlineField or OperandType.InlineMethod or OperandType.InlineTok or OperandType.InlineType)
                yield return method.Module.ResolveMember(BitConverter.ToInt32(code, at), method.DeclaringType!.GetGenericArguments(), ofMethod)!;
            at += operand switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(code, at)),
                _ => 4,
            };
        }
    }

    private static IEnumerable<KeyValuePair<Type, string>> TypesOf(string project)
    {
        var types = Assembly.Load(project).GetTypes().Where(type => !type.IsNested).ToLookup(type => type.FullName!.Split('`')[0]);
        return
            from file in Checkout.SourceFiles($"src/{project}")
            let text = File.ReadAllText(file)
            from declaration in Declaration().Matches(text)
            from type in types[$"{Namespace().Match(text).Groups["name"].Value}.{declaration.Groups["name"].Value}"]
            select KeyValuePair.Create(type, Path.GetRelativePath(Path.Combine(Checkout.Root, "src"), file).Replace('\\', '/'));
    }

    [GeneratedRegex(@"^namespace (?<name>[\w.]+)", RegexOptions.Multiline, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Namespace();

    // protoc indents its types by two spaces.
    [GeneratedRegex(
        @"^(?:  )?(?:public|internal)(?: [a-z]+)* (?:class|struct|record|interface|enum|delegate \S+) (?<name>[A-Z]\w*)",
        RegexOptions.Multiline,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Declaration();
}

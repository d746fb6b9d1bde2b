using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Emit;

namespace HotStuff.Typed;

/// <summary>Tells whether a service's queries can show one client what they keep from another. If so, its change feed is closed.</summary>
/// <remarks>It reads the rules' IL, so that all replicas agree, whichever queries they have run. In doubt, reads are restricted.</remarks>
internal static class RestrictedReads
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly Dictionary<short, OperandType> Operands = typeof(OpCodes).GetFields()
        .Select(field => (OpCode)field.GetValue(null)!)
        .ToDictionary(code => code.Value, code => code.OperandType);

    public static bool AreIn(Type machine, Declarations declarations)
    {
        var types = new List<Type>();
        for (var type = machine; type != typeof(TypedStateMachine); type = type.BaseType!)
            types.Add(type);
        var methods = types.SelectMany(type => type.GetMethods(Declared)).ToList();
        if (methods.Exists(method => IsOfBase(method.GetBaseDefinition(), nameof(IServiceRules.WhyDenied)))
            || declarations.OwnHandlersIn(TypedJson.Latest).Any(one => one.IsQuery && HasUser(one.Request)))
        {
            return true;
        }

        // A constructor can pass a delegate to a helper that the queries use.
        var pending = new Stack<MethodBase>(
            [.. methods.Where(method => method.Name == "Query"), .. types.SelectMany(type => type.GetConstructors(Declared))]);
        var seen = new HashSet<(Module, int)>();
        while (pending.TryPop(out var method))
        {
            if (NamesCaller(method))
                return true;
            if (!seen.Add((method.Module, method.MetadataToken)))
                continue;
            foreach (var next in MethodsAfter(method, types, methods))
                pending.Push(next);
        }

        return false;
    }

    private static bool HasUser(Type query) => query.IsAssignableTo(typeof(IUserRequest)) || UserParts.TypesIn(query).Length > 0;

    private static bool NamesCaller(MethodBase method) =>
        IsOfBase(method, "get_Caller") || (method.Name == "get_User" && typeof(IUserRequest).IsAssignableFrom(method.DeclaringType));

    private static bool IsOfBase(MethodBase method, string name) =>
        method.Name == name && method.DeclaringType == typeof(TypedStateMachine);

    private static IEnumerable<MethodBase> MethodsAfter(MethodBase method, List<Type> types, List<MethodInfo> ofMachine)
    {
        var overrides = ofMachine.Where(own => method.IsVirtual && own.IsVirtual && own.Name.Split('.')[^1] == method.Name);
        if (!types.Exists(type => type.Module == method.Module))
            return overrides;
        // The methods of a new object, such as an iterator, may be called through an interface.
        var ofObject = method.IsConstructor && !types.Contains(method.DeclaringType!) ? method.DeclaringType!.GetMethods(Declared) : [];
        return [.. overrides, .. ofObject, .. CalledBy(method)];
    }

    private static IEnumerable<MethodBase> CalledBy(MethodBase method)
    {
        var code = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        for (var at = 0; at < code.Length;)
        {
            var operand = Operands[code[at] == 0xfe ? BinaryPrimitives.ReadInt16BigEndian(code.AsSpan(at++)) : code[at]];
            at++;
            if (operand == OperandType.InlineMethod)
            {
                yield return method.Module.ResolveMethod(
                    BinaryPrimitives.ReadInt32LittleEndian(code.AsSpan(at)),
                    method.DeclaringType?.GetGenericArguments(),
                    method.IsGenericMethod ? method.GetGenericArguments() : null)!;
            }

            at += operand switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BinaryPrimitives.ReadInt32LittleEndian(code.AsSpan(at))),
                _ => 4,
            };
        }
    }
}

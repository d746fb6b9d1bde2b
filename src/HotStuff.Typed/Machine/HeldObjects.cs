using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;

namespace HotStuff.Typed;

/// <summary>
/// Follows the fields of a state machine into its helper objects, and finds state and settings that are not replicated. It only reads
/// fields, and calls none of the service's methods. Statics and delegates are left to the analyzer, which sees whether they change.
/// </summary>
internal sealed class HeldObjects
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
    private const int MaxObjects = 10_000;
    private const int MaxDepth = 16;
    private const int MaxProblems = 10;

    private readonly HashSet<object> _seen = new(ReferenceEqualityComparer.Instance);
    private readonly Queue<(object Value, string Name, int Depth)> _open = [];
    private readonly List<string> _problems = [];
    private readonly Dictionary<Assembly, bool> _isOfService = new() { [typeof(HeldObjects).Assembly] = false };
    private readonly string _product;

    /// <param name="machine">The state machine.</param>
    /// <param name="tables">Its own tables and parts, which helpers may share.</param>
    public HeldObjects(TypedStateMachine machine, IEnumerable<object> tables)
    {
        _product = ProductOf(machine.GetType().Assembly);
        _seen.UnionWith(tables);
        _open.Enqueue((machine, Name: "", Depth: 0));
        while (_open.TryDequeue(out var next))
        {
            try
            {
                Visit(next.Value, next.Name, next.Depth);
            }
            catch (Exception exception) when (exception is IOException or TypeLoadException or BadImageFormatException)
            {
                // A member that the service never uses may name an assembly that is not deployed.
            }
        }
    }

    public IEnumerable<string> Problems => _problems.Distinct().Take(MaxProblems);

    // The compiler names the fields of properties <Name>k__BackingField, and those of a primary constructor <name>P.
    public static string NameOf(FieldInfo field) => field.Name.TrimStart('<').Split('>')[0];

    // A struct can change only if the field that holds it can.
    public static bool CanChange(FieldInfo field, object? value) =>
        (field is { IsInitOnly: false, DeclaringType.IsValueType: false } && !field.Name.EndsWith(">P", StringComparison.Ordinal))
        || IsMutableCollection(value?.GetType() ?? field.FieldType);

    private static bool IsMutableCollection(Type type) => type.IsArray || (type.IsClass && WithBases(type).Any(one =>
        one == typeof(StringBuilder) || one.FullName == "Microsoft.Extensions.Caching.Memory.MemoryCache" || CanBeCleared(one)
        || (one.Namespace is "System.Collections" or "System.Collections.Generic" or "System.Collections.Concurrent"
            && one.IsAssignableTo(typeof(IEnumerable)))));

    // The Clear of an immutable collection returns another one, and a read-only collection hides it.
    private static bool CanBeCleared(Type type) => type.Namespace?.Split('.')[0] == "System"
        && type.GetMethod("Clear", Declared, Type.EmptyTypes) is { IsPublic: true } clear && clear.ReturnType == typeof(void);

    private static bool IsSettings(Type type) => type.GetInterfaces().Append(type).Any(one =>
        one.Namespace is "Microsoft.Extensions.Options" or "Microsoft.Extensions.Configuration" or "Microsoft.FeatureManagement"
        || one.FullName is "Microsoft.Extensions.Hosting.IHostEnvironment" or "System.IServiceProvider");

    // Loggers have state, but no effect on the rules.
    private static bool IsLogger(Type type) => type.Name is "ILogger" or "ILogger`1" or "ILoggerFactory" or "ILoggingAdapter";

    private static string ProductOf(Assembly assembly) => assembly.GetName().Name!.Split('.')[0];

    // The compiler has its own types for collection expressions.
    private static bool IsContainer(Type type) => type.Name.StartsWith("<>z__ReadOnly", StringComparison.Ordinal)
        || type.IsAssignableTo(typeof(ITuple)) || type.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) == true;

    private static IEnumerable<Type> WithBases(Type? type) => type is null ? [] : WithBases(type.BaseType).Prepend(type);

    /// <summary>
    /// The service's assemblies use this library, or are named like the state machine's, as Shop.Domain is like Shop. The fields of other
    /// packages are left alone, because a cache that changes is harmless there, and the service could not remove it.
    /// </summary>
    private bool IsOfService(Type type)
    {
        if (!_isOfService.TryGetValue(type.Assembly, out var isOwn))
        {
            var library = typeof(HeldObjects).Assembly.GetName().Name;
            _isOfService[type.Assembly] = isOwn =
                ProductOf(type.Assembly) == _product || Array.Exists(type.Assembly.GetReferencedAssemblies(), used => used.Name == library);
        }

        return isOwn;
    }

    private void Add(object? value, string name, int depth)
    {
        if (value is not (null or IConvertible or TypedStateMachine) && depth < MaxDepth && _seen.Count < MaxObjects && _seen.Add(value))
            _open.Enqueue((value, name, depth + 1));
    }

    private void Visit(object value, string name, int depth)
    {
        if (value is ITable table)
        {
            _problems.Add($"the table {table.Name} in {name} cannot be used: declare it in a field of the state machine, of type Table");
        }
        else if (value is Array array)
        {
            foreach (var element in array.Cast<object>().Take(MaxObjects))
                Add(element, name, depth);
        }
        else if (IsContainer(value.GetType()))
        {
            foreach (var field in WithBases(value.GetType()).SelectMany(type => type.GetFields(Declared)))
                Add(field.GetValue(value), name, depth);
        }
        else
        {
            VisitFields(value, depth);
        }
    }

    private void VisitFields(object holder, int depth)
    {
        foreach (var type in WithBases(holder.GetType()).TakeWhile(IsOfService))
        {
            var fields = Array.FindAll(type.GetFields(Declared), field => !IsLogger(field.FieldType));
            var parameters = type.GetConstructors().SelectMany(constructor => constructor.GetParameters());
            var inputs = parameters.Select(parameter => parameter.ParameterType).Concat(fields.Select(field => field.FieldType));
            foreach (var settings in inputs.Where(IsSettings).Select(RecordTypes.NameOf))
                _problems.Add($"{type.Name} takes {settings}, which can differ between members: use a constant, or a row of a table");
            foreach (var field in fields)
            {
                var (name, value) = ($"{type.Name}.{NameOf(field)}", field.GetValue(holder));
                if (CanChange(field, value))
                    _problems.Add($"{name} can change, and replicas keep only tables: use a table, or make it immutable");
                Add(value, name, depth);
            }
        }
    }
}

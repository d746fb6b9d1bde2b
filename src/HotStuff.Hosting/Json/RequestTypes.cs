using System.Reflection;
using System.Text.Json.Serialization;
using HotStuff.Typed;

namespace HotStuff.Hosting;

/// <summary>Knows the commands and queries in this process, and the types that they contain. Thread-safe.</summary>
/// <remarks>A part may be a route's whole body, so it must be known before the first request that contains it.</remarks>
internal static class RequestTypes
{
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public;

    private static readonly Type[] Interfaces = [typeof(ICommand<>), typeof(IQuery<>)];
    private static readonly string? Library = typeof(ICommand).Assembly.GetName().Name;
    private static readonly Lock Lock = new();
    private static readonly HashSet<Type> Known = [];
    private static readonly HashSet<Assembly> Searched = [];

    public static bool IsRequest(Type type) =>
        type.GetInterfaces().Any(one => one.IsGenericType && Interfaces.Contains(one.GetGenericTypeDefinition()));

    /// <summary>Adds the requests of a state machine, whose parts may be in any assembly.</summary>
    public static void AddThoseOf(Type stateMachine)
    {
        var methods = stateMachine.GetMethods(Instance | BindingFlags.Static | BindingFlags.NonPublic | BindingFlags.FlattenHierarchy);
        lock (Lock)
            AddRequests(methods.SelectMany(method => method.GetParameters()).Select(parameter => parameter.ParameterType));
    }

    public static bool IsRequestOrPart(Type type)
    {
        lock (Lock)
        {
            AddRequests([type]);
            if (!Known.Contains(type) && Searched.Add(type.Assembly)
                && type.Assembly.GetReferencedAssemblies().Any(one => one.Name == Library))
            {
                AddRequests(TypesIn(type.Assembly));
            }

            return Known.Contains(type);
        }
    }

    private static IEnumerable<Type> TypesIn(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException some)
        {
            // The others need an optional package.
            return some.Types.OfType<Type>();
        }
    }

    private static void AddRequests(IEnumerable<Type> candidates)
    {
        var pending = new Stack<Type>(candidates.Where(type => !type.ContainsGenericParameters && IsRequest(type)));
        while (pending.TryPop(out var type))
        {
            if (Known.Add(type))
                PartsOf(type).ToList().ForEach(pending.Push);
        }
    }

    // Of the framework's types, only tuples and collections contain records.
    private static IEnumerable<Type> PartsOf(Type type) =>
        type.IsArray ? [type.GetElementType()!]
        : type.Namespace?.Split('.')[0] == nameof(System) ? type.GenericTypeArguments
        : type.GetProperties(Instance).Where(property => property.CanWrite || IsParameter(property, type))
            .Select(property => property.PropertyType)
            .Concat(type.GetFields(Instance).Select(field => field.FieldType))
            .Concat(type.GetCustomAttributes<JsonDerivedTypeAttribute>(inherit: false).Select(derived => derived.DerivedType))
            .Concat(type.BaseType?.GenericTypeArguments ?? []);

    private static bool IsParameter(PropertyInfo property, Type type) => type.GetConstructors().SelectMany(one => one.GetParameters())
        .Any(parameter => property.Name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase));
}

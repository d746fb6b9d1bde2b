using System.Collections;
using System.Reflection;
using Akka.Util;

namespace HotStuff.Persistence;

/// <summary>Finds the application's data in Akka's own types. Akka's serializers write that data by its binding alone.</summary>
internal static class AkkaEnvelopes
{
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    public static bool IsAkkas(Type type) => type.Namespace?.StartsWith("Akka.", StringComparison.Ordinal) is true;

    /// <summary>The types of that data, at any depth. Akka's ids, numbers and actor references are not data.</summary>
    public static HashSet<Type> Contents(object? envelope)
    {
        var (found, seen) = (new HashSet<Type>(), new HashSet<object>(ReferenceEqualityComparer.Instance));
        if (envelope is not null && IsAkkas(envelope.GetType()))
        {
            // Reliable delivery may hold its messages as chunks of bytes.
            found.UnionWith(envelope.GetType().GenericTypeArguments);
            Visit(envelope, isUntyped: false);
        }

        return found;

        void Visit(object? value, bool isUntyped)
        {
            if (value?.GetType() is not { } type)
                return;
            var isDotNets = type.IsArray || type.Namespace?.Split('.')[0] == nameof(System);
            if (isUntyped || value is Exception || !(isDotNets || IsAkkas(type)))
                found.Add(type);
            if (value is string or byte[] or ISurrogated or Exception || !seen.Add(value))
                return;
            if (IsAkkas(type) || (isDotNets && type is { IsValueType: true, IsGenericType: true } && value is not IEnumerable))
            {
                for (var owner = type; owner is not null; owner = owner.BaseType)
                {
                    foreach (var field in owner.GetFields(OwnFields))
                        Visit(field.GetValue(value), field.FieldType == typeof(object));
                }
            }
            else if (isDotNets && value is IEnumerable items)
            {
                foreach (var item in items)
                    Visit(item, (type.GetElementType() ?? type.GenericTypeArguments.FirstOrDefault()) == typeof(object));
            }
        }
    }
}

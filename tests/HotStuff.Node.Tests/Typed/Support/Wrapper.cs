using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.Typed.Tests;

/// <summary>Forwards every call of a client, as an application's wrapper for logging does.</summary>
public class Wrapper : DispatchProxy, IDisposable
{
    private IHotStuffClient? _inner;
    private Func<Type, object?>? _properties;

    /// <summary>With <paramref name="properties"/>, it is a mock that forwards only methods, and makes up a property by its type.</summary>
    public static IHotStuffClient Around(IHotStuffClient inner, Func<Type, object?>? properties = null)
    {
        var proxy = Create<IHotStuffClient, Wrapper>();
        ((Wrapper)proxy)._inner = inner;
        ((Wrapper)proxy)._properties = properties;
        return proxy;
    }

    /// <summary>Wraps the client that a host has registered.</summary>
    public static void Decorate(IServiceCollection services)
    {
        var create = services.Single(service => service.ServiceType == typeof(IHotStuffClient)).ImplementationFactory!;
        services.AddSingleton(provider => Around((IHotStuffClient)create(provider)));
    }

    // A host may dispose its services synchronously.
    public void Dispose()
    {
        (_inner as IDisposable)?.Dispose();
        GC.SuppressFinalize(this);
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.IsSpecialName && _properties is not null
        ? _properties(targetMethod.ReturnType)
        : targetMethod.Invoke(_inner, BindingFlags.DoNotWrapExceptions, binder: null, args, culture: null);
}

using System.Collections.Concurrent;
using System.Reflection;
using System.Security.Claims;

namespace HotStuff.Typed;

/// <summary>Names the end users of a host. Each method throws for a user whom it cannot name.</summary>
internal interface IEndUsers
{
    /// <summary>The caller of the running request; null for an anonymous one.</summary>
    string? CurrentName();

    string? NameOf(ClaimsPrincipal user);
}

/// <summary>Puts a user's name into an <see cref="IUserRequest"/>.</summary>
internal static class UserRequests
{
    private static readonly Func<object, object> Copy = typeof(object)
        .GetMethod(nameof(MemberwiseClone), BindingFlags.Instance | BindingFlags.NonPublic)!.CreateDelegate<Func<object, object>>();

    private static readonly PropertyInfo User = typeof(IUserRequest).GetProperty(nameof(IUserRequest.User))!;
    private static readonly ConcurrentDictionary<Type, int> Versions = new();

    /// <summary>The first version of the rules in which the request has its user.</summary>
    public static int SinceOf(IUserRequest request) => Versions.GetOrAdd(request.GetType(), static type => RecordTypes
        .MembersOf(type, TypedJson.Latest).Where(member => member.AttributeProvider is MemberInfo { Name: nameof(IUserRequest.User) })
        .Select(member => TypedJson.SinceOf(member)).FirstOrDefault(1));

    /// <exception cref="RefusedException">The request names somebody else.</exception>
    public static void RequireOwn(IUserRequest request, string? name)
    {
        if (request.User is not null && request.User != name)
        {
            throw Responses.Refusal(
                RefusalKind.NotUnderstood,
                $"{request.GetType().Name} was not sent: it names another user than its caller. Code acts for a user with TypedClient.As");
        }
    }

    public static object With(IUserRequest request, string? name)
    {
        if (name == request.User)
            return request;
        // Several users' requests may share the record.
        var copy = Copy(request);
        User.SetValue(copy, name);
        return copy;
    }
}

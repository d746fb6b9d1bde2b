using System.Reflection;
using System.Security.Claims;

namespace HotStuff.Typed;

/// <summary>Names the end users of a host. Each method throws for a user whom it cannot name.</summary>
internal interface IEndUsers
{
    /// <summary>The caller of the running request; null for the member itself.</summary>
    string? CurrentName();

    string NameOf(ClaimsPrincipal user);
}

/// <summary>Sends an <see cref="IUserRequest"/> with a user's name, or without it while the active rules lack the property.</summary>
internal static class UserRequests
{
    private static readonly Func<object, object> Copy = typeof(object)
        .GetMethod(nameof(MemberwiseClone), BindingFlags.Instance | BindingFlags.NonPublic)!.CreateDelegate<Func<object, object>>();

    private static readonly PropertyInfo User = typeof(IUserRequest).GetProperty(nameof(IUserRequest.User))!;

    /// <exception cref="RefusedException">The request names somebody else.</exception>
    public static async Task<T> SendAsync<TRequest, T>(TRequest request, string? name, Func<TRequest, Task<T>> send)
    {
        if (((IUserRequest)request!).User is { } given && given != name)
        {
            throw Responses.Refusal(
                RefusalKind.NotUnderstood,
                $"{request.GetType().Name} was not sent: it names another user than its caller. Code acts for a user with ForUser");
        }

        var named = With(request, name);
        try
        {
            return await send(named);
        }
        catch (RefusedException refusal) when (refusal.IsUnknownToRules && ForEarlierRules(named!) is { } nameless)
        {
            return await send((TRequest)nameless);
        }
    }

    /// <summary>The request without its name; null unless a later version of the rules has added that property.</summary>
    /// <remarks>If the record's own code rejects the name, leaving it out would let that user act as the member.</remarks>
    public static object? ForEarlierRules(object request) =>
        request is IUserRequest { User: not null } && Misunderstandings.IsReadable(request)
        && RecordTypes.MembersOf(request.GetType(), TypedJson.Latest)
            .Any(member => member.AttributeProvider is MemberInfo { Name: nameof(IUserRequest.User) } && TypedJson.SinceOf(member) > 1)
            ? With(request, name: null)
            : null;

    private static TRequest With<TRequest>(TRequest request, string? name)
    {
        if (name == ((IUserRequest)request!).User)
            return request;
        // Several users' requests may share the record.
        var copy = Copy(request);
        User.SetValue(copy, name);
        return (TRequest)copy;
    }
}

using System.Reflection;

namespace HotStuff.Typed;

/// <summary>The user for whom a client sends a request.</summary>
/// <param name="Name">Null for the member itself.</param>
/// <param name="IsCaller">Whether the name comes from authentication, and not from code.</param>
internal sealed record Sender(string? Name, bool IsCaller);

/// <summary>Puts the user's name into each <see cref="IUserRequest"/> of a request, or omits it where the active rules lack it.</summary>
internal static class UserRequests
{
    private static readonly Func<object, object> Copy = typeof(object)
        .GetMethod(nameof(MemberwiseClone), BindingFlags.Instance | BindingFlags.NonPublic)!.CreateDelegate<Func<object, object>>();

    public static bool MayHaveUser(object request) => request is IUserRequest || UserParts.TypesIn(request.GetType()).Length > 0;

    /// <summary>Returns the request with the names that the rules see.</summary>
    /// <param name="request">The request, which is not changed.</param>
    /// <param name="sender">Null for a client without a host: the request names its users, and a part without one gets the whole's.</param>
    /// <param name="users">Null if names stay as they are.</param>
    /// <exception cref="RefusedException">The request names somebody else.</exception>
    public static object Named(object request, Sender? sender, MemberUsers? users)
    {
        var name = sender is { IsCaller: true, Name: { } caller }
            ? users?.NameOfCaller(caller) ?? caller
            : Complete(sender is null ? (request as IUserRequest)?.User : sender.Name);
        return With(request, part => part.User is null || Complete(part.User) == name || part.User == sender?.Name ? name
            : sender is null ? Complete(part.User)
            : throw Calls.NotSent(request, "it names another user than its caller. Code acts for a user with ForUser"));

        string? Complete(string? given) => given is null ? null : users?.Complete(given) ?? given;
    }

    public static async Task<T> SendAsync<TRequest, T>(TRequest named, Func<TRequest, Task<T>> send)
    {
        while (true)
        {
            try
            {
                return await send(named);
            }
            catch (RefusedException refusal) when (refusal.IsUnknownToRules && ForEarlierRules(named!) is { } earlier)
            {
                named = (TRequest)earlier;
            }
        }
    }

    /// <summary>The request without the names whose property the latest version has added; null if version 1 has them all.</summary>
    /// <remarks>If a record's own code rejects the name, leaving it out would let that user act as the member.</remarks>
    public static object? ForEarlierRules(object request)
    {
        if (!MayHaveUser(request) || !Misunderstandings.IsReadable(request))
            return null;
        var latest = 1;
        With(request, part =>
        {
            latest = part.User is null ? latest : Math.Max(latest, UserParts.SinceOf(part));
            return part.User;
        });
        return latest > 1 ? With(request, part => UserParts.SinceOf(part) == latest ? null : part.User) : null;
    }

    /// <summary>Names a copy, because several users' requests may share the records.</summary>
    private static object With(object request, Func<IUserRequest, string?> nameOf)
    {
        var type = request.GetType();
        if (UserParts.TypesIn(type).Length == 0)
        {
            var copy = (IUserRequest)Copy(request);
            Name(copy);
            return copy;
        }

        var json = Envelope.JsonOf(Calls.InUtf8(request));
        try
        {
            return UserParts.Read(json, TypedJson.In(TypedJson.Latest).GetTypeInfo(type), Name)!;
        }
        catch (Exception problem) when (problem is not (RefusedException or OutOfMemoryException))
        {
            // A record's constructor may throw anything.
            throw Calls.NotSent(request, Misunderstandings.Describe(problem), problem);
        }

        void Name(IUserRequest part)
        {
            if (nameOf(part) is var name && name != part.User)
                UserParts.SetUser(part, name);
        }
    }
}

using System.Text;

namespace HotStuff.StateMachine;

/// <summary>Access control of the key-value store. A grant's scope is a key prefix.</summary>
internal static class KeyValueRights
{
    /// <summary>Returns the reason for denial, or null. The store itself rejects malformed commands.</summary>
    public static string? WhyDenied(ClientGrant grant, ReadOnlySpan<byte> command)
    {
        var operation = command.IsEmpty ? KeyValueOperation.Noop : (KeyValueOperation)command[0];
        var needed = operation switch
        {
            KeyValueOperation.Noop => ClientRights.None,
            KeyValueOperation.Put or KeyValueOperation.Delete => ClientRights.Write,
            // Their results reveal the current value.
            KeyValueOperation.CompareAndSwap or KeyValueOperation.Increment => ClientRights.Read | ClientRights.Write,
            _ => ClientRights.Read,
        };
        if ((grant.Rights & needed) != needed)
            return $"{grant.Name} may not {((needed & ~grant.Rights).HasFlag(ClientRights.Write) ? "write" : "read")}";
        return grant.Scope.Length == 0 || operation == KeyValueOperation.Noop
            || IsWithin(Encoding.UTF8.GetBytes(grant.Scope), operation, command[1..])
            ? null
            : $"{grant.Name} may use keys that begin with \"{grant.Scope}\" and no others";
    }

    private static bool IsWithin(ReadOnlySpan<byte> scope, KeyValueOperation operation, ReadOnlySpan<byte> arguments)
    {
        switch (operation)
        {
            case KeyValueOperation.Put:
                return KeyValueFields.TryRead(ref arguments, out var put) && put.StartsWith(scope);
            case KeyValueOperation.CompareAndSwap:
                arguments = arguments.IsEmpty ? arguments : arguments[1..];
                return KeyValueFields.TryRead(ref arguments, out var swapped) && swapped.StartsWith(scope);
            case KeyValueOperation.Increment:
                return arguments.Length > 8 && arguments[8..].StartsWith(scope);
            case KeyValueOperation.Scan:
                arguments = arguments.Length < 4 ? [] : arguments[4..];
                // The range is within the scope if its end has the prefix too, or is the prefix's upper bound.
                return KeyValueFields.TryRead(ref arguments, out var start) && start.StartsWith(scope)
                    && !arguments.IsEmpty && (arguments.StartsWith(scope) || arguments.SequenceEqual(KeyValueCommand.EndOf(scope)));
            default:
                return arguments.StartsWith(scope);
        }
    }
}

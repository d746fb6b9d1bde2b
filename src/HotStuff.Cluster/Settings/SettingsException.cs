using System.Net.Sockets;

namespace HotStuff.Cluster;

/// <summary>
/// A node's configuration is invalid. The one-line message names the key, its value and the allowed values. The process exits with code 2.
/// </summary>
internal sealed class SettingsException : HotStuffException
{
    /// <summary>Creates the exception.</summary>
    public SettingsException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with its cause.</summary>
    public SettingsException(string message, Exception inner)
        : base(message, inner)
    {
    }
}

/// <summary>Describes a failure to listen on an address.</summary>
internal static class ListenProblem
{
    /// <summary>Creates a one-line error that names the key to change: the section's port or its <paramref name="hostKey"/>.</summary>
    public static SettingsException Of(string section, string hostKey, string host, int port, SocketException cause)
    {
        var key = cause.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied ? "port" : hostKey;
        var address = HostNames.WithPort(host, port);
        return new SettingsException($"hotstuff.{section}.{key}: {address} cannot be listened on: {cause.Message}", cause);
    }

    /// <summary>The key for the listen address: <c>host</c> if only that is set, otherwise <c>bind-host</c>.</summary>
    public static string HostKey(string? host, string? bindHost) => host is not null && bindHost is null ? "host" : "bind-host";
}

using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace HotStuff;

/// <summary>
/// The access lists of <see cref="PrivateFiles"/>. They inherit nothing, and admit this user, the system and the administrators, who can
/// take any file anyway, like root.
/// </summary>
[SupportedOSPlatform("windows")]
internal static class WindowsAccess
{
    private static readonly WellKnownSidType[] AllUsers =
        [WellKnownSidType.WorldSid, WellKnownSidType.AuthenticatedUserSid, WellKnownSidType.BuiltinUsersSid];

    public static FileStream CreateFile(string path, FileMode mode, FileShare share, int bufferSize)
    {
        const FileSystemRights Rights = FileSystemRights.Read | FileSystemRights.Write;
        var file = new FileInfo(path);
        var created = file.Create(mode, Rights, share, bufferSize: 1, FileOptions.None, Private<FileSecurity>());
        return new NamedStream(created, file.FullName, bufferSize);
    }

    public static DirectoryInfo CreateDirectory(string path)
    {
        var directory = new DirectoryInfo(path);
        if (directory.Parent is { Exists: false } parent)
            parent.Create();
        directory.Create(Private<DirectorySecurity>());
        return directory;
    }

    public static void RestrictFile(string path) => Change(() => new FileInfo(path).SetAccessControl(Private<FileSecurity>()));

    /// <summary>Also admits the owner, and keeps the accounts that were named for this directory, such as that of a service.</summary>
    public static void RestrictDirectory(string path) => Change(() =>
    {
        var directory = new DirectoryInfo(path);
        var current = directory.GetAccessControl();
        var named = current.GetAccessRules(includeExplicit: true, includeInherited: false, typeof(SecurityIdentifier))
            .Cast<FileSystemAccessRule>().ToList();
        if (current.AreAccessRulesProtected && !named.Exists(AdmitsAllUsers))
            return;
        var restricted = Private<DirectorySecurity>();
        if (current.GetOwner(typeof(SecurityIdentifier)) is { } owner)
            Admit(restricted, owner);
        foreach (var rule in named.Where(rule => !AdmitsAllUsers(rule)))
            restricted.AddAccessRule(rule);
        directory.SetAccessControl(restricted);
    });

    /// <summary>Whether the owner is this user, the system, the administrators, or the owner of <paramref name="trusted"/>.</summary>
    public static bool HasTrustedOwner(string path, string trusted)
    {
        using var identity = WindowsIdentity.GetCurrent();
        return OwnerOf(path) is { } owner && (owner == identity.User || owner.IsWellKnown(WellKnownSidType.LocalSystemSid)
            || owner.IsWellKnown(WellKnownSidType.BuiltinAdministratorsSid) || owner == OwnerOf(trusted));
    }

    private static SecurityIdentifier? OwnerOf(string path)
    {
        try
        {
            return new FileSecurity(path, AccessControlSections.Owner).GetOwner(typeof(SecurityIdentifier)) as SecurityIdentifier;
        }
        catch (Exception problem) when (problem is NotSupportedException or InvalidOperationException)
        {
            return null;
        }
    }

    private static bool AdmitsAllUsers(FileSystemAccessRule rule) => rule.AccessControlType == AccessControlType.Allow
        && Array.Exists(AllUsers, ((SecurityIdentifier)rule.IdentityReference).IsWellKnown);

    private static T Private<T>()
        where T : FileSystemSecurity, new()
    {
        var list = new T();
        list.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        using var identity = WindowsIdentity.GetCurrent();
        Admit(list, identity.User!);
        Admit(list, new SecurityIdentifier(WellKnownSidType.LocalSystemSid, domainSid: null));
        Admit(list, new SecurityIdentifier(WellKnownSidType.BuiltinAdministratorsSid, domainSid: null));
        return list;
    }

    // Windows does not check the directories on the way to a file, so a directory protects only what inherits its list.
    private static void Admit(FileSystemSecurity list, IdentityReference account) => list.AddAccessRule(new FileSystemAccessRule(
        account,
        FileSystemRights.FullControl,
        list is DirectorySecurity ? InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit : InheritanceFlags.None,
        PropagationFlags.None,
        AccessControlType.Allow));

    private static void Change(Action change)
    {
        try
        {
            change();
        }
        // .NET reports a file system without access lists in these ways.
        catch (Exception problem) when (problem is NotSupportedException or InvalidOperationException)
        {
            throw new UnauthorizedAccessException($"the access list cannot be set: {problem.Message}", problem);
        }
    }

    /// <summary>Adds the path, which a stream that .NET creates with an access list does not know.</summary>
    private sealed class NamedStream(FileStream created, string path, int bufferSize)
        : FileStream(created.SafeFileHandle, FileAccess.ReadWrite, bufferSize)
    {
        public override string Name => path;

        protected override void Dispose(bool disposing)
        {
            base.Dispose(disposing);
            if (disposing)
                created.Dispose();
        }
    }
}

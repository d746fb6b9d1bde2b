using System.Security.AccessControl;
using System.Security.Principal;

namespace HotStuff.Storage.Tests;

/// <summary>Secrets and data in a folder that all users may read.</summary>
public sealed class PrivateFilesTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public PrivateFilesTests() => AdmitEveryone(_directory.Path);

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void A_secret_is_private_when_it_is_created_replaced_and_retired()
    {
        var (key, next, retired) = (_directory.File("key"), _directory.File("next"), _directory.File("retired"));

        ConfigurationFile.CreateSecret(key, new byte[1]);
        Assert.False(AdmitsEveryone(key));
        ConfigurationFile.ReplaceSecret(next, new byte[2]);
        ConfigurationFile.Supersede(key, next, retired);

        Assert.DoesNotContain([key, retired], AdmitsEveryone);
    }

    [Fact]
    public void A_backup_and_a_scratch_directory_are_private()
    {
        using var scratch = ScratchDirectory.In(_directory.Path);
        using (var backup = new NewFile(_directory.File("backup")))
        {
            backup.Stream.Write("content"u8);
            backup.Complete();
        }

        Assert.DoesNotContain([scratch.Path, _directory.File("backup")], AdmitsEveryone);
        Assert.Equal("content", File.ReadAllText(_directory.File("backup")));
    }

    [Fact]
    public void An_existing_data_directory_becomes_private()
    {
        // The parent is private, because Wine adds a parent's entries even to a list that inherits nothing.
        var data = Directory.CreateDirectory(Path.Combine(PrivateFiles.CreateDirectory(_directory.File("parent")), "data")).FullName;
        AdmitEveryone(data);
        Assert.True(AdmitsEveryone(data));

        RocksDatabase.Open(data, Chains.Chain, replica: null, survivesPowerLoss: false).Dispose();

        Assert.False(AdmitsEveryone(data));
    }

    [Fact]
    public void A_secret_that_others_may_read_loads_only_on_Windows_where_released_versions_wrote_such_keys()
    {
        var key = _directory.File("key");
        File.WriteAllText(key, "secret");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(key, UnixFileMode.UserRead | UnixFileMode.OtherRead);

        var problem = Record.Exception(() => ConfigurationFile.Read(key, maxBytes: 100, secret: true));

        Assert.Equal(OperatingSystem.IsWindows(), problem is null);
    }

    private static void AdmitEveryone(string directory)
    {
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(directory, File.GetUnixFileMode(directory) | UnixFileMode.OtherRead | UnixFileMode.OtherExecute);
            return;
        }

        var list = new DirectoryInfo(directory).GetAccessControl();
        list.AddAccessRule(new FileSystemAccessRule(
            new SecurityIdentifier(WellKnownSidType.WorldSid, domainSid: null),
            FileSystemRights.ReadAndExecute,
            InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit,
            PropagationFlags.None,
            AccessControlType.Allow));
        new DirectoryInfo(directory).SetAccessControl(list);
    }

    private static bool AdmitsEveryone(string path)
    {
        if (!OperatingSystem.IsWindows())
            return File.GetUnixFileMode(path).HasFlag(UnixFileMode.OtherRead);
        FileSystemSecurity list = File.Exists(path) ? new FileInfo(path).GetAccessControl() : new DirectoryInfo(path).GetAccessControl();
        // WD is the abbreviation of Everyone.
        return list.GetSecurityDescriptorSddlForm(AccessControlSections.Access).Contains(";WD)", StringComparison.Ordinal);
    }
}

using System.Diagnostics;

namespace HotStuff.Configuration.Tests;

/// <summary>
/// Only one process on a machine may use a key. The second process in these tests is this assembly, started as a program.
/// </summary>
public sealed class KeyLockTests : IDisposable
{
    private readonly TestDirectory _directory = new();

    private string Key => Keep("replica-2.key");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_key_that_another_process_uses_is_refused_until_that_one_has_ended_even_by_a_kill()
    {
        using var other = Process.Start(new ProcessStartInfo(TestProcess.ExecutableOf(typeof(KeyLockTests).Assembly.Location))
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            ArgumentList = { nameof(HoldKey), Key },
        })!;
        try
        {
            Assert.Equal("held", await other.StandardOutput.ReadLineAsync());
            AssertRefused(Key);
        }
        finally
        {
            other.Kill();
            await other.WaitForExitAsync();
        }

        using var mine = KeyLock.Acquire(Key);
        Assert.True(mine.IsHeld);
    }

    [Fact]
    public void Releasing_a_lock_frees_its_key_and_other_keys_are_unaffected()
    {
        var first = KeyLock.Acquire(Key);
        AssertRefused(Key);
        using (var other = KeyLock.Acquire(Keep("replica-3.key")))
            Assert.True(other.IsHeld);
        first.Dispose();
        Assert.False(first.IsHeld);
        using var second = KeyLock.Acquire(Key);
        Assert.True(second.IsHeld);
    }

    [PlatformFact(Needs.Unix)]
    public void A_lock_also_covers_symbolic_links_to_the_key()
    {
        var link = _directory.File("link.key");
        File.CreateSymbolicLink(link, Key);
        using var mine = KeyLock.Acquire(link);
        AssertRefused(Key);
    }

    [Fact]
    public void A_stale_read_only_lock_file_can_still_be_locked()
    {
        KeyLock.Acquire(Key).Dispose();
        new FileInfo(Key + ".lock").IsReadOnly = true;
        using (var mine = KeyLock.Acquire(Key))
        {
            Assert.True(mine.IsHeld);
            AssertRefused(Key);
        }

        // Windows does not delete read-only files.
        new FileInfo(Key + ".lock").IsReadOnly = false;
    }

    [PlatformFact(Needs.Mount)]
    [Trait("Run", "long")]
    public void A_key_in_a_directory_that_is_read_only_is_used_without_a_lock_and_says_so()
    {
        var mount = _directory.File("mount");
        Directory.CreateDirectory(mount);
        Assert.Equal(0, SystemProgram.Run("mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", mount));

        try
        {
            var key = Keep("mount/replica-2.key");
            Assert.Equal(0, SystemProgram.Run("mount", "-o", "remount,ro", mount));
            using var none = KeyLock.Acquire(key);
            Assert.False(none.IsHeld);
        }
        finally
        {
            SystemProgram.Run("umount", mount);
        }
    }

    [Fact]
    public void A_key_that_is_missing_gives_a_one_line_error()
    {
        foreach (var nowhere in new[] { _directory.File("replica-2.key"), _directory.File("nowhere/replica-2.key") })
        {
            var message = Assert.Throws<ConfigurationProblemException>(() => KeyLock.Acquire(nowhere)).Message;
            Assert.Equal($"{nowhere}: cannot lock the file: there is no such file", message);
            Assert.False(File.Exists(nowhere + ".lock"));
        }
    }

    private string Keep(string name)
    {
        var path = _directory.File(name);
        File.WriteAllText(path, "a key");
        return path;
    }

    private static void AssertRefused(string key)
    {
        var message = Assert.Throws<ConfigurationProblemException>(() => KeyLock.Acquire(key)).Message;
        Assert.StartsWith($"{key}: another process on this machine uses this key", message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', message);
    }

    internal static int HoldKey(string key)
    {
        using var held = KeyLock.Acquire(key);
        Console.WriteLine(held.IsHeld ? "held" : "not held");
        Console.In.ReadLine();
        return 0;
    }
}

using System.Reflection;
using Xunit.Sdk;

[assembly: HotStuff.Testing.PoolThreads]

namespace HotStuff.Testing;

/// <summary>
/// Continues tests on the thread pool after an await. Without a synchronization context, xunit starts a thread each time. If a socket
/// operation completes just as the thread that began it exits, Wine reports a success without data.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class PoolThreadsAttribute : BeforeAfterTestAttribute
{
    public override void Before(MethodInfo methodUnderTest) =>
        SynchronizationContext.SetSynchronizationContext(SynchronizationContext.Current ?? new SynchronizationContext());
}

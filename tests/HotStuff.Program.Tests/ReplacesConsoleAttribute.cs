using System.Reflection;
using Xunit.Sdk;

namespace HotStuff.Testing;

/// <summary>
/// Gives the console back to <see cref="InProcess"/> after tests in which a node's log takes it. They must also run <see cref="Alone"/>.
/// </summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class ReplacesConsoleAttribute : BeforeAfterTestAttribute
{
    private TextWriter _output = TextWriter.Null;

    public override void Before(MethodInfo methodUnderTest) => _output = Console.Out;

    public override void After(MethodInfo methodUnderTest) => Console.SetOut(_output);
}

using HotStuff.Client;

namespace HotStuff.Laboratory;

/// <summary>Identifies failures in which a command was explicitly refused.</summary>
internal static class Refusals
{
    public static bool IsRefusal(this ClientFailure failure) =>
        failure is ClientFailure.Rejected or ClientFailure.CommandTooLarge or ClientFailure.Overloaded;
}

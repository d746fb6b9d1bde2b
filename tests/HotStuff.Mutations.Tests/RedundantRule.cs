namespace HotStuff.Mutations.Tests;

/// <summary>A rule whose removal breaks nothing, because another rule covers it or because it is only an optimization.</summary>
/// <param name="Name">A short description of the removed rule.</param>
/// <param name="Change">The place in the sources.</param>
/// <param name="Hunts">The hunts that come closest to the rule, and find nothing.</param>
/// <param name="Because">Why the rule is redundant, and why it stays.</param>
public sealed record RedundantRule(string Name, Change Change, string[] Hunts, string Because);

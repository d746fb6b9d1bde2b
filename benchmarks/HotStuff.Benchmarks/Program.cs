using BenchmarkDotNet.Running;
using HotStuff.Benchmarks;

if (args is [var verb, ..] && ClusterCommands.Has(verb))
    return await ClusterCommands.RunAsync(args);
if (args is ["fill", _, _, _] or ["change", _, _, _, _, _])
    return await Filling.RunAsync(args[1..]);
if (args is ["state", "memory" or "disk", _, _])
    return LargeState.Run(args[1..]);
if (args is ["checkpoints", "whole" or "pages", "load" or "bids", _])
    return CheckpointCost.Run(args[1..]);
if (args is ["identifiers", var identifiers])
    return IdentifierLoad.Run(int.Parse(identifiers, System.Globalization.CultureInfo.InvariantCulture));
if (args is ["copy", var rows])
    return await CopySpeed.RunAsync(int.Parse(rows, System.Globalization.CultureInfo.InvariantCulture));
if (args is ["rows", var count])
    return await BulkRows.RunAsync(int.Parse(count, System.Globalization.CultureInfo.InvariantCulture));
if (args is ["views", var replicas])
    return ViewCost.Run(int.Parse(replicas, System.Globalization.CultureInfo.InvariantCulture));
if (args is ["files"])
    return ManyFiles.Run();
if (args is ["history", var directory, var blocks])
    return LongHistory.Run(directory, int.Parse(blocks, System.Globalization.CultureInfo.InvariantCulture));
if (args is [LongHistory.TaskVerb, var task, var files])
    return LongHistory.RunTask(task, files);
if (args is ["compare", ..])
    return await Comparison.RunAsync(args[1..]);
if (args is ["persistence", ..])
    return await PersistenceComparison.RunAsync(args[1..]);
if (args is ["prove", _, _])
    return Proving.Run(args[1..]);
BenchmarkSwitcher.FromAssembly(typeof(Program).Assembly).Run(args);
return 0;

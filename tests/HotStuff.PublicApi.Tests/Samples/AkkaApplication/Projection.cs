using Akka;
using Akka.Streams;
using Akka.Streams.Dsl;
using HotStuff.Typed;

namespace HotStuff.Samples.Tests.AkkaApplication;

public interface IReadModel
{
    Task<ChangePosition> LoadPositionAsync();

    Task<ChangePosition> ApplyAsync(Change change);

    Task<ChangePosition> RebuildAsync();
}

public static class Projection
{
    public static Source<ChangePosition, NotUsed> Create(TypedClient client, IReadModel model) => RestartSource.WithBackoff(
        () => Source.FromTask(model.LoadPositionAsync())
            .ConcatMany(position => Source.From(() => client.ChangesAfterAsync(position)).SelectAsync(1, model.ApplyAsync))
            .RecoverWithRetries(error => error is ChangesGoneException ? Source.FromTask(model.RebuildAsync()) : null, 1),
        RestartSettings.Create(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(30), randomFactor: 0.2));
}

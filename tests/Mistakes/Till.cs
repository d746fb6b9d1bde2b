using HotStuff.Typed;

namespace Mistakes;

public enum Problem { Invalid }

/// <summary>Never ends for a step of 0.</summary>
public sealed record RoundUp(int Cents, int Step) : ICommand<int>;

/// <inheritdoc cref="RoundUp"/>
public sealed record PreviewRounding(int Cents, int Step) : IQuery<int>;

/// <summary>Overflows the stack for a negative number.</summary>
public sealed record PreviewInterest(int Days) : IQuery<decimal>;

public class Till : TypedStateMachine
{
    public int Apply(RoundUp round) => Rounded(round.Cents, round.Step);

    public int Query(PreviewRounding round) => Rounded(round.Cents, round.Step);

    public decimal Query(PreviewInterest interest) => interest.Days == 0 ? 1 : Query(new PreviewInterest(interest.Days - 1)) * 1.01m;

    protected virtual int Rounded(int cents, int increment)
    {
        var rounded = 0;
        // The pause leaves the cores to other tests.
        for (; rounded < cents; rounded += increment)
            Thread.Sleep(10);
        return rounded;
    }
}

public sealed class ExactTill : Till
{
    public override string StateMachineName => "till";

    protected override int Rounded(int cents, int increment) => cents;
}

public sealed class CorrectedTill : Till
{
    public override string StateMachineName => "till";

    protected override int Rounded(int cents, int increment)
    {
        Refuse(increment < 1, Problem.Invalid);
        return base.Rounded(cents, increment);
    }
}

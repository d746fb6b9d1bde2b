namespace System.Orders;

/// <summary>A service's record that looks like a type of .NET.</summary>
internal sealed record Ticket(long Id)
{
    private readonly int _factor = 3;

    public long Total => _factor * Id;
}

namespace HotStuff.Configuration.Tests;

public sealed class PortPlanTests
{
    [Fact]
    public void The_default_ports_count_up_by_replica()
    {
        Assert.Equal(new ReplicaPorts(4053, 5053, 6053, 8080, 9110), PortPlan.Default.Of(0));
        Assert.Equal(new ReplicaPorts(4056, 5056, 6056, 8083, 9113), PortPlan.Default.Of(3));
    }

    [Fact]
    public void A_base_port_shifts_all_ports()
    {
        Assert.Equal(new ReplicaPorts(20_002, 20_102, 20_202, 20_302, 20_402), PortPlan.From(20_000).Of(2));
        Assert.Equal(65_535, PortPlan.From(PortPlan.MaxBasePort).Of(PortPlan.Stride - 1).Command);
    }

    [Fact]
    public void No_port_of_a_plan_is_used_twice()
    {
        foreach (var (plan, replicas) in new[] { (PortPlan.Default, 256), (PortPlan.From(1000), PortPlan.Stride) })
        {
            var ports = Enumerable.Range(0, replicas).Select(plan.Of).SelectMany(p => new[] { p.Ops, p.Consensus, p.Client, p.Http, p.Command });
            Assert.Equal(5 * replicas, ports.Distinct().Count());
        }
    }

    [Fact]
    public void The_plan_of_a_chain_is_known_from_its_replicas()
    {
        Assert.Equal(20_004, PlanOf(4, PortPlan.From(20_000).Local).Of(4).Ops);
        Assert.Equal(20_000, PlanOf(4, i => new ReplicaAddress($"h{i}", PortPlan.From(20_000).Of(0))).Of(0).Ops);
        Assert.Equal(4057, PlanOf(4, PortPlan.Default.Local).Of(4).Ops);
        // A replica that was added with other ports does not affect the ports of the next one.
        Assert.Equal(20_000, PlanOf(4, i => (i < 3 ? PortPlan.From(20_000) : PortPlan.Default).Local(i)).Of(0).Ops);
    }

    private static PortPlan PlanOf(int replicas, Func<int, ReplicaAddress> addresses) =>
        PortPlan.Of(KeyGenerator.Create("ports", replicas, new() { IsOpen = true }, addresses).Genesis.Validators);

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(PortPlan.MaxBasePort + 1)]
    public void A_base_port_out_of_range_gives_a_one_line_error(int basePort)
    {
        var problem = Assert.Throws<ConfigurationProblemException>(() => PortPlan.From(basePort));

        Assert.Equal($"the base port is {basePort}; allowed: 1 to 65036", problem.Message);
    }

    [Fact]
    public void A_plan_has_no_ports_for_more_replicas_than_it_was_made_for()
    {
        Assert.Throws<ConfigurationProblemException>(() => PortPlan.From(20_000).Of(PortPlan.Stride));
        Assert.Throws<ConfigurationProblemException>(() => PortPlan.Default.Of(-1));
    }
}

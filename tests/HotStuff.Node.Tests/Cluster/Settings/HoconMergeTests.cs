using Akka.Configuration;
using CsCheck;

namespace HotStuff.Cluster.Tests;

/// <summary>Merging, appending, substitutions and null, as the HOCON specification defines them.</summary>
[Trait("Run", "long")]
public sealed class HoconMergeTests
{
    [Theory]
    [InlineData("a { l = [1] }, a.l += 2, a { l += 3 }", "a.l=[1, 2, 3]")]
    [InlineData("a = [], a += 2", "a=[2]")]
    [InlineData("a = [1], a = null, a += 2", "a=[2]")]
    [InlineData("SET += 1", "SET=[1]")]
    [InlineData("s.l = [1], a = ${s} { l += 2 }, a.l += 3", "a.l=[1, 2, 3] s.l=[1]")]
    [InlineData("a.l += 1, a = ${a} { l += 2 }", "a.l=[1, 2]")]
    [InlineData("s.d = x, a = ${s}, a.e = ${a.d}y", "a.d=x a.e=xy s.d=x")]
    [InlineData("s.d = ${a.d}y, a = ${s}, a.d = x", "a.d=x s.d=xy")]
    [InlineData("a { b = 1, c = 2 }, a.b = null", "a.c=2")]
    [InlineData("a.b.c = 1, a { b = null, b.d = 2 }", "a.b.d=2")]
    [InlineData("a.b = 1, a = 2, c = ${?a.b}", "a=2")]
    [InlineData("n = null, a = 1, a = ${n}, b = x${n}", "b=xnull")]
    [InlineData("n = null, a = x${?n}, a = ${?n}", "a=x")]
    [InlineData("n = null, a = [1]${?n}", "a=[1]")]
    [InlineData("SET = null, a = ${SET}", "a=value")]
    [InlineData("a.b = ${UNSET}, a.b = 1", "a.b=1")]
    [InlineData("a = ${?a}foo, b = ${?b}, SET = ${SET}s", "SET=values a=foo")]
    [InlineData("foo { a.c = 1 }, foo = ${foo.a}, foo { a = 2 }", "foo.a=2 foo.c=1")]
    [InlineData("bar { foo = 42, baz = ${bar.foo} }, bar.foo = 43", "bar.baz=43 bar.foo=43")]
    [InlineData("x { a = ${y.d}, b = 1 }, x.b = 3, y { c = ${x.b}, d = 2 }, y.d = 4", "x.a=4 x.b=3 y.c=3 y.d=4")]
    [InlineData("a { \"b.c\" = 1, b.c = 2 }, d = ${a.\"b.c\"}", "a.\"b.c\"=1 a.b.c=2 d=1")]
    public void A_text_is_merged_before_it_is_resolved(string text, string expected) => Assert.Equal(expected, Resolve(text));

    [Fact]
    public void The_block_in_which_a_key_is_written_does_not_matter()
    {
        string[] pieces = ["l += 1", "l = [2]", "l = null", "l = []", "m = ${?a.l}", "m += 3", "o.p = 1", "o.q += 2", "o = null"];
        Gen.Int[0, pieces.Length - 1].Select(i => pieces[i]).Array[1, 8].Sample(
            lines => Assert.Equal(
                Resolve($"a {{ {string.Join('\n', lines)} }}"), Resolve(string.Join('\n', lines.Select(line => $"a.{line}")))),
            iter: 500);
    }

    [Fact]
    public void A_value_that_contains_itself_or_grows_without_bound_is_rejected()
    {
        Assert.Throws<HoconException>(() => Resolve("a { b = ${a} }"));
        Assert.Throws<HoconException>(() => Resolve("a = [{ b = ${a} }]"));
        Assert.Throws<HoconException>(() => Resolve("a = x" + string.Concat(Enumerable.Repeat("\na = ${a}${a}", 23))));
    }

    private static string Resolve(string text)
    {
        var fields = new HoconReader(text, _ => new HoconFields()).Read();
        var config = new HoconSubstitution(fields, Config.Empty, name => name == "SET" ? "value" : null).Make();
        return string.Join(' ', HoconLeaf.In(config).Select(leaf => $"{leaf.Name}={leaf.Text}").Order(StringComparer.Ordinal));
    }
}

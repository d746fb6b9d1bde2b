// Quorums of any n replicas, of which at most f = (n-1)/3 are Byzantine.
module Quorums {
  type Replica = nat

  lemma SubsetSize<T>(a: set<T>, b: set<T>)
    requires a <= b
    ensures |a| <= |b|
  { assert b == a + (b - a); }

  ghost predicate Below(s: set<Replica>, n: nat) { forall r <- s :: r < n }

  lemma SizeBelow(s: set<Replica>, n: nat)
    requires Below(s, n)
    ensures |s| <= n
  {
    if n == 0 {
      if s != {} { var x :| x in s; assert x < 0; }
    } else {
      SizeBelow(s - {n - 1}, n - 1);
      SubsetSize(s, (s - {n - 1}) + {n - 1});
    }
  }

  datatype Committee = Committee(size: nat, byzantine: set<Replica>) {
    ghost function MaxFaulty(): nat { if size == 0 then 0 else (size - 1) / 3 }
    ghost predicate Ok() { size > 0 && Below(byzantine, size) && |byzantine| <= MaxFaulty() }
    ghost predicate IsQuorum(q: set<Replica>) { Below(q, size) && |q| >= size - MaxFaulty() }
    ghost predicate IsHonest(r: Replica) { r < size && r !in byzantine }

    // Two quorums share more than f replicas, so they share a replica outside any set of f faulty ones.
    lemma Shared(a: set<Replica>, b: set<Replica>, faulty: set<Replica>) returns (r: Replica)
      requires size > 0 && IsQuorum(a) && IsQuorum(b) && |faulty| <= MaxFaulty()
      ensures r in a && r in b && r !in faulty
    {
      SizeBelow(a + b, size);
      assert |a + b| == |a| + |b| - |a * b|;
      if (a * b) <= faulty { SubsetSize(a * b, faulty); assert false; }
      r :| r in a * b && r !in faulty;
    }

    // A quorum leaves out at most f replicas.
    lemma Meets(quorum: set<Replica>, some: set<Replica>) returns (r: Replica)
      requires IsQuorum(quorum) && Below(some, size) && |some| > MaxFaulty()
      ensures r in quorum && r in some
    {
      SizeBelow(quorum + some, size);
      assert |quorum + some| == |quorum| + |some| - |quorum * some|;
      r :| r in quorum * some;
    }
  }
}

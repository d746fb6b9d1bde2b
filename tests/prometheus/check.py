"""Checks that Prometheus has data for the documented metrics and the dashboard. The argument is its URL. run.sh starts it and the cluster."""

import json
import re
import sys
import urllib.parse
import urllib.request
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
ADDRESS = sys.argv[1]
REPLICAS = 4

# These metrics may be absent: no exception may have occurred yet, and these replicas have no certificates, no archive and no typed service.
MAY_BE_MISSING = {
    "dotnet_exceptions_total",
    "hotstuff_archive_free_bytes",
    "hotstuff_archived_height",
    "hotstuff_banned_reads",
    "hotstuff_expiry_timestamp_seconds",
    "hotstuff_hung_height",
    "hotstuff_requests_total",
    "hotstuff_request_time_seconds_total",
    "hotstuff_table_operations_limit",
    "hotstuff_table_operations_peak",
    "hotstuff_values_missing",
    "hotstuff_values_set_aside",
}

failures = 0


def holds(what, condition, why=""):
    global failures
    failures += not condition
    print(f"   {'holds' if condition else 'FAILS'}: {what}{'' if condition else f' ({why})' if why else ''}")


def ask(path, **query):
    with urllib.request.urlopen(f"{ADDRESS}/api/v1/{path}?{urllib.parse.urlencode(query)}", timeout=10) as answer:
        return json.load(answer)["data"]


def value(expression):
    return ask("query", query=expression)["result"]


def numbers(expression):
    return [float(sample["value"][1]) for sample in value(expression)]


targets = ask("targets")["activeTargets"]
for target in targets:
    holds(f"{target['scrapeUrl']} is up", target["health"] == "up", target["lastError"])
holds(f"there are {REPLICAS} targets", len(targets) == REPLICAS, f"{len(targets)}")

text = (ROOT / "docs" / "reference" / "metrics.md").read_text()
lists = re.findall(r"^\* (Gauge|Counter|Histogram)s: (.*)", text, re.MULTILINE)
documented = [(name, kind.lower()) for kind, listed in lists for name in re.findall(r"`([a-z0-9_]+)`", listed)]
holds("the manual lists metrics", documented)
types = ask("metadata")
names = set()
for name, kind in documented:
    series = [name + end for end in ("_bucket", "_sum", "_count")] if kind == "histogram" else [name]
    names.update(series)
    replicas = [numbers(f"count(count by (instance) ({one}))") for one in series]
    # OpenMetrics names the family of a counter without its suffix.
    told = {entry["type"] for entry in types.get(name, types.get(name.removesuffix("_total"), []))}
    if name in MAY_BE_MISSING:
        holds(f"{name} is a {kind} if it is there", told <= {kind}, f"{told}")
    else:
        holds(f"{name} is a {kind} and comes from all", told == {kind} and replicas == [[REPLICAS]] * len(series), f"{told}, {replicas}")
strangers = {name for name in ask("label/__name__/values") if name.startswith(("hotstuff_", "dotnet_"))} - names
holds("no metric is undocumented", not strangers, ", ".join(sorted(strangers)))

for panel in json.loads((ROOT / "docker" / "grafana" / "dashboards" / "hotstuff.json").read_text())["panels"]:
    for target in panel.get("targets", []):
        # An expression that filters out zeros may have no data.
        found = value(target["expr"].replace("$__rate_interval", "20s"))
        may_be_empty = target["expr"].endswith("> 0") or any(name in target["expr"] for name in MAY_BE_MISSING)
        holds(f"dashboard: {panel['title']}: {target['expr']}", found or may_be_empty)

for group in ask("rules")["groups"]:
    for rule in group["rules"]:
        # One replica was down, but too briefly for an alert to fire.
        holds(f"alert: {rule['name']} is evaluated and does not fire", rule["health"] == "ok" and rule["state"] != "firing", f"{rule}")

holds("a replica was seen to be down", 0 in numbers("min_over_time(up[2m])"))
holds("views were given up when it led", max(numbers('increase(hotstuff_views_entered_total{reason="timeoutCertificate"}[2m])'), default=0) > 0)
holds("it fetched what it had missed", max(numbers("hotstuff_blocks_fetched_total"), default=0) > 0)
holds("nobody is behind now", max(numbers("clamp_min(scalar(max(hotstuff_executed_height offset 10s)) - hotstuff_executed_height, 0)"), default=1) == 0)

print(f"{failures} checks failed")
sys.exit(failures > 0)

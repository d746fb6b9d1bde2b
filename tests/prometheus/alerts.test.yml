# Tests of docker/prometheus/alerts.yml: promtool test rules tests/prometheus/alerts.test.yml
# In the healthy clusters no alert fires. In the others each one fires, and only where it must.
rule_files:
  - ../../docker/prometheus/alerts.yml

evaluation_interval: 1m

tests:
  - name: healthy, busy, and upgraded one replica after the other, with the scrape interval of docs/reference/metrics.md
    interval: 15s
    input_series:
      - { series: 'up{job="hotstuff", instance="a"}', values: '1x40 0x7 1x400' }
      - { series: 'up{job="hotstuff", instance="b"}', values: '1x80 0x7 1x360' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="a", replica="r0"}', values: '1x40 stale _x7 0x2 1x398' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="b", replica="r1"}', values: '1x80 stale _x7 0x2 1x358' }
      - { series: 'hotstuff_commands_total{job="hotstuff", instance="a", replica="r0"}', values: '0+3000x40 stale _x7 0+3000x400' }
      - { series: 'hotstuff_commands_total{job="hotstuff", instance="b", replica="r1"}', values: '0+3000x80 stale _x7 0+3000x360' }
      - { series: 'hotstuff_pending_commands{job="hotstuff", instance="a", replica="r0"}', values: '900x40 stale _x7 900x400' }
      - { series: 'hotstuff_executed_height{job="hotstuff", instance="a", replica="r0"}', values: '0+3000x40 stale _x7 144000+3000x400' }
      - { series: 'hotstuff_executed_height{job="hotstuff", instance="b", replica="r1"}', values: '0 0+3000x79 stale _x7 261000+3000x360' }
      - { series: 'hotstuff_views_entered_total{job="hotstuff", instance="a", replica="r0", reason="timeoutCertificate"}', values: '0x80 4x360' }
      - { series: 'hotstuff_clock_difference_seconds{job="hotstuff", instance="a", replica="r0"}', values: '0x440' }
      - { series: 'hotstuff_diverged_height{job="hotstuff", instance="a", replica="r0"}', values: '0x440' }
      - { series: 'hotstuff_evidence{job="hotstuff", instance="a", replica="r0"}', values: '0x440' }
      - { series: 'hotstuff_expiry_timestamp_seconds{job="hotstuff", instance="a", replica="r0", of="httpCertificate"}', values: '2592000x440' }
      - { series: 'hotstuff_expiry_timestamp_seconds{job="hotstuff", instance="a", replica="r0", of="gatewayGrant"}', values: '2592000x440' }
      - { series: 'hotstuff_data_free_bytes{job="hotstuff", instance="a", replica="r0"}', values: '50e9x440' }
      - { series: 'hotstuff_data_directory_bytes{job="hotstuff", instance="a", replica="r0"}', values: '3e9+1e7x100 2e9+1e7x100 2e9+1e7x100 2e9+1e7x130' }
    promql_expr_test:
      - { expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[2h]))', eval_time: 110m, exp_samples: [] }

  - name: healthy and idle, with a command now and then that a collector sees waiting, and with the longest scrape interval
    interval: 1m
    input_series:
      - { series: 'up{job="hotstuff", instance="a"}', values: '1x600' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="a", replica="r0"}', values: '1x600' }
      - { series: 'hotstuff_commands_total{job="hotstuff", instance="a", replica="r0"}', values: '0x19 3x20 6x20 9x540' }
      - { series: 'hotstuff_pending_commands{job="hotstuff", instance="a", replica="r0"}', values: '0x18 1 0x20 1 0x19 1 0x540' }
      - { series: 'hotstuff_executed_height{job="hotstuff", instance="a", replica="r0"}', values: '0x18 3x21 6x20 9x540' }
      - { series: 'hotstuff_executed_height{job="hotstuff", instance="b", replica="r1"}', values: '0x19 3x21 6x20 9x539' }
      - { series: 'hotstuff_data_free_bytes{job="hotstuff", instance="a", replica="r0"}', values: '50e9x600' }
      - { series: 'hotstuff_data_directory_bytes{job="hotstuff", instance="a", replica="r0"}', values: '0+5e7x30 1.5e9x570' }
    promql_expr_test:
      - { expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[10h]))', eval_time: 10h, exp_samples: [] }

  - name: one replica is down
    interval: 1m
    input_series:
      - { series: 'up{job="hotstuff", instance="a"}', values: '1x30' }
      - { series: 'up{job="hotstuff", instance="b"}', values: '1x5 0x25' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="b", replica="r1"}', values: '1x5 stale' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="a", replica="r0"}', values: '1x30' }
    promql_expr_test:
      - { expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[30m]))', eval_time: 9m, exp_samples: [] }
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="HotStuffReplicaDown"}', value: 1 }

  - name: all are down
    interval: 1m
    input_series:
      - { series: 'up{job="hotstuff", instance="a"}', values: '1x5 0x25' }
      - { series: 'up{job="hotstuff", instance="b"}', values: '1x5 0x25' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="b", replica="r1"}', values: '1x5 stale' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="a", replica="r0"}', values: '1x5 stale' }
    promql_expr_test:
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="HotStuffNoReplicaReady"}', value: 1 }
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="HotStuffNoReplicaReady"}', value: 1 }
          - { labels: '{alertname="HotStuffReplicaDown"}', value: 2 }

  - name: an owner's only validator and its observer are down, which does not halt the chain
    interval: 1m
    input_series:
      - { series: 'up{job="hotstuff", instance="a"}', values: '1x5 0x25' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="a", replica="r0"}', values: '1x5 stale' }
      - { series: 'hotstuff_voting{job="hotstuff", instance="a", replica="r0"}', values: '1x5 stale' }
      - { series: 'hotstuff_max_faulty{job="hotstuff", instance="a", replica="r0"}', values: '1x5 stale' }
      - { series: 'up{job="hotstuff", instance="b"}', values: '1x5 0x25' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="b", replica="r1"}', values: '1x5 stale' }
      - { series: 'hotstuff_voting{job="hotstuff", instance="b", replica="r4"}', values: '0x5 stale' }
      - { series: 'hotstuff_max_faulty{job="hotstuff", instance="b", replica="r4"}', values: '1x5 stale' }
    promql_expr_test:
      - expr: 'count by (alertname, member) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="HotStuffReplicaDown"}', value: 2 }

  - name: an owner's two validators of seven are down
    interval: 1m
    input_series:
      - { series: 'up{job="hotstuff", instance="a"}', values: '1x5 0x25' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="a", replica="r0"}', values: '1x5 stale' }
      - { series: 'hotstuff_voting{job="hotstuff", instance="a", replica="r0"}', values: '1x5 stale' }
      - { series: 'hotstuff_max_faulty{job="hotstuff", instance="a", replica="r0"}', values: '2x5 stale' }
      - { series: 'up{job="hotstuff", instance="b"}', values: '1x5 0x25' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="b", replica="r1"}', values: '1x5 stale' }
      - { series: 'hotstuff_voting{job="hotstuff", instance="b", replica="r1"}', values: '1x5 stale' }
      - { series: 'hotstuff_max_faulty{job="hotstuff", instance="b", replica="r1"}', values: '2x5 stale' }
    promql_expr_test:
      - expr: 'count by (alertname, member) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="HotStuffReplicaDown"}', value: 2 }

  - name: the only validator of a chain is down
    interval: 1m
    input_series:
      - { series: 'up{job="hotstuff", instance="a"}', values: '1x5 0x25' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="a", replica="r0"}', values: '1x5 stale' }
      - { series: 'hotstuff_voting{job="hotstuff", instance="a", replica="r0"}', values: '1x5 stale' }
      - { series: 'hotstuff_max_faulty{job="hotstuff", instance="a", replica="r0"}', values: '0x5 stale' }
    promql_expr_test:
      - expr: 'count by (alertname, member) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="HotStuffReplicaDown"}', value: 1 }
          - { labels: '{alertname="HotStuffNoReplicaReady"}', value: 1 }

  - name: an owner pauses its only replica
    interval: 1m
    input_series:
      - { series: 'up{job="hotstuff", instance="a"}', values: '1x30' }
      - { series: 'hotstuff_voting{job="hotstuff", instance="a", replica="r0"}', values: '1x30' }
      - { series: 'hotstuff_quorum{job="hotstuff", instance="a", replica="r0"}', values: '3x30' }
      - { series: 'hotstuff_validator_working{job="hotstuff", instance="a", replica="r0", validator="r0", member="alpha"}', values: '1x5 0x25' }
      - { series: 'hotstuff_validator_working{job="hotstuff", instance="a", replica="r0", validator="r1", member="beta"}', values: '1x30' }
      - { series: 'hotstuff_validator_working{job="hotstuff", instance="a", replica="r0", validator="r2", member="delta"}', values: '1x30' }
      - { series: 'hotstuff_validator_working{job="hotstuff", instance="a", replica="r0", validator="r3", member="gamma"}', values: '1x30' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="a", replica="r0"}', values: '1x5 0x25' }
    promql_expr_test:
      - expr: 'count by (alertname, member) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="HotStuffReplicaNotReady"}', value: 1 }

  - name: an owner sees that another member's replica is down
    interval: 1m
    input_series:
      - { series: 'up{job="hotstuff", instance="a"}', values: '1x30' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="a", replica="r0"}', values: '1x30' }
      - { series: 'hotstuff_voting{job="hotstuff", instance="a", replica="r0"}', values: '1x30' }
      - { series: 'hotstuff_quorum{job="hotstuff", instance="a", replica="r0"}', values: '3x30' }
      - { series: 'hotstuff_validator_working{job="hotstuff", instance="a", replica="r0", validator="r0", member="alpha"}', values: '1x30' }
      - { series: 'hotstuff_validator_working{job="hotstuff", instance="a", replica="r0", validator="r1", member="beta"}', values: '1x30' }
      - { series: 'hotstuff_validator_working{job="hotstuff", instance="a", replica="r0", validator="r2", member="delta"}', values: '1x30' }
      - { series: 'hotstuff_validator_working{job="hotstuff", instance="a", replica="r0", validator="r3", member="gamma"}', values: '1x5 0x25' }
    promql_expr_test:
      - expr: 'count by (alertname, member) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="HotStuffPeerDown", member="gamma"}', value: 1 }

  - name: a replica that is scraped and down has only one alert
    interval: 1m
    input_series:
      - { series: 'up{job="hotstuff", instance="a"}', values: '1x30' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="a", replica="r0"}', values: '1x30' }
      - { series: 'hotstuff_voting{job="hotstuff", instance="a", replica="r0"}', values: '1x30' }
      - { series: 'hotstuff_quorum{job="hotstuff", instance="a", replica="r0"}', values: '3x30' }
      - { series: 'hotstuff_validator_working{job="hotstuff", instance="a", replica="r0", validator="r0", member="alpha"}', values: '1x30' }
      - { series: 'hotstuff_validator_working{job="hotstuff", instance="a", replica="r0", validator="r1", member="beta"}', values: '1x30' }
      - { series: 'hotstuff_validator_working{job="hotstuff", instance="a", replica="r0", validator="r2", member="delta"}', values: '1x30' }
      - { series: 'hotstuff_validator_working{job="hotstuff", instance="a", replica="r0", validator="r3", member="gamma"}', values: '1x5 0x25' }
      - { series: 'up{job="hotstuff", instance="d"}', values: '1x5 0x25' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="d", replica="r3"}', values: '1x5 stale' }
      - { series: 'hotstuff_voting{job="hotstuff", instance="d", replica="r3"}', values: '1x5 stale' }
      - { series: 'hotstuff_max_faulty{job="hotstuff", instance="d", replica="r3"}', values: '1x5 stale' }
    promql_expr_test:
      - expr: 'count by (alertname, member) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="HotStuffReplicaDown"}', value: 1 }

  - name: an owner sees two members fall silent on an idle chain
    interval: 1m
    input_series:
      - { series: 'up{job="hotstuff", instance="a"}', values: '1x30' }
      - { series: 'hotstuff_voting{job="hotstuff", instance="a", replica="r0"}', values: '1x30' }
      - { series: 'hotstuff_quorum{job="hotstuff", instance="a", replica="r0"}', values: '3x30' }
      - { series: 'hotstuff_validator_working{job="hotstuff", instance="a", replica="r0", validator="r0", member="alpha"}', values: '1x30' }
      - { series: 'hotstuff_validator_working{job="hotstuff", instance="a", replica="r0", validator="r1", member="beta"}', values: '1x30' }
      - { series: 'hotstuff_validator_working{job="hotstuff", instance="a", replica="r0", validator="r2", member="delta"}', values: '1x5 0x25' }
      - { series: 'hotstuff_validator_working{job="hotstuff", instance="a", replica="r0", validator="r3", member="gamma"}', values: '1x5 0x25' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="a", replica="r0"}', values: '1x30' }
    promql_expr_test:
      - expr: 'count by (alertname, member) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="HotStuffPeerDown", member="gamma"}', value: 1 }
          - { labels: '{alertname="HotStuffPeerDown", member="delta"}', value: 1 }
          - { labels: '{alertname="HotStuffNoQuorum"}', value: 1 }

  - name: an owner's only replica executes more slowly than the chain commits
    interval: 1m
    input_series:
      - { series: 'hotstuff_committed_height{job="hotstuff", instance="a", replica="r0"}', values: '0+10x30' }
      - { series: 'hotstuff_executed_height{job="hotstuff", instance="a", replica="r0"}', values: '0+8x30' }
    promql_expr_test:
      - expr: 'count by (alertname, member) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="HotStuffReplicaBehind"}', value: 1 }

  - name: too few are connected
    interval: 1m
    input_series:
      - { series: 'up{job="hotstuff", instance="a"}', values: '1x30' }
      - { series: 'up{job="hotstuff", instance="b"}', values: '1x30' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="a", replica="r0"}', values: '1x5 0x25' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="b", replica="r1"}', values: '1x5 0x25' }
    promql_expr_test:
      - { expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[30m]))', eval_time: 7m, exp_samples: [] }
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="HotStuffNoReplicaReady"}', value: 1 }
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="HotStuffNoReplicaReady"}', value: 1 }
          - { labels: '{alertname="HotStuffReplicaNotReady"}', value: 2 }

  - name: one replica is not ready
    interval: 1m
    input_series:
      - { series: 'hotstuff_ready{job="hotstuff", instance="a", replica="r0"}', values: '1x30' }
      - { series: 'hotstuff_ready{job="hotstuff", instance="b", replica="r1"}', values: '1x5 0x25' }
    promql_expr_test:
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="HotStuffReplicaNotReady"}', value: 1 }

  - name: commands wait while empty blocks are committed
    interval: 1m
    input_series:
      - { series: 'hotstuff_blocks_total{job="hotstuff", instance="a", replica="r0"}', values: '0+100x30' }
      - { series: 'hotstuff_commands_total{job="hotstuff", instance="a", replica="r0"}', values: '0+100x10 1000x20' }
      - { series: 'hotstuff_commands_total{job="hotstuff", instance="b", replica="r1"}', values: '0+100x10 1000x20' }
      - { series: 'hotstuff_pending_commands{job="hotstuff", instance="a", replica="r0"}', values: '5x30' }
      - { series: 'hotstuff_pending_commands{job="hotstuff", instance="b", replica="r1"}', values: '0x30' }
    promql_expr_test:
      - { expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[30m]))', eval_time: 12m, exp_samples: [] }
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="HotStuffNothingCommitted"}', value: 1 }

  - name: one replica stays behind
    interval: 1m
    input_series:
      - { series: 'hotstuff_executed_height{job="hotstuff", instance="a", replica="r0"}', values: '0+1000x30' }
      - { series: 'hotstuff_executed_height{job="hotstuff", instance="b", replica="r1"}', values: '0+1000x5 5000+900x25' }
    promql_expr_test:
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="HotStuffReplicaBehind"}', value: 1 }

  - name: the clocks of two replicas are wrong, one behind and one ahead
    interval: 1m
    input_series:
      - { series: 'hotstuff_clock_difference_seconds{job="hotstuff", instance="a", replica="r0"}', values: '0x5 15x25' }
      - { series: 'hotstuff_clock_difference_seconds{job="hotstuff", instance="b", replica="r1"}', values: '0x5 -15x25' }
    promql_expr_test:
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="HotStuffClockWrong"}', value: 2 }

  - name: one of two replicas diverges, and the alert fires with the first sample
    interval: 1m
    input_series:
      - { series: 'hotstuff_diverged_height{job="hotstuff", instance="a", replica="r0"}', values: '0x5 1234567x5' }
      - { series: 'hotstuff_diverged_height{job="hotstuff", instance="b", replica="r1"}', values: '0x11' }
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="HotStuffReplicaDiverged", instance="a"}', value: 1 }

  - name: a query hangs, and is banned after the restart
    interval: 1m
    input_series:
      - { series: 'hotstuff_hung_height{job="hotstuff", instance="a", kind="query", name="Find", member="beta"}', values: '_ 22 stale' }
      - { series: 'hotstuff_banned_reads{job="hotstuff", instance="a", kind="query", name="Find", member="beta"}', values: '_ _ 1x5' }
    alert_rule_test:
      - alertname: HotStuffRequestHangs
        eval_time: 1m
        exp_alerts:
          - exp_labels: { job: hotstuff, instance: a, kind: query, name: Find, member: beta, severity: critical }
            exp_annotations:
              summary: a does not return from the query Find of beta at block 22.
              manual: docs/operate/faulty-rules.md#a-request-hangs-or-crashes
    promql_expr_test:
      - { expr: 'ALERTS{alertname="HotStuffRequestHangs"}', eval_time: 2m, exp_samples: [] }
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="HotStuffReadBanned", instance="a"}', value: 1 }

  - name: a replica replaces its state between two samples
    interval: 1m
    input_series:
      - { series: 'hotstuff_states_discarded_total{job="hotstuff", instance="a", replica="r0"}', values: '0x5 1x30' }
      - { series: 'hotstuff_states_discarded_total{job="hotstuff", instance="b", replica="r1"}', values: '0x36' }
    promql_expr_test:
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="HotStuffStateDiscarded", instance="a"}', value: 1 }

  - name: leaders fail
    interval: 1m
    input_series:
      - { series: 'hotstuff_views_entered_total{job="hotstuff", instance="a", replica="r0", reason="timeoutCertificate"}', values: '0+12x30' }
    promql_expr_test:
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="HotStuffLeadersFail"}', value: 1 }

  - name: evidence is news for a week
    interval: 5m
    input_series:
      - { series: 'hotstuff_evidence{job="hotstuff", instance="a", replica="r0"}', values: '0x12 1x2030' }
      - { series: 'hotstuff_evidence{job="hotstuff", instance="b", replica="r1"}', values: '0x12 1x2030' }
    promql_expr_test:
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 70m
        exp_samples:
          - { labels: '{alertname="HotStuffEvidence"}', value: 1 }
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 170h
        exp_samples:
          - { labels: '{alertname="HotStuffEvidence"}', value: 1 }
      - { expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[5m]))', eval_time: 170h, exp_samples: [] }

  - name: old evidence on one replica does not hide new evidence on another
    interval: 5m
    input_series:
      - { series: 'hotstuff_evidence{job="hotstuff", instance="a", replica="r0"}', values: '100x2100' }
      - { series: 'hotstuff_evidence{job="hotstuff", instance="b", replica="r1"}', values: '0x2060 1x40' }
    promql_expr_test:
      - { expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[5m]))', eval_time: 170h, exp_samples: [] }
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[5m]))'
        eval_time: 173h
        exp_samples:
          - { labels: '{alertname="HotStuffEvidence"}', value: 1 }

  - name: old evidence is not reported again a week after an outage
    interval: 5m
    input_series:
      - { series: 'hotstuff_evidence{job="hotstuff", instance="a", replica="r0"}', values: '3x36 _x12 3x2060' }
    promql_expr_test:
      - { expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[4h]))', eval_time: 174h, exp_samples: [] }

  - name: evidence that was lost in a restore does not hide new evidence
    interval: 5m
    input_series:
      - { series: 'hotstuff_evidence{job="hotstuff", instance="a", replica="r0"}', values: '100x2030' }
      - { series: 'hotstuff_evidence{job="hotstuff", instance="b", replica="r0"}', values: '_x2040 0x20 1x40' }
    promql_expr_test:
      - { expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[2h]))', eval_time: 171h, exp_samples: [] }
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[5m]))'
        eval_time: 173h
        exp_samples:
          - { labels: '{alertname="HotStuffEvidence"}', value: 1 }

  - name: evidence of a replica that is collected from since then
    interval: 1m
    input_series:
      - { series: 'hotstuff_evidence{job="hotstuff", instance="a", replica="r0"}', values: '1x10' }
    promql_expr_test:
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[1h]))'
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="HotStuffEvidence"}', value: 1 }

  - name: certificates and grants end
    interval: 1m
    input_series:
      - { series: 'hotstuff_expiry_timestamp_seconds{job="hotstuff", instance="a", replica="r0", of="httpCertificate"}', values: '1818000x90' }
      - { series: 'hotstuff_expiry_timestamp_seconds{job="hotstuff", instance="a", replica="r0", of="commandsCertificate"}', values: '1818000x90' }
      - { series: 'hotstuff_expiry_timestamp_seconds{job="hotstuff", instance="a", replica="r0", of="gatewayGrant"}', values: '1818000x90' }
      - { series: 'hotstuff_expiry_timestamp_seconds{job="shop", instance="b", name="shop", of="clientGrant"}', values: '1818000x90' }
    promql_expr_test:
      - { expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[2h]))', eval_time: 60m, exp_samples: [] }
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[2h]))'
        eval_time: 75m
        exp_samples:
          - { labels: '{alertname="HotStuffCertificateEnds"}', value: 2 }
          - { labels: '{alertname="HotStuffGrantEnds"}', value: 2 }

  - name: a disk is almost full
    interval: 1m
    input_series:
      - { series: 'hotstuff_data_free_bytes{job="hotstuff", instance="a", replica="r0"}', values: '2e9-1e8x30' }
      - { series: 'hotstuff_data_directory_bytes{job="hotstuff", instance="a", replica="r0"}', values: '1e9x30' }
      - { series: 'hotstuff_data_free_bytes{job="hotstuff", instance="b", replica="r1"}', values: '40e9x30' }
      - { series: 'hotstuff_data_directory_bytes{job="hotstuff", instance="b", replica="r1"}', values: '90e9x30' }
    promql_expr_test:
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="HotStuffDiskFull"}', value: 1 }
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[30m]))'
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="HotStuffDiskFull"}', value: 2 }

  - name: the data grows, and the disk will be full
    interval: 5m
    input_series:
      - { series: 'hotstuff_data_free_bytes{job="hotstuff", instance="a", replica="r0"}', values: '100e9-2e8x100' }
      - { series: 'hotstuff_data_directory_bytes{job="hotstuff", instance="a", replica="r0"}', values: '10e9+2e8x100' }
    promql_expr_test:
      - { expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[8h]))', eval_time: 5h, exp_samples: [] }
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[8h]))'
        eval_time: 7h
        exp_samples:
          - { labels: '{alertname="HotStuffDiskFills"}', value: 1 }

  - name: other files fill the disk of the data, and an archive has six days left
    interval: 5m
    input_series:
      - { series: 'hotstuff_data_free_bytes{job="hotstuff", instance="a", replica="r0"}', values: '100e9-2e8x100' }
      - { series: 'hotstuff_data_directory_bytes{job="hotstuff", instance="a", replica="r0"}', values: '10e9x100' }
      - { series: 'hotstuff_archive_free_bytes{job="hotstuff", instance="b", replica="r1"}', values: '180e9-1e8x100' }
      - { series: 'hotstuff_archive_free_bytes{job="hotstuff", instance="c", replica="r2"}', values: '900e9-1e8x100' }
    promql_expr_test:
      - { expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[3d]))', eval_time: 5h, exp_samples: [] }
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[3d]))'
        eval_time: 7h
        exp_samples:
          - { labels: '{alertname="HotStuffDiskFills"}', value: 1 }
          - { labels: '{alertname="HotStuffArchiveDiskFills"}', value: 1 }

  - name: disks fill within hours
    interval: 1m
    input_series:
      - { series: 'hotstuff_data_free_bytes{job="hotstuff", instance="a", replica="r0"}', values: '100e9-5e8x60' }
      - { series: 'hotstuff_archive_free_bytes{job="hotstuff", instance="b", replica="r1"}', values: '20e9-4e8x49 4e8x10' }
    promql_expr_test:
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[3d]))'
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="HotStuffDiskFillsFast"}', value: 2 }
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[3d]))'
        eval_time: 55m
        exp_samples:
          - { labels: '{alertname="HotStuffDiskFillsFast"}', value: 2 }
          - { labels: '{alertname="HotStuffArchiveDiskFull"}', value: 1 }

  - name: one large file is written, or moved to cold storage
    interval: 1m
    input_series:
      - { series: 'hotstuff_data_free_bytes{job="hotstuff", instance="a", replica="r0"}', values: '50e9x30 40e9x450' }
      - { series: 'hotstuff_archive_free_bytes{job="hotstuff", instance="a", replica="r0"}', values: '50e9-1e6x30 90e9-1e6x450' }
    promql_expr_test:
      - { expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[3d]))', eval_time: 8h, exp_samples: [] }

  - name: one archive keeps up, one is idle, and one is stuck
    interval: 1m
    input_series:
      - { series: 'hotstuff_committed_height{job="hotstuff", instance="a", replica="r0"}', values: '100+600x30' }
      - { series: 'hotstuff_archived_height{job="hotstuff", instance="a", replica="r0"}', values: '90+600x30' }
      - { series: 'hotstuff_committed_height{job="hotstuff", instance="b", replica="r1"}', values: '100x30' }
      - { series: 'hotstuff_archived_height{job="hotstuff", instance="b", replica="r1"}', values: '100x30' }
      - { series: 'hotstuff_committed_height{job="hotstuff", instance="c", replica="r2"}', values: '100+600x30' }
      - { series: 'hotstuff_archived_height{job="hotstuff", instance="c", replica="r2"}', values: '90+600x10 6090x20' }
    promql_expr_test:
      - { expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[3d]))', eval_time: 14m, exp_samples: [] }
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[3d]))'
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="HotStuffArchiveBehind"}', value: 1 }

  - name: daily backups end, and the only node that knows of them is down
    interval: 1h
    input_series:
      - { series: 'hotstuff_last_backup_timestamp_seconds{job="hotstuff", instance="a", replica="r0"}', values: '0x23 86400x2 stale' }
      - { series: 'hotstuff_last_backup_timestamp_seconds{job="hotstuff", instance="b", replica="r1"}', values: '0x52' }
    promql_expr_test:
      - { expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[3d]))', eval_time: 49h, exp_samples: [] }
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[3d]))'
        eval_time: 51h
        exp_samples:
          - { labels: '{alertname="HotStuffBackupOld"}', value: 1 }

  - name: a backup was recorded with a clock that is a year ahead
    interval: 1h
    input_series:
      - { series: 'hotstuff_last_backup_timestamp_seconds{job="hotstuff", instance="a", replica="r0"}', values: '31536000x3' }
    promql_expr_test:
      - expr: 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[3d]))'
        eval_time: 2h
        exp_samples:
          - { labels: '{alertname="HotStuffBackupOld"}', value: 1 }

  - name: one member approaches its storage quota
    interval: 1m
    input_series:
      - { series: 'hotstuff_storage_quota_bytes{job="hotstuff", instance="a", replica="r0"}', values: '100e6x20' }
      - { series: 'hotstuff_storage_used_bytes{job="hotstuff", instance="a", replica="r0", member="alpha"}', values: '70e6+1e6x20' }
      - { series: 'hotstuff_storage_used_bytes{job="hotstuff", instance="a", replica="r0", member="beta"}', values: '70e6x20' }
    promql_expr_test:
      - { expr: 'count by (alertname, member) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [] }
      - expr: 'count by (alertname, member) (ALERTS{alertstate="firing"})'
        eval_time: 14m
        exp_samples:
          - { labels: '{alertname="HotStuffStorageQuota", member="alpha"}', value: 1 }

  - name: one member approaches its limit of stored responses
    interval: 1m
    input_series:
      - { series: 'hotstuff_responses_limit_bytes{job="hotstuff", instance="a", member="alpha", commands="withId"}', values: '100e6x20' }
      - { series: 'hotstuff_responses_limit_bytes{job="hotstuff", instance="a", member="beta", commands="withId"}', values: '100e6x20' }
      - { series: 'hotstuff_responses_used_bytes{job="hotstuff", instance="a", member="alpha", commands="withId"}', values: '60e6+1e6x20' }
      - { series: 'hotstuff_responses_used_bytes{job="hotstuff", instance="a", member="beta", commands="withId"}', values: '60e6x20' }
    promql_expr_test:
      - { expr: 'count by (alertname, member) (ALERTS{alertstate="firing"})', eval_time: 9m, exp_samples: [] }
      - expr: 'count by (alertname, member) (ALERTS{alertstate="firing"})'
        eval_time: 14m
        exp_samples:
          - { labels: '{alertname="HotStuffResponseQuota", member="alpha"}', value: 1 }

  - name: one host lacks private values, another cannot write its backup, and a third has set values aside
    interval: 1m
    input_series:
      - { series: 'hotstuff_finding{job="hotstuff", instance="a", code="privateValuesDegraded"}', values: 1x10 }
      - { series: 'hotstuff_finding{job="hotstuff", instance="b", code="privateValuesDegraded"}', values: 1x10 }
      - { series: 'hotstuff_values_missing{job="hotstuff", instance="a"}', values: 2x10 }
      - { series: 'hotstuff_values_missing{job="hotstuff", instance="b"}', values: 0x10 }
      - { series: 'hotstuff_values_set_aside{job="hotstuff", instance="b"}', values: 0x10 }
      - { series: 'hotstuff_values_set_aside{job="hotstuff", instance="c"}', values: 3x10 }
    promql_expr_test:
      - { expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})', eval_time: 4m, exp_samples: [] }
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="HotStuffValuesMissing", instance="a"}', value: 1 }
          - { labels: '{alertname="HotStuffValueHostDegraded", instance="b"}', value: 1 }
          - { labels: '{alertname="HotStuffValuesSetAside", instance="c"}', value: 1 }

  - name: a scan of a growing table nears its budget
    interval: 1m
    input_series:
      - { series: 'hotstuff_table_operations_limit{job="hotstuff", replica="r0"}', values: 1000x10 }
      - { series: 'hotstuff_table_operations_peak{job="hotstuff", replica="r0", name="Pay"}', values: 4x10 }
      - { series: 'hotstuff_table_operations_peak{job="hotstuff", replica="r0", name="Total"}', values: 400+20x10 }
    promql_expr_test:
      - expr: 'count by (name) (ALERTS{alertname="HotStuffTableOperations", alertstate="firing"})'
        eval_time: 5m
        exp_samples: []
      - expr: 'count by (name) (ALERTS{alertname="HotStuffTableOperations", alertstate="firing"})'
        eval_time: 9m
        exp_samples:
          - { labels: '{name="Total"}', value: 1 }

  - name: a target responds without the metrics of a replica, and a seed has its own job
    interval: 1m
    input_series:
      - { series: 'up{job="hotstuff", instance="a"}', values: 1x30 }
      - { series: 'up{job="hotstuff", instance="b"}', values: 1x30 }
      - { series: 'up{job="seeds", instance="c"}', values: 1x30 }
      - { series: 'hotstuff_ready{job="hotstuff", instance="a", replica="r0"}', values: 1x30 }
      - { series: 'hotstuff_ready{job="hotstuff", instance="b", replica="r1"}', values: 1x5 stale }
    promql_expr_test:
      - { expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})', eval_time: 9m, exp_samples: [] }
      - expr: 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="HotStuffMetricsMissing", instance="b"}', value: 1 }

  - name: a timer fails on all replicas, and later succeeds
    interval: 1m
    input_series:
      - { series: 'hotstuff_finding{job="hotstuff", instance="a", code="timerFailed"}', values: 1x3 stale }
      - { series: 'hotstuff_finding{job="hotstuff", instance="b", code="timerFailed"}', values: 1x3 stale }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 1m
        exp_samples:
          - { labels: '{alertname="HotStuffTimerFailed"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 6m, exp_samples: [] }

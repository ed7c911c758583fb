# What hearsay-alerts.yaml says of days in the life of a cluster.
rule_files:
  - hearsay-alerts.yaml
evaluation_interval: 15s
tests:
  - name: a healthy cluster
    interval: 15s
    input_series:
      - series: 'hearsay_members{job="hearsay", instance="a", state="alive"}'
        values: "3+0x29"
      - series: 'hearsay_members{job="hearsay", instance="a", state="dead"}'
        values: "0+0x29"
      - series: 'hearsay_members{job="hearsay", instance="b", state="alive"}'
        values: "3+0x29"
      - series: 'hearsay_members{job="hearsay", instance="b", state="dead"}'
        values: "0+0x29"
      - series: 'hearsay_members{job="hearsay", instance="c", state="alive"}'
        values: "3+0x29"
      - series: 'hearsay_members{job="hearsay", instance="c", state="dead"}'
        values: "0+0x29"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"}) * 0 + 1
        eval_time: 7m
        exp_samples: []
  - name: a member leaves
    interval: 15s
    input_series:
      - series: 'hearsay_members{job="hearsay", instance="a", state="alive"}'
        values: "3+0x7 2+0x21"
      - series: 'hearsay_members{job="hearsay", instance="a", state="dead"}'
        values: "0+0x29"
      - series: 'hearsay_members{job="hearsay", instance="a", state="left"}'
        values: "0+0x7 1+0x21"
      - series: 'hearsay_members{job="hearsay", instance="b", state="alive"}'
        values: "3+0x7 2+0x21"
      - series: 'hearsay_members{job="hearsay", instance="b", state="dead"}'
        values: "0+0x29"
      - series: 'hearsay_members{job="hearsay", instance="b", state="left"}'
        values: "0+0x7 1+0x21"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"}) * 0 + 1
        eval_time: 7m
        exp_samples: []
  - name: the first crash
    interval: 15s
    input_series:
      - series: 'hearsay_members{job="hearsay", instance="a", state="alive"}'
        values: "3+0x7 2+0x21"
      - series: 'hearsay_members{job="hearsay", instance="a", state="dead"}'
        values: "0+0x7 1+0x21"
      - series: 'hearsay_members{job="hearsay", instance="b", state="alive"}'
        values: "3+0x7 2+0x21"
      - series: 'hearsay_members{job="hearsay", instance="b", state="dead"}'
        values: "0+0x7 1+0x21"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"}) * 0 + 1
        eval_time: 7m
        exp_samples:
          - labels: '{alertname="HearsayMemberDead"}'
            value: 1
  - name: an old death does not hide the next one
    interval: 1m
    input_series:
      - series: 'hearsay_members{job="hearsay", instance="a", state="alive"}'
        values: "5+0x9 4+0x169 3+0x20"
      - series: 'hearsay_members{job="hearsay", instance="a", state="dead"}'
        values: "0+0x9 1+0x169 2+0x20"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"}) * 0 + 1
        eval_time: 15m
        exp_samples:
          - labels: '{alertname="HearsayMemberDead"}'
            value: 1
      - expr: count by (alertname) (ALERTS{alertstate="firing"}) * 0 + 1
        eval_time: 2h
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"}) * 0 + 1
        eval_time: 185m
        exp_samples:
          - labels: '{alertname="HearsayMemberDead"}'
            value: 1
  - name: the network is cut between a, b and c, d, e
    interval: 15s
    input_series:
      - series: 'hearsay_members{job="hearsay", instance="a", state="alive"}'
        values: "5+0x7 2+0x21"
      - series: 'hearsay_members{job="hearsay", instance="a", state="dead"}'
        values: "0+0x7 3+0x21"
      - series: 'hearsay_members{job="hearsay", instance="b", state="alive"}'
        values: "5+0x7 2+0x21"
      - series: 'hearsay_members{job="hearsay", instance="b", state="dead"}'
        values: "0+0x7 3+0x21"
      - series: 'hearsay_members{job="hearsay", instance="c", state="alive"}'
        values: "5+0x7 3+0x21"
      - series: 'hearsay_members{job="hearsay", instance="c", state="dead"}'
        values: "0+0x7 2+0x21"
      - series: 'hearsay_members{job="hearsay", instance="d", state="alive"}'
        values: "5+0x7 3+0x21"
      - series: 'hearsay_members{job="hearsay", instance="d", state="dead"}'
        values: "0+0x7 2+0x21"
      - series: 'hearsay_members{job="hearsay", instance="e", state="alive"}'
        values: "5+0x7 3+0x21"
      - series: 'hearsay_members{job="hearsay", instance="e", state="dead"}'
        values: "0+0x7 2+0x21"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"}) * 0 + 1
        eval_time: 7m
        exp_samples:
          - labels: '{alertname="HearsayClusterSplit"}'
            value: 1
          - labels: '{alertname="HearsayMemberDead"}'
            value: 1
  - name: c reaches nobody
    interval: 15s
    input_series:
      - series: 'hearsay_members{job="hearsay", instance="a", state="alive"}'
        values: "3+0x7 2+0x21"
      - series: 'hearsay_members{job="hearsay", instance="a", state="dead"}'
        values: "0+0x7 1+0x21"
      - series: 'hearsay_members{job="hearsay", instance="b", state="alive"}'
        values: "3+0x7 2+0x21"
      - series: 'hearsay_members{job="hearsay", instance="b", state="dead"}'
        values: "0+0x7 1+0x21"
      - series: 'hearsay_members{job="hearsay", instance="c", state="alive"}'
        values: "3+0x7 1+0x21"
      - series: 'hearsay_members{job="hearsay", instance="c", state="dead"}'
        values: "0+0x7 2+0x21"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"}) * 0 + 1
        eval_time: 7m
        exp_samples:
          - labels: '{alertname="HearsayAgentAlone"}'
            value: 1
          - labels: '{alertname="HearsayClusterSplit"}'
            value: 1
          - labels: '{alertname="HearsayMemberDead"}'
            value: 1
  - name: a stranger with another key
    interval: 15s
    input_series:
      - series: 'hearsay_members{job="hearsay", instance="a", state="alive"}'
        values: "3+0x29"
      - series: 'hearsay_members{job="hearsay", instance="a", state="dead"}'
        values: "0+0x29"
      - series: 'hearsay_members{job="hearsay", instance="b", state="alive"}'
        values: "3+0x29"
      - series: 'hearsay_members{job="hearsay", instance="b", state="dead"}'
        values: "0+0x29"
      - series: 'hearsay_envelope_drops_total{job="hearsay", instance="a", reason="undecryptable"}'
        values: "0+0x15 1+1x13"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"}) * 0 + 1
        eval_time: 7m
        exp_samples:
          - labels: '{alertname="HearsayWrongKey"}'
            value: 1
  - name: a full disk
    interval: 15s
    input_series:
      - series: 'hearsay_members{job="hearsay", instance="a", state="alive"}'
        values: "3+0x29"
      - series: 'hearsay_members{job="hearsay", instance="a", state="dead"}'
        values: "0+0x29"
      - series: 'hearsay_snapshots_failing{job="hearsay", instance="a"}'
        values: "0+0x9 2+0x19"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"}) * 0 + 1
        eval_time: 7m
        exp_samples:
          - labels: '{alertname="HearsaySnapshotsFail"}'
            value: 1
  - name: a ring has lost its majority, and gets it back
    interval: 15s
    input_series:
      - series: 'hearsay_halt_seconds{job="hearsay", instance="a", kind="ring", name="orders", reason="minority"}'
        values: "_x4 10+15x10 stale"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"}) * 0 + 1
        eval_time: 3m
        exp_samples:
          - labels: '{alertname="HearsayHalted"}'
            value: 1
      - expr: count by (alertname) (ALERTS{alertstate="firing"}) * 0 + 1
        eval_time: 5m
        exp_samples: []
  - name: two clusters under one job, and one that never forms
    interval: 15s
    input_series:
      - series: 'hearsay_members{job="hearsay", cluster="one", instance="a", state="alive"}'
        values: "2+0x29"
      - series: 'hearsay_members{job="hearsay", cluster="one", instance="b", state="alive"}'
        values: "2+0x29"
      - series: 'hearsay_members{job="hearsay", cluster="two", instance="c", state="alive"}'
        values: "1+0x29"
      - series: 'hearsay_members{job="hearsay", cluster="two", instance="d", state="alive"}'
        values: "1+0x29"
    promql_expr_test:
      - expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - labels: '{alertname="HearsayClusterNotFormed", cluster="two"}'
            value: 1
  - name: a gossip node is isolated and loses messages, and another cluster has one instance
    interval: 1m
    input_series:
      - series: 'hearsay_gossip_peers{job="app", instance="a"}'
        values: "0 5+0x14"
      - series: 'hearsay_gossip_peers{job="app", instance="b"}'
        values: "5 0+0x3 5+0x10"
      - series: 'hearsay_gossip_missed_total{job="app", instance="b"}'
        values: "0+0x4 7+0x10"
      - series: 'hearsay_gossip_peers{job="app", cluster="staging", instance="c"}'
        values: "0+0x15"
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - labels: '{alertname="HearsayGossipIsolated", instance="b"}'
            value: 1
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - labels: '{alertname="HearsayGossipMessagesLost"}'
            value: 1
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples: []
  - name: lasting silence is a split, but not brief silences on one gossip node after another
    interval: 1m
    input_series:
      - series: 'hearsay_gossip_silent_seeds{job="app", cluster="split", instance="a"}'
        values: "0 2+0x7 0+0x3"
      - series: 'hearsay_gossip_silent_seeds{job="app", cluster="rollout", instance="b"}'
        values: "1 1 1 1 0 1 1 1 1 0"
      - series: 'hearsay_gossip_silent_seeds{job="app", cluster="rollout", instance="c"}'
        values: "_ _ _ 1 1 1 1 0 0 0"
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[1h]) > bool 0
        eval_time: 12m
        exp_samples:
          - labels: '{alertname="HearsayGossipSplit", alertstate="firing", cluster="split", job="app", severity="critical"}'
            value: 1
      - expr: ALERTS
        eval_time: 9m
        exp_samples: []

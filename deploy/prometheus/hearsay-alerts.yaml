# Alerts on the metrics of hearsay agents, and of applications that embed the library.
# Add this file to `rule_files` in prometheus.yml.
# Nodes count as one cluster if their targets have the same labels job, namespace and cluster, where present.
# hearsay-alerts.test.yaml tests which alerts fire: promtool test rules hearsay-alerts.test.yaml
groups:
  - name: hearsay
    rules:
      - alert: HearsayMemberDead
        # For an hour after each death, so that an old one does not hide the next.
        expr: max by (job, namespace, cluster) (hearsay_members{state="dead"} - min_over_time(hearsay_members{state="dead"}[1h])) > 0
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} member(s) died without leaving in the last hour"
          description: "Run hearsay doctor to see which members died and why. The alert resolves when they return, after hearsay force-leave NAME, or after an hour."
      - alert: HearsayClusterSplit
        expr: max by (job, namespace, cluster) (hearsay_members{state="alive"}) != min by (job, namespace, cluster) (hearsay_members{state="alive"})
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Agents disagree about who is alive"
          description: "The network between them may be partitioned. Compare hearsay members on two machines, then run hearsay doctor."
      - alert: HearsayClusterNotFormed
        expr: count by (job, namespace, cluster) (hearsay_members{state="alive"} == 1) > 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} agents have not joined any other member"
          description: "Check their --discovery or --join, their secret, and the firewall. Their logs name the addresses that do not answer."
      - alert: HearsayAgentAlone
        expr: hearsay_members{state="alive"} == 1 and ignoring (state) hearsay_members{state="dead"} > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} reaches no other member"
          description: "Check its network and firewall: hearsay doctor on that machine names blocked ports."
      - alert: HearsayHalted
        expr: max by (job, namespace, cluster, kind, name, reason) (hearsay_halt_seconds) > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The {{ $labels.kind }} {{ $labels.name }} has halted at some members: {{ $labels.reason }}"
          description: "Run hearsay doctor for the cause and the remedy. Restart the missing members. Only if they have exited and will not return, run hearsay force-leave NAME."
      - alert: HearsayWrongKey
        expr: sum by (job, instance) (increase(hearsay_envelope_drops_total{reason=~"undecryptable|encrypted|notEncrypted"}[5m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} refuses packets that have the wrong encryption key"
          description: "A sender uses a different key, or no key. The agent's log has the address; compare hearsay keys on both machines."
      - alert: HearsaySnapshotsFail
        expr: hearsay_snapshots_failing > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot save its shared maps"
          description: "The disk may be full, or the directory may not be writable. The agent's log has the error."
      - alert: HearsayMachineSlow
        expr: hearsay_local_health > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} responds slowly to probes"
          description: "The machine is overloaded, or its network loses packets."
      - alert: HearsayMessagesDropped
        expr: sum by (job, instance) (increase(hearsay_queue_dropped_total[5m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} dropped messages from a full queue"
          description: "Messages are sent faster than the members can receive them. Publish less, or combine small messages into larger ones."
      - alert: HearsayJobFailing
        expr: max by (job, namespace, cluster) (hearsay_jobs_failing) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A job keeps failing"
          description: "Run hearsay jobs for the job's name, its member and its last error."
      - alert: HearsayDatabaseFailing
        expr: count by (job, namespace, cluster) (hearsay_database_failing > 0)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Database statements fail on {{ $value }} member(s)"
          description: "Durable writes, locks and ticks need the database. Run hearsay doctor for the cause."
      - alert: HearsayNearlyFull
        expr: max by (job, namespace, cluster, kind, name) (hearsay_capacity_used / hearsay_capacity_limit) >= 0.8
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.name }} is at {{ $value | humanizePercentage }} of its limit"
          description: "At the limit, calls fail with ERR_QUEUE_FULL. Run hearsay doctor for the remedy."
      - alert: HearsayReplicaBehind
        expr: hearsay_replica_behind > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The map {{ $labels.name }} stays behind on {{ $labels.instance }}: {{ $labels.reason }}"
          description: "Reads on this member may miss writes. If the replica is full, raise its limits. If it is stale, check the database. If it is loading, run hearsay doctor."
      - alert: HearsayMemberDegraded
        expr: hearsay_degraded > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is degraded: {{ $labels.reason }}"
          description: "The member is alive, but its network is unreliable or its event loop is blocked. Run hearsay doctor, then repair or replace the member."
      - alert: HearsayGossipIsolated
        # The only instance of a cluster has no peer to find.
        expr: hearsay_gossip_peers == 0 and on (job, namespace, cluster) count by (job, namespace, cluster) (hearsay_gossip_peers) > 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The gossip node {{ $labels.instance }} has no peer"
          description: "The node receives no messages and no writes. Check its network, its discovery or seeds, and its secret. Its trouble events name the addresses that do not answer."
      - alert: HearsayGossipSplit
        # A killed instance is silent until discovery stops listing it, so one node must see silence for five minutes without a gap.
        # One alert for a cluster, because a partition can affect thousands of nodes.
        expr: count by (job, namespace, cluster) (hearsay_gossip_silent_seeds and min_over_time(hearsay_gossip_silent_seeds[5m]) > 0 and hearsay_gossip_silent_seeds offset 5m > 0)
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} gossip node(s) cannot reach instances that have not closed"
          description: "The network may be partitioned, so that each side misses the other side's messages and writes. Compare hearsay_gossip_silent_seeds by zone, and check routes and firewalls. If a machine is gone for good, remove it from the seeds or from discovery."
      - alert: HearsayGossipMessagesLost
        # One alert for a cluster, because a loss can affect thousands of nodes.
        expr: count by (job, namespace, cluster) (increase(hearsay_gossip_missed_total[5m]) > 0)
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} gossip node(s) lost messages"
          description: "The nodes were partitioned or slow for longer than their peers keep messages. Reload the affected data, and raise the limits of the option repair."

global:
  scrape_interval: 5s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: hotstuff
    authorization:
      type: Bearer
      credentials_file: /keys/http.token
    static_configs:
      - targets: ["replica-0:8080", "replica-1:8080", "replica-2:8080", "replica-3:8080"]
    # replica-4 runs only after it has replaced another replica. As a static target, it would count as down until then.
    dns_sd_configs:
      - { names: ["replica-4"], type: A, port: 8080 }
    relabel_configs:
      - { source_labels: [__meta_dns_name], regex: "(.+)", target_label: instance, replacement: "$1:8080" }
    # Drop the creation times of counters. No query uses them, and they would be a third of all series.
    metric_relabel_configs:
      - { source_labels: [__name__], regex: ".*_created", action: drop }

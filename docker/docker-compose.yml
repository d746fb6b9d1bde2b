# A cluster in containers: two seeds of the management cluster, four replicas, and optionally a client, Prometheus and Grafana.
# Keys are generated once, and each replica mounts only its own. On the host's loopback, replica N has its live page on port 1808N,
# and takes operator commands on 1911N. Seed N takes them on 1912N. Nodes have no restart policy, so that a killed node stays down.
# Start it with "docker compose up --build --wait", and continue with docs/start/compose.md.
name: hotstuff

# The service "keys" builds this image for the seeds and replicas.
x-image: &image
  image: hotstuff
  pull_policy: never
  # As process 1, the program would ignore signals such as SIGABRT, and would not reap orphans.
  init: true

x-environment: &environment
  HOTSTUFF__GATEWAY__HOST: 0.0.0.0
  HOTSTUFF__CONSENSUS__BIND_HOST: 0.0.0.0
  HOTSTUFF__OPS__BIND_HOST: 0.0.0.0
  HOTSTUFF__OPS__SEEDS: seed-1:4053,seed-2:4053
  HOTSTUFF__OPS__SECRET_FILE: /keys/ops.secret
  # Health checks are public. The live page and the metrics require the token.
  HOTSTUFF__HTTP__HOST: 0.0.0.0
  HOTSTUFF__HTTP__TOKEN_FILE: /keys/http.token
  # Each replica has a token of its own, so that none can send commands to another.
  HOTSTUFF__COMMANDS__HOST: 0.0.0.0
  HOTSTUFF__COMMANDS__TOKEN_FILE: /keys/commands.token

# "up --wait" returns when these checks pass. A container that fails them is only marked as unhealthy, and is not restarted.
x-readiness: &readiness
  interval: 5s
  timeout: 30s
  start_period: 3m

x-seed: &seed
  <<: *image
  environment:
    CLUSTER_SEEDS: seed-1:4053,seed-2:4053
    HOTSTUFF__OPS__SECRET_FILE: /members/ops.secret
    HOTSTUFF__COMMANDS__HOST: 0.0.0.0
    HOTSTUFF__COMMANDS__TOKEN_FILE: /members/commands.token
  depends_on:
    keys:
      condition: service_completed_successfully
  volumes: ["members:/members:ro"]
  healthcheck:
    <<: *readiness
    test: joined

x-replica: &replica
  <<: *image
  environment: *environment
  depends_on:
    keys:
      condition: service_completed_successfully
    seed-1:
      condition: service_started
  healthcheck:
    <<: *readiness
    test: healthcheck /readyz && joined
  stop_grace_period: 15s

services:
  # Generates the keys of all replicas and exits. If the replicas have different owners, each generates its own keys: hotstuff keygen --distributed.
  keys:
    image: hotstuff
    build:
      context: ..
      dockerfile: docker/Dockerfile
      # Uses the runtime of the base image, which saves minutes of precompilation.
      args:
        SELF_CONTAINED: "false"
    user: root
    healthcheck:
      disable: true
    working_dir: /
    entrypoint: ["/bin/sh", "/make-keys"]
    command: []
    volumes:
      - ./make-keys:/make-keys:ro
      - keys:/keys
      - key-0:/key-0
      - key-1:/key-1
      - key-2:/key-2
      - key-3:/key-3
      - key-4:/key-4
      - access:/access
      - members:/members

  # Runs one hotstuff command with the keys of all replicas, and exits: docker compose run --rm operator status --dir /keys
  operator:
    <<: *image
    profiles: ["operator"]
    healthcheck:
      disable: true
    volumes: ["keys:/keys", "key-0:/key-0", "key-1:/key-1", "key-2:/key-2", "key-3:/key-3", "key-4:/key-4"]

  # Sends an operator command to any node, by default to replica 0: docker compose run --rm pbm --replica 2 hotstuff status
  pbm:
    <<: *image
    profiles: ["operator"]
    healthcheck:
      disable: true
    working_dir: /keys
    entrypoint: ["hotstuff", "pbm"]
    command: []
    volumes: ["keys:/keys:ro"]

  seed-1:
    <<: *seed
    command: ["seed", "--host", "seed-1", "--bind-host", "0.0.0.0"]
    ports: ["127.0.0.1:19121:9110"]
  seed-2:
    <<: *seed
    command: ["seed", "--host", "seed-2", "--bind-host", "0.0.0.0"]
    ports: ["127.0.0.1:19122:9110"]

  # After you replace replica N, set REPLICA_N=0 in the file .env.
  replica-0:
    <<: *replica
    deploy: { replicas: "${REPLICA_0:-1}" }
    command: ["node", "--genesis", "/keys/genesis.json", "--key", "/keys/replica-0.key", "--data", "/data"]
    ports: ["127.0.0.1:18080:8080", "127.0.0.1:19110:9110"]
    volumes: ["key-0:/keys", "data-0:/data"]
  replica-1:
    <<: *replica
    deploy: { replicas: "${REPLICA_1:-1}" }
    command: ["node", "--genesis", "/keys/genesis.json", "--key", "/keys/replica-1.key", "--data", "/data"]
    ports: ["127.0.0.1:18081:8080", "127.0.0.1:19111:9110"]
    volumes: ["key-1:/keys", "data-1:/data"]
  replica-2:
    <<: *replica
    deploy: { replicas: "${REPLICA_2:-1}" }
    command: ["node", "--genesis", "/keys/genesis.json", "--key", "/keys/replica-2.key", "--data", "/data"]
    ports: ["127.0.0.1:18082:8080", "127.0.0.1:19112:9110"]
    volumes: ["key-2:/keys", "data-2:/data"]
  replica-3:
    <<: *replica
    deploy: { replicas: "${REPLICA_3:-1}" }
    command: ["node", "--genesis", "/keys/genesis.json", "--key", "/keys/replica-3.key", "--data", "/data"]
    ports: ["127.0.0.1:18083:8080", "127.0.0.1:19113:9110"]
    volumes: ["key-3:/keys", "data-3:/data"]

  # Replaces another replica. See README.md, "Replace a replica".
  replica-4:
    <<: *replica
    profiles: ["replacement"]
    command: ["node", "--genesis", "/keys/genesis.json", "--epoch", "/keys/next.json", "--key", "/keys/replica-4.key", "--data", "/data"]
    ports: ["127.0.0.1:18084:8080", "127.0.0.1:19114:9110"]
    volumes: ["key-4:/keys", "data-4:/data"]

  client:
    image: hotstuff-laboratory
    init: true
    build:
      context: ..
      dockerfile: docker/Dockerfile
      args:
        LABORATORY: "true"
        SELF_CONTAINED: "false"
    profiles: ["load"]
    depends_on: ["replica-0", "replica-1", "replica-2", "replica-3"]
    healthcheck:
      disable: true
    command: ["bench", "--genesis", "/keys/genesis.json", "--client-key", "/keys/client.key", "--grant", "/keys/client.grant",
      "--outstanding", "200", "--duration", "20s"]
    volumes: ["access:/keys:ro"]

  prometheus:
    image: prom/prometheus:v3.16.0
    profiles: ["monitoring"]
    # The user that owns the token file.
    user: "1654"
    command: ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/tmp/prometheus"]
    volumes: ["./prometheus:/etc/prometheus:ro", "access:/keys:ro"]
    ports: ["127.0.0.1:9090:9090"]

  grafana:
    image: grafana/grafana:13.3.1
    profiles: ["monitoring"]
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
    volumes: ["./grafana/provisioning:/etc/grafana/provisioning:ro", "./grafana/dashboards:/var/lib/grafana/dashboards:ro"]
    ports: ["127.0.0.1:3000:3000"]

volumes:
  # The genesis file, the authority's key, a client's key and grant, the shared secrets, all nodes' command tokens, and drafts of epochs.
  keys:
  # One volume per replica, with its private key, its command token, and copies of the genesis file and the shared secrets.
  key-0:
  key-1:
  key-2:
  key-3:
  key-4:
  # Copies of the genesis file, the HTTP token and the client's files, for services that need no replica's key. Prometheus and the client
  # keep running during "down -v", and a volume in use is not removed. If they mounted "keys", the keys would survive the data.
  access:
  # The secret that the seeds need to join the management cluster, and their command token.
  members:
  # One volume per replica. Keep it: it records what the replica has signed.
  data-0:
  data-1:
  data-2:
  data-3:
  data-4:

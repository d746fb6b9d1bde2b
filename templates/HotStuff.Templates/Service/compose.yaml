# Four replicas on one machine, with their web APIs on the ports 5000 to 5003: docker compose up --build
# "docker compose down -v" removes keys and data. In production each replica has a machine of its own, and only its own key.

x-image: &image
  build:
    context: .
    additional_contexts:
      packages: ${HOTSTUFF_PACKAGES:-../packages}

x-replica: &replica
  <<: *image
  restart: unless-stopped
  depends_on:
    keys:
      condition: service_completed_successfully
  environment:
    HOTSTUFF__GENESIS_FILE: /keys/genesis.json
    HOTSTUFF__DATA_DIRECTORY: /data
    HOTSTUFF__CONSENSUS__BIND_HOST: 0.0.0.0
    HOTSTUFF__GATEWAY__HOST: 0.0.0.0

services:
  # Generates the keys once, and exits.
  keys:
    <<: *image
    entrypoint: ["/bin/sh", "-c"]
    command: ["test -f /keys/genesis.json || hotstuff keygen --replicas 4 --out /keys --hosts replica-0,replica-1,replica-2,replica-3"]
    volumes: ["keys:/keys"]
  replica-0:
    <<: *replica
    command: ["--HotStuff:KeyFile=/keys/replica-0.key"]
    ports: ["127.0.0.1:5000:5000"]
    volumes: ["keys:/keys", "data-0:/data"]
  replica-1:
    <<: *replica
    command: ["--HotStuff:KeyFile=/keys/replica-1.key"]
    ports: ["127.0.0.1:5001:5000"]
    volumes: ["keys:/keys", "data-1:/data"]
  replica-2:
    <<: *replica
    command: ["--HotStuff:KeyFile=/keys/replica-2.key"]
    ports: ["127.0.0.1:5002:5000"]
    volumes: ["keys:/keys", "data-2:/data"]
  replica-3:
    <<: *replica
    command: ["--HotStuff:KeyFile=/keys/replica-3.key"]
    ports: ["127.0.0.1:5003:5000"]
    volumes: ["keys:/keys", "data-3:/data"]

volumes:
  keys:
  data-0:
  data-1:
  data-2:
  data-3:

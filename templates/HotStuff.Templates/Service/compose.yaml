# The owners alpha, beta, delta and gamma on one machine, with their web APIs on the ports 5100 to 5103: docker compose up --build
# Metrics are on 5080 to 5083, and operator commands on 5110 to 5113. Replicas have no restart policy, so that a killed one stays down.
# "docker compose down -v" removes keys and data. In production each replica has a machine of its own.

x-build: &build
  context: .
  # Uses the runtime of the base image, which saves minutes of precompilation.
  args:
    SELF_CONTAINED: "false"
  additional_contexts:
    packages: ${HOTSTUFF_PACKAGES:-../packages}

x-replica: &replica
  build: *build
  init: true
  # The web server waits up to 30 s for open requests, and only then does the replica stop.
  stop_grace_period: 60s
  # Restarts the program, except after a wrong setting (2) or "hotstuff kill" (137), which a restart policy would undo.
  entrypoint:
    - /bin/sh
    - -c
    - |
      trap 'kill $$!; wait $$!; exit $$?' TERM INT
      while :; do
        /app/Auctions & wait $$!
        code=$$?
        case $$code in 2 | 137) exit $$code ;; esac
        sleep 2
      done
  depends_on:
    keys:
      condition: service_completed_successfully
  environment:
    HOTSTUFF__GENESIS_FILE: /keys/genesis.json
    HOTSTUFF__KEY_FILE: /keys/replica.key
    HOTSTUFF__DATA_DIRECTORY: /data
    HOTSTUFF__CONSENSUS__BIND_HOST: 0.0.0.0
    HOTSTUFF__GATEWAY__HOST: 0.0.0.0
    HOTSTUFF__HTTP__TOKEN_FILE: /keys/http.token
    HOTSTUFF__COMMANDS__HOST: 0.0.0.0
    HOTSTUFF__COMMANDS__TOKEN_FILE: /keys/commands.token
    HotStuffClient__ClientKeyFile: /keys/client.key
    HotStuffClient__GrantFile: /keys/client.grant
    HotStuffClient__ApiTokenFile: /keys/api.token
    # Used once the program has private values. They must be outside the data directory.
    HotStuffPrivateValues__Directory: /private

services:
  # Founds the chain once, with each owner's keys in its own volume, and exits.
  keys:
    build:
      <<: *build
      target: tool
    working_dir: /
    entrypoint: ["/bin/sh", "-ec"]
    command:
      - |
        owner() { test -f key-$$1/member.key || hotstuff member create $$2 --host replica-$$1 --authority --out key-$$1; }
        # Replicas are numbered in the alphabetical order of their owners.
        owner 0 alpha; owner 1 beta; owner 2 delta; owner 3 gamma
        test -f keys/genesis.json ||
          hotstuff member assemble key-?/*.member.json --chain local --program /app/Auctions --out keys/genesis.json
        secret() { test -s $$1 || (umask 077 && head -c 24 /dev/urandom | base64 > $$1); }
        secret keys/http.token
        mkdir -p keys/tokens
        for i in 0 1 2 3; do
          if ! test -f key-$$i/replica.key; then
            hotstuff member check keys/genesis.json --key key-$$i/member.key
            rm -f key-$$i/client.key
            hotstuff grant $$(hotstuff client-key key-$$i/client.key | sed -n 's/^public key: //p') --authority key-$$i/authority.key \
              --name service --rights read,write --until 2999-12-31 --dir keys --out key-$$i/client.grant
            mv key-$$i/replica-$$i.key key-$$i/replica.key
          fi
          cp -p keys/genesis.json keys/http.token key-$$i
          secret keys/tokens/replica-$$i.token
          cp -p keys/tokens/replica-$$i.token key-$$i/commands.token
        done
        chown -R app:app key-?
    volumes: ["keys:/keys", "key-0:/key-0", "key-1:/key-1", "key-2:/key-2", "key-3:/key-3"]
  # Operator commands for replica 0, or with --replica N or --leader for another: docker compose run --rm pbm inspect tables
  pbm:
    build:
      <<: *build
      target: tool
    profiles: [tools]
    working_dir: /keys
    volumes: ["keys:/keys:ro"]
    entrypoint: ["hotstuff", "pbm"]
  replica-0:
    <<: *replica
    ports: ["127.0.0.1:5100:5000", "127.0.0.1:5080:8080", "127.0.0.1:5110:9110"]
    volumes: ["key-0:/keys", "data-0:/data", "private-0:/private"]
  replica-1:
    <<: *replica
    ports: ["127.0.0.1:5101:5000", "127.0.0.1:5081:8080", "127.0.0.1:5111:9110"]
    volumes: ["key-1:/keys", "data-1:/data", "private-1:/private"]
  replica-2:
    <<: *replica
    ports: ["127.0.0.1:5102:5000", "127.0.0.1:5082:8080", "127.0.0.1:5112:9110"]
    volumes: ["key-2:/keys", "data-2:/data", "private-2:/private"]
  replica-3:
    <<: *replica
    ports: ["127.0.0.1:5103:5000", "127.0.0.1:5083:8080", "127.0.0.1:5113:9110"]
    volumes: ["key-3:/keys", "data-3:/data", "private-3:/private"]

volumes:
  keys:
  key-0:
  key-1:
  key-2:
  key-3:
  data-0:
  data-1:
  data-2:
  data-3:
  private-0:
  private-1:
  private-2:
  private-3:

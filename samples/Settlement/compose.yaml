# Four companies found a chain and run the ledger. Each creates its keys in its own volume, and they share only member files.
#   docker compose up -d --build
#   docker compose exec alpha cat production/alpha/node/api.token     (for alpha's API at http://127.0.0.1:5001)
#   docker compose down -v
name: settlement

x-company: &company
  image: settlement
  pull_policy: never
  init: true
  stop_grace_period: 60s

services:
  alpha:
    <<: *company
    build:
      context: ../..
      dockerfile: samples/Settlement/Dockerfile
    command: ["alpha"]
    ports: ["127.0.0.1:5001:5000"]
    volumes: ["alpha:/private", "public:/public"]
  beta:
    <<: *company
    depends_on: ["alpha"]
    command: ["beta"]
    ports: ["127.0.0.1:5002:5000"]
    volumes: ["beta:/private", "public:/public"]
  delta:
    <<: *company
    depends_on: ["alpha"]
    command: ["delta"]
    ports: ["127.0.0.1:5003:5000"]
    volumes: ["delta:/private", "public:/public"]
  gamma:
    <<: *company
    depends_on: ["alpha"]
    command: ["gamma"]
    ports: ["127.0.0.1:5004:5000"]
    volumes: ["gamma:/private", "public:/public"]

volumes:
  public:
  # A company's keys, settings and data.
  alpha:
  beta:
  delta:
  gamma:

# Three servers on one machine, for tests. Build the image first: docker build -t pando:0.7.0 .
#   docker compose up --detach
#   docker compose exec pando-1 pando bootstrap    # only once, on new volumes
#   docker compose exec pando-1 pando status
# Then put the line PANDO_CLUSTER_ID=ID, with the id that these commands print, into a file .env beside this one.
# The ports are published only on loopback, because anyone who can reach them can read and write everything.
x-server: &server
  image: ${PANDO_IMAGE:-pando:0.7.0}
  # Docker ignores the exit status. After 65, 70 or 78 a restart does not help: stop the service (docs/operations.md).
  restart: unless-stopped
  user: "65532:65532"
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  stop_grace_period: 30s
  healthcheck:
    test: [CMD, pando, health]
    interval: 5s
    timeout: 5s
    start_period: 30s

x-environment: &environment
  PANDO_ADMIN_IDENTITY: world:anyone
  PANDO_DATA_DIR: /var/lib/pando/data
  PANDO_LISTEN_CLIENT: 0.0.0.0:7400
  PANDO_LISTEN_PEER: 0.0.0.0:7401
  PANDO_LISTEN_HTTP: 0.0.0.0:7402
  # With an id, a server on an empty volume follows no other ensemble.
  PANDO_CLUSTER_ID: ${PANDO_CLUSTER_ID:-unknown}
  PANDO_INITIAL_CLUSTER: 1=pando-1:7401,2=pando-2:7401,3=pando-3:7401

services:
  pando-1:
    <<: *server
    hostname: pando-1
    environment: {<<: *environment, PANDO_ID: 1}
    ports: ["127.0.0.1:7400:7400", "127.0.0.1:7402:7402", "127.0.0.1:7403:7403"]
    volumes: ["data-1:/var/lib/pando"]
  pando-2:
    <<: *server
    hostname: pando-2
    environment: {<<: *environment, PANDO_ID: 2}
    ports: ["127.0.0.1:7410:7400", "127.0.0.1:7412:7402", "127.0.0.1:7413:7403"]
    volumes: ["data-2:/var/lib/pando"]
  pando-3:
    <<: *server
    hostname: pando-3
    environment: {<<: *environment, PANDO_ID: 3}
    ports: ["127.0.0.1:7420:7400", "127.0.0.1:7422:7402", "127.0.0.1:7423:7403"]
    volumes: ["data-3:/var/lib/pando"]
  # Saves a backup as soon as the ensemble serves, and then one a day (docs/backups.md).
  backup:
    <<: *server
    entrypoint: [pando, backup, --every=24h, --keep-daily=7, --to=/var/lib/pando/backups]
    environment: {PANDO_ENDPOINTS: "pando-1:7400,pando-2:7400,pando-3:7400"}
    volumes: ["backups:/var/lib/pando"]

volumes:
  backups:
  data-1:
  data-2:
  data-3:

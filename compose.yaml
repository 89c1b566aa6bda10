# `docker compose up` builds Pando, and runs three servers with a console at http://127.0.0.1:7409/.
# This is for a first try. Anyone who reaches the ports can change everything, so they are published only on loopback.
#   docker compose exec pando-1 pando status
#   docker compose down --volumes
name: pando-quick-start

x-image: &image
  image: localhost/pando:quick-start
  pull_policy: never

x-members: &members
  PANDO_ADMIN_IDENTITY: world:anyone
  PANDO_INITIAL_CLUSTER: 1=pando-1:7401,2=pando-2:7401,3=pando-3:7401

services:
  pando-1:
    <<: *image
    # The other services use the image that this one builds. Optimizing it would compile the server twice more.
    build: {context: ., args: {OPTIMIZE: "no"}}
    environment: {<<: *members, PANDO_ID: 1}
    ports: ["127.0.0.1:7400:7400", "127.0.0.1:7403:7403"]
    volumes: ["data-1:/var/lib/pando"]
  pando-2:
    <<: *image
    depends_on: [pando-1]
    environment: {<<: *members, PANDO_ID: 2}
    ports: ["127.0.0.1:7410:7400", "127.0.0.1:7413:7403"]
    volumes: ["data-2:/var/lib/pando"]
  pando-3:
    <<: *image
    depends_on: [pando-1]
    environment: {<<: *members, PANDO_ID: 3}
    ports: ["127.0.0.1:7420:7400", "127.0.0.1:7423:7403"]
    volumes: ["data-3:/var/lib/pando"]
  # The servers wait for this command on new volumes. Later, it changes nothing.
  bootstrap:
    <<: *image
    depends_on: [pando-1]
    entrypoint: [sh, -c]
    command:
      - until pando bootstrap $$(find /var/lib/pando/data/admin.auth -printf --auth-file=%p 2>/dev/null); do sleep 1; done
    environment: {PANDO_ENDPOINTS: "pando-1:7400"}
    volumes: ["data-1:/var/lib/pando:ro"]
  console:
    <<: *image
    depends_on: [pando-1]
    command: [pando, console, "--listen=0.0.0.0:7409"]
    environment: {PANDO_ENDPOINTS: "pando-1:7400,pando-2:7400,pando-3:7400"}
    ports: ["127.0.0.1:7409:7409"]

volumes:
  data-1:
  data-2:
  data-3:

#!/bin/bash
# Runs the server that setup.sh has prepared.
set -euo pipefail
scripts=$(dirname "$(realpath "$0")")
# shellcheck source=deploy/image/bitnami/variables.sh
source "$scripts/variables.sh"
# shellcheck source=deploy/image/zookeeper-client.sh
source "$scripts/../zookeeper-client.sh"

restrict_first_nodes() {
  local path
  open_session "$1" && authenticate "${users[0]}" "${passwords[0]}" || return
  for path in / /zookeeper /zookeeper/quota; do restrict_to_users "$path" "${users[@]}" || return; done
  end_session
}

# Bitnami's image restricts the initial nodes of a new ensemble to the configured users, which keeps all other clients
# from creating nodes. This function does the same as soon as the ensemble serves. If that fails, it stops the server.
# The server's process id is $$, because this script ends with an exec.
set_initial_acl() {
  local address
  address=$(plain_address "$zoo_cfg")
  until restrict_first_nodes "$address"; do
    kill -0 $$ 2>/dev/null || return 0
    if ((error != connection_loss)); then
      # The message comes first, because the container ends with the server.
      trap 'kill $$' EXIT
      fail "stopping the server: ZOO_ENABLE_AUTH is on, but the first user of ZOO_SERVER_USERS cannot set the ACL of /: $(error_name)"
    fi
    sleep 0.2
  done
  rm "$acl_marker"
}

if ((EUID == 0)); then drop_root "$data_dir" "$ZOO_DATA_LOG_DIR" "$jaas_file" -- "$0" "$@"; fi
case ${ZOO_LOG_LEVEL^^} in
  ALL | TRACE | DEBUG) export PANDO_LOG_LEVEL=${PANDO_LOG_LEVEL:-debug} ;;
  WARN) export PANDO_LOG_LEVEL=${PANDO_LOG_LEVEL:-warning} ;;
  ERROR | FATAL | OFF) export PANDO_LOG_LEVEL=${PANDO_LOG_LEVEL:-error} ;;
esac
if [[ -e $acl_marker && ${#users[@]} != 0 ]] && is_yes "$ZOO_ENABLE_AUTH"; then set_initial_acl & fi
exec "$scripts/../zkServer.sh" start-foreground "$@"

# shellcheck shell=bash disable=SC2016
# Does the kubelet's work for tests/pods.sh, in the current directory. A container is named POD.NAME, and is never restarted.

runtime=$(realpath "$(dirname "${BASH_SOURCE[0]}")/container.sh")
declare -A addresses=() jobs_of=()

start_kubelet() {
  mkdir objects pods claims networks images root
  ip link set lo up
  ip link add pods type bridge
  ip address add 192.0.2.1/24 dev pods
  ip link set pods up
  echo '127.0.0.1 localhost' > hosts
  mount --bind hosts /etc/hosts
}

# add_image NAME FOLDER: the folder becomes /app.
add_image() { ln -s "$2" "images/$1"; }

# field POD [OPTION...] FILTER
field() { jq -r "${@:2}" "pods/$1/spec"; }

# apply FOLDER: as kubectl apply -k. Running pods get the new Secrets.
apply() {
  local object name pod
  kubectl kustomize "$1" | yq -r '"\(.kind).\(.metadata.name) \(tojson)"' > applied
  while read -r name object; do
    echo "$object" > "objects/$name"
    [[ $name != Service.* ]] || connect "${name#*.}"
  done < applied
  for pod in pods/*; do [ ! -d "$pod" ] || project_secrets "${pod#*/}"; done
}

# Gives a pod a network namespace, an address and a host name.
connect() {
  [ -z "${addresses[$1]:-}" ] || return 0
  addresses[$1]=192.0.2.$((${#addresses[@]} + 2))
  touch "networks/$1"
  unshare --net="networks/$1" ip link set lo up
  ip link add name "$1" up master pods type veth peer name eth0 netns "$PWD/networks/$1"
  nsenter --net="networks/$1" sh -c "ip address add ${addresses[$1]}/24 dev eth0 && ip link set eth0 up"
  echo "${addresses[$1]} $1" >> hosts
}

# Each file is a link to ..data/FILE, and ..data is a link to the current version, which is replaced atomically.
project_secrets() {
  local name source folder version file content
  while read -r name source; do
    folder=pods/$1/volumes/$name
    install -d -m 3777 -g "$(field "$1" .securityContext.fsGroup)" "$folder"
    version=$(mktemp -d "$folder/..XXXXXX")
    jq -r --argjson source "$source" '.data as $data | ($source.items // [$data | keys[] | {key: ., path: .}])[]
      | "\(.path) \($data[.key] | split("\n") | add)"' "objects/Secret.$(jq -r .secretName <<< "$source")" |
      while read -r file content; do base64 -d <<< "$content" > "$version/$file"; done
    chmod "$(printf %o "$(jq '.defaultMode // 420' <<< "$source")")" "$version"/*
    chmod 755 "$version"
    ln -s "${version##*/}" "$folder/..data_tmp"
    mv -T "$folder/..data_tmp" "$folder/..data"
    for file in "$version"/*; do [ -L "$folder/${file##*/}" ] || ln -s "..data/${file##*/}" "$folder"; done
    find "$folder" -mindepth 1 -maxdepth 1 \( -xtype l -o -type d ! -name "${version##*/}" \) -exec rm -r {} +
  done < <(field "$1" '.volumes[] | select(.secret) | "\(.name) \(.secret)"')
}

# prepare_pod POD OBJECT FILTER: the filter finds the pod's specification in the object.
prepare_pod() {
  local name claim group
  mkdir -p "pods/$1/volumes"
  jq --arg pod "$1" "$3" "objects/$2" > "pods/$1/spec"
  group=$(field "$1" .securityContext.fsGroup)
  connect "$1"
  project_secrets "$1"
  for name in $(field "$1" '.volumes[] | select(.emptyDir).name'); do install -d -m 3777 -g "$group" "pods/$1/volumes/$name"; done
  while read -r name claim; do
    # At every mount, fsGroup opens all of a volume's files to the group.
    mkdir -p "claims/$claim"
    chgrp -R "$group" "claims/$claim"
    chmod -R ug+rwX "claims/$claim"
    find "claims/$claim" -type d -exec chmod g+s {} +
    ln -s "$PWD/claims/$claim" "pods/$1/volumes/$name"
  done < <(field "$1" '.volumes[] | select(.persistentVolumeClaim) | "\(.name) \(.persistentVolumeClaim.claimName)"')
}

# containers POD LIST
containers() { field "$1" --arg pod "$1" --arg list "$2" '.[$list][]? | "\($pod).\(.name)"'; }
process_of() { pgrep -P "${jobs_of[$1]}"; }
has_exited() { ! kill -0 "${jobs_of[$1]}" 2> /dev/null; }

launch() {
  nsenter --net="networks/${1%.*}" unshare --pid --mount --ipc --kill-child "$runtime" "$1" < /dev/null >> "logs/$1" 2>&1 &
  jobs_of[$1]=$!
}

expect_success() {
  eventually has_exited "$1"
  wait "${jobs_of[$1]}" || fail "$1 has exited with $?"
}

# Creates the pod of a StatefulSet, and starts its init container if it has one.
create_pod() {
  local container
  prepare_pod "$1" "StatefulSet.$1" '.spec | .template.spec.volumes +=
    [.volumeClaimTemplates[].metadata | {name, persistentVolumeClaim: {claimName: "\(.name)-\($pod)"}}] | .template.spec'
  for container in $(containers "$1" initContainers); do launch "$container"; done
}

start_containers() {
  local container
  for container in $(containers "$1" initContainers); do expect_success "$container"; done
  for container in $(containers "$1" containers); do launch "$container"; done
}

start_pod() {
  create_pod "$1"
  start_containers "$1"
}

# execute CONTAINER COMMAND...: as kubectl exec -i.
execute() {
  eventually test -e "pods/${1%.*}/$1.mounted"
  nsenter --target "$(process_of "$1")" --net --pid --mount --ipc env -C "$PWD" "$runtime" "$@"
}

# passes POD PROBE: like the kubelet, it calls the pod's address from outside, and does not verify the certificate.
passes() {
  local container url seconds
  for container in "${!jobs_of[@]}"; do
    [[ $container != "$1".* || $container = *.restore ]] || ! has_exited "$container" || fail "$container has exited"
  done
  read -r seconds url < <(field "$1" --arg probe "$2" --arg host "${addresses[$1]}" \
    '.containers[0][$probe] | "\(.timeoutSeconds // 1) \(.httpGet | "\(.scheme)://\($host):\(.port)\(.path)")"')
  curl -fsk -m "$seconds" -o /dev/null "$url"
}

wait_until_started() {
  eventually passes "$1" startupProbe
  eventually passes "$1" livenessProbe
}

wait_until_ready() {
  wait_until_started "$1"
  eventually passes "$1" readinessProbe
}

signal_pod() {
  local container
  for container in $(containers "$1" containers); do kill "-$2" "$(process_of "$container")"; done
}

delete_pod() {
  local container end=$((SECONDS + $(field "$1" .terminationGracePeriodSeconds)))
  signal_pod "$1" TERM
  for container in $(containers "$1" containers); do expect_success "$container"; done
  [ $SECONDS -le $end ] || fail "$1 has exceeded its grace period"
  rm -r "pods/$1"
}

# Runs a CronJob once.
run_job() {
  prepare_pod job "CronJob.$1" .spec.jobTemplate.spec.template.spec
  start_containers job
  expect_success "$(containers job containers)"
  rm -r pods/job
}

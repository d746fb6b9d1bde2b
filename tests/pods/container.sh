#!/usr/bin/env bash
# container.sh POD.NAME [COMMAND...]: becomes a container's first process, or runs a command in it. kubelet.sh provides the namespaces.
# The image imitates docker/Dockerfile, with this machine's /usr and .NET.
set -euo pipefail
container=$1 pod=pods/${1%.*}
shift

fields=$(jq -r --arg name "${container#*.}" '. as $pod | (.containers + .initContainers)[] | select(.name == $name)
  | ($pod.securityContext + .securityContext) as $security | @sh "
    image=\(.image | split(":")[0]) directory=\(.workingDir // "/") user=\($security.runAsUser) group=\($security.fsGroup)
    is_read_only=\($security.readOnlyRootFilesystem)
    limits=(\([(select($security.allowPrivilegeEscalation == false) | "--no-new-privs"),
      (select($security.capabilities.drop == ["ALL"]) | "--bounding-set=-all")]))
    command=(\((.command // ["/app/hotstuff"]) + .args))
    variables=(\([.env[]? | .name + "=" + .value]))
    mounts=(\([.volumeMounts[] | [.name, .mountPath, .subPath // "."] | join(" ")]))"' "$pod/spec")
declare image directory user group is_read_only
declare -a limits command variables mounts
eval "$fields"

# attach SOURCE PATH ro|rw
attach() {
  if [ -d "$1" ]; then mkdir -p "root$2"; else touch "root$2"; fi
  mount --bind -o "$3" "$1" "root$2"
}

if [ $# = 0 ]; then
  mount -t tmpfs -o mode=755 image root
  mkdir root/{dev,etc,proc,path,tmp}
  ln -s usr/{bin,sbin,lib,lib64} root
  ln -s /app/hotstuff root/path
  echo 'app:x:1654:1654::/home/app:/bin/sh' > root/etc/passwd
  install -d -o 1654 -g 1654 root/home/app
  for path in /usr /etc/hosts; do attach $path $path ro; done
  for path in /dev/{null,zero,random,urandom}; do attach "$path" "$path" rw; done
  attach "$(dirname "$(realpath "$(command -v dotnet)")")" /dotnet ro
  attach "images/$image" /app ro
  mount -t proc proc root/proc
  for entry in "${mounts[@]}"; do
    read -r name path subpath <<< "$entry"
    volume=$pod/volumes/$name
    # Two containers may share a subpath, and start together.
    [ -d "$volume/$subpath" ] || mkdir -m "$(stat -Lc %a "$volume")" "$volume/$subpath" 2> /dev/null || [ -d "$volume/$subpath" ]
    attach "$volume/$subpath" "$path" "$([ -L "$volume/..data" ] && echo ro || echo rw)"
  done
  [ "$is_read_only" != true ] || mount -o remount,ro "$PWD/root"
  touch "$pod/$container.mounted"
  set -- "${command[@]}"
fi

exec chroot root setpriv --reuid "$user" --regid "$user" --groups "$group" "${limits[@]}" env -i --default-signal -C "$directory" \
  PATH=/path:/usr/bin HOME=/home/app DOTNET_ROOT=/dotnet DOTNET_RUNNING_IN_CONTAINER=true ASPNETCORE_HTTP_PORTS=8080 "${variables[@]}" "$@"

# shellcheck shell=bash
# A Debian 12 whose process 1 is systemd. Its files are in ./root, and it shares the test's private network, which has only loopback.

download_debian() {
  [ ! -d "$CACHE/bookworm" ] || return 0
  step 'download Debian'
  rm -rf --one-file-system "$CACHE/partial"
  mkdir -p "$CACHE"
  unshare --mount debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,sudo,curl,ca-certificates,libicu72 \
    bookworm "$CACHE/partial" > "$CACHE/log" || fail "debootstrap failed; see $CACHE/log"
  mv "$CACHE/partial" "$CACHE/bookworm"
}

create_machine() {
  cp -a "$CACHE/bookworm" root
  chroot root useradd -m -s /bin/bash user
  chroot root systemctl -q mask apt-daily.timer apt-daily-upgrade.timer console-getty.service
  ln -s /usr/share/dotnet/dotnet root/usr/bin/dotnet
  printf '%s\n' 'user ALL=(ALL) NOPASSWD: ALL' 'Defaults env_keep += "DOTNET_*"' > root/etc/sudoers.d/user
  printf '%s\n' DOTNET_{NOLOGO,CLI_TELEMETRY_OPTOUT,CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE}=true NUGET_CERT_REVOCATION_MODE=offline \
    > root/etc/environment
  printf '%s\n' '127.0.0.1 localhost' '127.0.1.1 alpha.example alpha' '127.0.0.2 beta.example delta.example gamma.example' > root/etc/hosts
  echo alpha > root/etc/hostname
  echo 'nameserver 127.0.0.1' > root/etc/resolv.conf

  # The build's package cache replaces the public source. It may also have stale packages of this project, which the mapping excludes.
  mkdir -p root/home/user/.nuget/NuGet
  cat > root/home/user/.nuget/NuGet/NuGet.Config << 'END'
<configuration>
  <packageSources><add key="restored" value="/restored" /></packageSources>
  <packageSourceMapping>
    <packageSource key="restored"><package pattern="*" /></packageSource>
    <packageSource key="hotstuff"><package pattern="HotStuff.*" /></packageSource>
  </packageSourceMapping>
</configuration>
END
  chroot root chown -R user: /home/user

  # Only the test's processes see these mounts. An empty /run hides the host's own systemd and resolver.
  mount --bind root/etc/hosts /etc/hosts
  mount --bind root/etc/resolv.conf /etc/resolv.conf
  mount -t tmpfs tmpfs /run
  ip link set lo up
}

boot() {
  systemd-nspawn -q -b -D root -M alpha --register=no --keep-unit --link-journal=no --resolv-conf=off --timezone=off --console=read-only \
    --rlimit=RLIMIT_NOFILE="$(ulimit -Hn)" --bind-ro="$(dirname "$(realpath "$(command -v dotnet)")"):/usr/share/dotnet" \
    --bind-ro="${NUGET_PACKAGES:-$HOME/.nuget/packages}:/restored" >> logs/console 2>&1 < /dev/null &
  machine=$!
  eventually has_booted
}

has_booted() {
  ! is_off || fail 'the machine does not boot'
  init=$(pgrep -x -P "$machine" systemd) && as_root systemctl -q is-active multi-user.target 2> /dev/null
}

# On SIGTERM, systemd-nspawn asks systemd for an orderly shutdown.
power_off() {
  is_off || kill "$machine"
  eventually is_off
}

is_off() { ! kill -0 "${machine:-}" 2> /dev/null; }
as_root() { timeout --foreground 900 nsenter -a -t "${init:-}" env -i PATH=/usr/sbin:/usr/bin "$@" < /dev/null; }
as_user() { as_root su - user -c "$1"; }

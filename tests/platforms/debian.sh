# shellcheck shell=bash
# Unpacks Debian packages of any release and architecture, without touching the system's packages or package lists.

# Prints the source from which this machine gets its own release.
debian_mirror() {
  local release
  release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
  apt-get indextargets --no-release-info "Release: $release" 'Component: main' | sed -n 's/^Repo-URI: //p' | grep -m 1 debian ||
    fail "apt has no Debian source for '$release'"
}

# unpack_debian FOLDER RELEASE ARCHITECTURE PACKAGE...
unpack_debian() {
  local folder=$1 release=$2 architecture=$3 state=$CACHE/apt/$2-$3 mirror package
  mirror=$(debian_mirror)
  rm -rf "$state/downloads"
  mkdir -p "$folder" "$state/lists/partial" "$state/downloads"
  echo "deb [target=Packages signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $release main" > "$state/sources.list"
  cat > "$state/apt.conf" << END
#clear APT::Update;
#clear APT::Architectures;
APT::Architecture "$architecture";
APT::Architectures "$architecture";
Dir::Cache "$state";
Dir::Etc::SourceList "$state/sources.list";
Dir::Etc::SourceParts "/dev/null";
Dir::State::Lists "$state/lists";
Dir::State::Status "/dev/null";
END
  apt-get -qq -c "$state/apt.conf" update
  env -C "$state/downloads" apt-get -qq -c "$state/apt.conf" download "${@:4}"
  for package in "$state"/downloads/*.deb; do dpkg -x "$package" "$folder"; done
  rm -r "$state/downloads"
}

# shellcheck shell=bash
# Each platform has a folder in the cache with its .NET runtime, its emulator, and a script `run` that starts an app host on both.

set_up() {
  local platform=$1 home=$CACHE/$1 runtime recipe
  runtime=$(dotnet --list-runtimes | awk '/^Microsoft.NETCore.App 11\./ { version = $2 } END { print version }')
  recipe="$runtime $home $(cat tests/platforms/{emulators.sh,musl-shim.c,launcher/*.cs*} | cksum)"
  [ "$(cat "$home/ready" 2> /dev/null)" != "$recipe" ] || return 0

  step "set up $platform"
  rm -rf "$home"
  mkdir -p "$home"
  cp tests/platforms/launcher/*.cs* "$home"
  quietly dotnet build "$home" -t:Build,InstallRuntime -r "$platform" -p:RuntimeVersion="$runtime" -o "$home/hook"
  case $platform in
    win-x64) set_up_wine "$home" ;;
    linux-arm64) set_up_qemu "$home" ;;
    linux-musl-x64) set_up_musl "$home" ;;
  esac
  echo "$recipe" > "$home/ready"
}

set_up_wine() {
  local home=$1 libraries=$1/root/usr/lib/x86_64-linux-gnu program
  # Under Debian 12's Wine 8, .NET crashes when it suspends threads. Debian 13's Wine 10 needs the C library of its own release.
  unpack_debian "$home/root" trixie amd64 wine64 libwine libz-mingw-w64 libc6 libunwind8
  unpack_debian "$home/root" bookworm amd64 patchelf
  for program in "$home"/root/usr/lib/wine/{wine64,wineserver64}; do
    "$home/root/usr/bin/patchelf" --set-interpreter "$libraries/ld-linux-x86-64.so.2" --force-rpath --set-rpath "$libraries" "$program"
  done
  ln -sf wineserver64 "$home/root/usr/lib/wine/wineserver"
  # Outside /usr, the server looks for its code pages in share/wine/wine.
  ln -s . "$home/root/usr/share/wine/wine"
  # Wine loads a library from its own folder only if the library has this mark.
  cp "$home/root/usr/x86_64-w64-mingw32/lib/zlib1.dll" "$libraries/wine/x86_64-windows"
  printf 'Wine builtin DLL\0' | dd of="$libraries/wine/x86_64-windows/zlib1.dll" bs=1 seek=64 conv=notrunc status=none
  write_script "$home/run" << 'END'
export WINEPREFIX=$here/wine WINEDEBUG=${WINEDEBUG:--all} WINEDLLOVERRIDES="winedbg.exe=;winemenubuilder.exe=;${WINEDLLOVERRIDES:-}"
export LC_ALL=C.UTF-8 DOTNET_ROOT_X64=Z:$here/dotnet DOTNET_EnableWriteXorExecute=0 DOTNET_EnableDiagnostics=0
# Wine can lose the socket operations of a thread that exits.
export DOTNET_ThreadPool_ThreadsToKeepAlive=-1
exec "$here/root/usr/lib/wine/wine64" "$@"
END
  # Without these overrides, Wine offers to download Mono and Gecko.
  WINEDLLOVERRIDES='mscoree=;mshtml=' "$home/run" wineboot --init
}

set_up_qemu() {
  local home=$1
  # Debian 13's QEMU is linked statically, so it also runs on Debian 12.
  unpack_debian "$home/qemu" trixie amd64 qemu-user
  mv "$home/qemu/usr/bin/qemu-aarch64" "$home"
  rm -r "$home/qemu"
  unpack_debian "$home/root" bookworm arm64 libc6 libgcc-s1 libstdc++6 libssl3
  # Recompiling hot methods costs more under emulation than it saves, so calls are not counted.
  write_script "$home/run" << 'END'
export DOTNET_ROOT_ARM64=$here/dotnet DOTNET_STARTUP_HOOKS=$here/hook/Launcher.dll
export DOTNET_EnableWriteXorExecute=0 DOTNET_EnableDiagnostics=0 DOTNET_TieredPGO=0 DOTNET_TC_CallCountingDelayMs=0xFFFFFF
exec "$here/qemu-aarch64" -cpu neoverse-n1 -L "$here/root" "$@"
END
}

set_up_musl() {
  local home=$1
  unpack_debian "$home/root" trixie amd64 musl
  unpack_debian "$home/root" bookworm amd64 patchelf libgcc-s1 libstdc++6 libssl3
  mkdir "$home/lib"
  cp -L "$home"/root/usr/lib/x86_64-linux-gnu/{libstdc++.so.6,libssl.so.3,libcrypto.so.3} "$home"/root/lib/*/libgcc_s.so.1 "$home/lib"
  # libstdc++ depends on a library of this name, and so loads the shim.
  gcc -shared -fPIC -nostdlib -fno-builtin -o "$home/lib/ld-linux-x86-64.so.2" tests/platforms/musl-shim.c
  # The app host looks for musl in /lib.
  "$home/root/usr/bin/patchelf" --set-interpreter "$home/root/usr/lib/x86_64-linux-musl/libc.so" "$home/apphost"
  # OpenSSL does not depend on the shim, so it finds the shim's functions only if the program itself does.
  "$home/root/usr/bin/patchelf" --add-needed ld-linux-x86-64.so.2 "$home/apphost"
  write_script "$home/run" << 'END'
DOTNET_ROOT_X64=$here/dotnet LD_LIBRARY_PATH=$here/lib exec "$@"
END
}

# write_script FILE: the commands come from standard input, and have the file's folder in $here.
write_script() {
  printf '#!/usr/bin/env bash\nhere=%q\n%s\n' "${1%/*}" "$(cat)" > "$1"
  chmod +x "$1"
}

# add_launcher PLATFORM PROGRAM: for PROGRAM.dll, writes the app host PROGRAM.exe, and the script PROGRAM that runs it in the emulator.
add_launcher() {
  quietly dotnet msbuild "$CACHE/$1" -t:AddAppHost -p:Program="$2"
  printf 'exec %q %q "$@"\n' "$CACHE/$1/run" "$2.exe" | write_script "$2"
}

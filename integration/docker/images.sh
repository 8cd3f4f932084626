# shellcheck shell=bash disable=SC2154 # the script test has the variables
# Stand-ins for the images that the commands name. They are made from the files of this machine, so nothing is pulled.

# add_programs DIR PROGRAM... copies BusyBox, and some programs with their libraries.
add_programs() {
  local dir=$1 name
  mkdir -p "$dir/bin" "$dir/tmp"
  chmod 1777 "$dir/tmp"
  cp "$built/debian/bin/busybox" "$dir/bin"
  for name in $("$dir/bin/busybox" --list); do [ -e "$dir/bin/$name" ] || ln -s busybox "$dir/bin/$name"; done
  for name in "${@:2}"; do
    cp --remove-destination "$(command -v "$name")" "$dir/bin"
    ldd "$dir/bin/$name" | grep -o '/[^ ]*' | xargs cp --parents --dereference --target-directory "$dir"
  done
}

# import_image NAME DIR INSTRUCTION...
import_image() {
  local changes=("${@:3}")
  tar -C "$2" -c . | docker import --change 'ENV PATH=/usr/local/go/bin:/bin' "${changes[@]/#/--change=}" - "$1" >/dev/null
}

kcat_image() { sed -n 's/^ *image: //p' "$root/docker-compose.yml"; }

import_kcat() {
  add_programs "$work/kcat" kcat
  import_image "$(kcat_image)" "$work/kcat"
}

# prepare_golang fills the caches of the stand-in, because a container reaches no module proxy. It is the only part that needs a network.
prepare_golang() (
  cd "$root" || exit
  go mod download
  proxy=file://$(go env GOMODCACHE)/cache/download
  export GOPROXY=$proxy GOMODCACHE=$built/go/mod GOCACHE=$built/go/build GOFLAGS='-trimpath -modcacherw -buildvcs=false' CGO_ENABLED=0
  go mod download
  go build -o /dev/null ./cmd/fencepost
)

import_golang() {
  local dir=$work/golang
  add_programs "$dir" bash
  mkdir -p "$dir/usr/local"
  cp -R --dereference "$(go env GOROOT)" "$dir/usr/local/go"
  cp -R "$built/go" "$dir"
  cp --parents /etc/ssl/certs/ca-certificates.crt "$dir"
  import_image "$(awk '$1 == "FROM" { print $2; exit }' "$root/Dockerfile")" "$dir" 'ENV GOMODCACHE=/go/mod GOCACHE=/go/build GOPROXY=off'
  rm -rf "$dir"
}

# import_billing [BUG] makes the reader's service, which has transactions.
import_billing() {
  mkdir -p "$work/billing"
  cp "$work/bin/service" "$work/billing"
  import_image billing "$work/billing" "ENTRYPOINT [\"/service\", \"txn\", \"/\", \"${1:-}\"]"
}

# shellcheck shell=bash disable=SC2034
# Sourced by the scripts of this directory and of ../released, which are in their directory by then.
source ../../examples/billing/sweeps.sh

here=$PWD
cache=$(cd ../../.cache && pwd)
built=$cache/${here##*/}
orders=(--input "orders=$here/../../examples/billing/orders.jsonl")
lines=(--input "lines=$here/streams/lines.txt" --last counts)
lost='order("lost")' twice='order("duplicated")'
by_both_instances='order("duplicated"; .mistake == "repeats-work") and
  cell(".*/pause/.*"; .breaks and any(.events[]?; .instance == 2 and .kind == "fetched"))'

python=$cache/python/bin/python
java=(java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC '-Djava.io.tmpdir={dir}')
word_count=("${java[@]}" -cp "$cache/clients/java/jars/*:$built/streams" WordCount)
listener=("${java[@]}" -cp "$built/spring/jars/*:$built/spring/classes" billing.Listener)

build_streams() { javac -cp "$cache/clients/java/jars/*" -d "$built/streams" "$here"/streams/*.java; }

# install_jars DIR [VERSION] installs the libraries of the Maven project in DIR. A VERSION sets its property tested.version, and gets its own directory.
install_jars() {
  local project=$here/$1 dir=$built/$1${2:+-$2}
  ! cmp -s "$project/pom.xml" "$dir/stamp" || return 0
  rm -rf "$dir"
  mvn -q -B -Dmaven.repo.local="$cache/examples/m2" -f "$project" ${2:+"-Dtested.version=$2"} dependency:copy-dependencies -DoutputDirectory="$dir/jars"
  cp "$project/pom.xml" "$dir/stamp"
}

# build_spring [DIR] installs the libraries of the Maven project in DIR, spring by default, and compiles it.
# shellcheck disable=SC2120
build_spring() {
  local project=$here/${1:-spring} dir=$built/${1:-spring}
  install_jars "${1:-spring}"
  javac -proc:none -cp "$dir/jars/*" -d "$dir/classes" "$project"/src/main/java/*/*.java
}

install_express() {
  local dir=$built/express
  ! cmp -s "$here/express/package-lock.json" "$dir/stamp" || return 0
  rm -rf "$dir"
  mkdir -p "$dir"
  cp "$here"/express/{package.json,package-lock.json,.npmrc} "$dir"
  (cd "$dir" && npm ci --no-audit --no-fund --ignore-scripts --loglevel=error)
  cp "$here/express/package-lock.json" "$dir/stamp"
}

fail() { printf 'FAILED: %s\n' "$1" >&2 && exit 1; }

# sweep_reaches CELLS ARG... is sweep_passes, and wants these cells to be reached. A sweep also passes if its second instance cannot start.
sweep_reaches() {
  local cell condition=true
  for cell in $1; do condition+=" and reached(\"$cell/first.*\")"; done
  sweep_passes_with "$condition" "${@:2}"
}

# run_parts PARTS [NAME...] builds fencepost, and calls the functions with these names, or all parts.
run_parts() {
  local all=$1 name
  shift
  # shellcheck disable=SC2086 # one word for each part
  [ $# -gt 0 ] || set -- $all
  for name in "$@"; do
    [[ " $all " = *" $name "* ]] || { echo "usage: integration/${here##*/}/${0##*/} [${all// /|} ...]" >&2 && exit 2; }
  done
  go build -o "$built/bin/fencepost" ../../cmd/fencepost
  PATH=$built/bin:$PATH
  for name in "$@"; do "$name"; done
}

# shellcheck shell=bash disable=SC2154 # the script test has the variables
# Sourced by the script test. For each server there are two functions:
#
#   start_NAME   starts it in the current directory, and stores data that a recipe must leave alone
#   dump_NAME    prints the names of all databases, and that data

# moved maps the usual port of a server, which the page has, to the port of the server that runs here.
declare -A moved=()

# move USUAL chooses a free port of loopback in place of a usual one. It is below those of connections, which could take it during a slow start.
move() {
  until moved[$1]=$((11000 + RANDOM % 4000)) && "$python" -c "import socket; socket.create_server(('127.0.0.1', ${moved[$1]}))" 2>/dev/null; do :; done
}

# serve COMMAND... starts a server, which runs until stop_server.
serve() {
  "$@" >server.log 2>&1 &
  server=$!
}

stop_server() {
  [ -n "${server:-}" ] || return 0
  kill -KILL "$server" || true
  wait "$server" 2>/dev/null || true
  server=
}

# await COMMAND... waits until a command succeeds.
await() {
  local deadline=$((SECONDS + 300))
  until "$@" >/dev/null 2>&1; do
    if ! kill -0 "$server" || ((SECONDS > deadline)); then fail "the server does not start: $(grep -v "^\sat " server.log | tail)"; fi
    sleep 0.2
  done
}

mysql_root() { "$1" --no-defaults --socket "$PWD/socket" --user root "${@:2}"; }

start_mysql() {
  local options=(--no-defaults --datadir="$PWD/data" --user="$(id -un)" --innodb-flush-log-at-trx-commit=0 --skip-name-resolve)
  move 3306
  mariadb-install-db "${options[@]}" --auth-root-authentication-method=normal --skip-test-db >install.log
  serve mariadbd "${options[@]}" --bind-address=127.0.0.1 --port="${moved[3306]}" --socket="$PWD/socket"
  await mysql_root mysql -e 'select 1'
  block 'MySQL with your own commands' sql | mysql_root mysql
  echo 'create table ledger (entry varchar(32) primary key, order_id varchar(32), cents int);' >schema.sql
  mysql_root mysql -e "create database billing; use billing; source schema.sql; insert into ledger values ('a', 'o-01', 1); create database sweep_mine"
}

dump_mysql() { mysql_root mysql -e 'show databases' && mysql_root mysqldump --skip-comments billing; }

# mongo CODE runs Python with a client, which starts much faster than mongosh.
mongo() { "$python" -c "import pymongo; client = pymongo.MongoClient('127.0.0.1', ${moved[27017]}, directConnection=True)"$'\n'"$1"; }

# A member of a replica set sends its own address to drivers, and a single server does not.
start_mongodb() {
  move 27017
  mkdir "$work/mongodb-data" # outside the project, because it is too large to be copied for each run
  serve mongod --dbpath "$work/mongodb-data" --bind_ip 127.0.0.1 --port "${moved[27017]}" --nounixsocket --replSet tests
  await mongo "client.admin.command('replSetInitiate', {'_id': 'tests', 'members': [{'_id': 0, 'host': '127.0.0.1:${moved[27017]}'}]})"
  await mongo 'assert client.is_primary'
  mongo "for name in 'billing', 'sweep_mine': client[name].ledger.insert_one({'order_id': 'o-01'})"
}

dump_mongodb() { mongo 'print(client.list_database_names(), *client.billing.ledger.find(), *client.sweep_mine.ledger.find())'; }

redis_cli() { redis-cli -p "${moved[6379]}" "$@"; }

start_redis() {
  move 6379
  serve redis-server --bind 127.0.0.1 --port "${moved[6379]}" --save ''
  await redis_cli ping
  redis_cli hset ledger o-01 mine >/dev/null
  redis_cli mset seen:o-02 1 sweep:mine:ledger 1 >/dev/null
}

dump_redis() { redis_cli keys '*' | sort && redis_cli hgetall ledger; }

clickhouse_query() { curl -sS --fail-with-body "http://127.0.0.1:${moved[8123]}" -d "$1"; }

start_clickhouse() {
  move 8123
  move 9000
  sed -e "s/HTTP_PORT/${moved[8123]}/" -e "s/TCP_PORT/${moved[9000]}/" "$here/clickhouse.xml" >config.xml
  serve clickhouse-server --config-file=config.xml
  await clickhouse_query 'select 1'
  echo 'create table ledger (entry String, order_id String, cents Int64) engine = ReplacingMergeTree order by entry' >ledger.sql
  clickhouse_query "$(cat ledger.sql)"
  clickhouse_query "insert into ledger values ('a', 'o-01', 1)"
  clickhouse_query 'create database sweep_mine'
}

dump_clickhouse() { clickhouse_query 'show databases' && clickhouse_query 'show tables' && clickhouse_query 'select * from ledger'; }

opensearch_get() { curl -sS --fail-with-body "http://127.0.0.1:${moved[9200]}/$1" "${@:2}"; }

start_opensearch() {
  local home=$built/opensearch as_user=()
  move 9200
  move 9300
  moved[10000]=10000 # the size of a search, and no port
  cp -r "$home/libexec/opensearch/config" config
  sed -i '/logs/d' config/jvm.options
  if [ "$(id -u)" = 0 ]; then # OpenSearch does not run as root
    chmod o+x "$work"
    chown -R nobody .
    as_user=(setpriv --reuid nobody --regid nogroup --clear-groups)
  fi
  OPENSEARCH_PATH_CONF=$PWD/config OPENSEARCH_JAVA_HOME=$home/lib/jvm OPENSEARCH_JAVA_OPTS='-Xms256m -Xmx512m -XX:TieredStopAtLevel=1' \
    serve "${as_user[@]}" "$home/libexec/opensearch/bin/opensearch" -E discovery.type=single-node -E network.host=127.0.0.1 -E "http.port=${moved[9200]}" \
    -E "transport.port=${moved[9300]}" -E "path.data=$PWD/data" -E "path.logs=$PWD/logs" -E cluster.routing.allocation.disk.threshold_enabled=false
  await opensearch_get 'ledger/_doc/a?refresh' -H 'Content-Type: application/json' -d '{"order_id": "o-01"}'
}

dump_opensearch() { opensearch_get '_cat/indices?h=index,docs.count'; }

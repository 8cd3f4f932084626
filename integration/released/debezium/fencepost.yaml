# An API with an outbox, and Debezium's outbox router in Kafka Connect: fencepost sweep --scenario fencepost.yaml
#
# PostgreSQL needs wal_level=logical. The user shop needs CREATEDB and REPLICATION, and owns the tables of schema.sql.
# CLASSPATH has the jars of pom.xml, and python3 has the libraries of requirements.txt.
sweep:
  requests: orders.http
  template: [worker.properties, outbox.properties]
  process:
    - api=PORT={port:web} python3 api.py
    - connect=java org.apache.kafka.connect.cli.ConnectStandalone {dir}/worker.properties {dir}/outbox.properties
  dependency:
    - DATABASE_URL=postgres://shop:secret@127.0.0.1:5432/shop

seed: 42                         # random by default, and printed
brokers: 3                       # 1 by default
topics:
  - audit:1                      # NAME or NAME:PARTITIONS
  - name: orders
    partitions: 3
    configs: {max.message.bytes: 2000000}
    records: 5                   # more or fewer are an error
faults:
  - disconnect after produce topic=orders attempt=1 times=all
  - delay 200ms before init_producer_id
expect: exactly-once             # or nothing, to never fail
identity: key                    # or value, or header=NAME
unknown-producer: reject         # or accept

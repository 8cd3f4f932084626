kafka-version: "4.4"
partitioner: murmur2
group-config: share.auto.offset.reset=earliest

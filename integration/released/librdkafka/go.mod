module github.com/fencepostmq/fencepost/integration/released/librdkafka

go 1.27.0

require github.com/confluentinc/confluent-kafka-go v1.7.0

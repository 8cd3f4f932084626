// Package suites imports the packages whose tests the script "test" runs, so that go mod tidy keeps their modules.
package suites

import (
	_ "github.com/IBM/sarama"
	_ "github.com/segmentio/kafka-go"
	_ "github.com/segmentio/kafka-go/compress"
	_ "github.com/segmentio/kafka-go/sasl"
	_ "github.com/segmentio/kafka-go/topics"
)

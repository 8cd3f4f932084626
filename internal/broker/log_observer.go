package broker

// A LogObserver learns of records that the broker removes without a request for it.
type LogObserver interface {
	// BeforeCompaction and BeforeTruncation may send requests to the broker.
	BeforeCompaction(topic string)
	BeforeTruncation(topic string)
	// Truncated is called when a log has lost the offsets from end on, before they are used again. It must not call the broker.
	Truncated(topic string, partition int32, end int64)
}

// Observe sets the observer of all logs. It must be called before the first request.
func (b *Broker) Observe(o LogObserver) { b.cleaners.observer = o }

type noObserver struct{}

func (noObserver) BeforeCompaction(string)        {}
func (noObserver) BeforeTruncation(string)        {}
func (noObserver) Truncated(string, int32, int64) {}

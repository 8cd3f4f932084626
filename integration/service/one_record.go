package main

func init() { designs["one-record"] = writeOneRecord }

// writeOneRecord writes one record, and exits with its error. franz-go does not retry if its request for a producer id is cut.
func writeOneRecord() { check(newClient(producerOptions()).ProduceSync(ctx, invoice("o-01")).FirstErr()) }

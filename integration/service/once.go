package main

func init() { designs["once"] = once }

// once writes one record, and exits with its error. franz-go does not retry if its request for a producer id is cut.
func once() { check(newClient(producerOptions()).ProduceSync(ctx, invoice("o-01")).FirstErr()) }

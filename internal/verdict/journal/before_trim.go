package journal

import "context"

// BeforeTrim reads what a later verdict needs from the log. Call it before all records are deleted without a request.
func (j *Journal) BeforeTrim(ctx context.Context) error {
	j.AwaitInFlight(ctx)
	if err := j.beginRead(ctx); err != nil {
		return err
	}
	defer j.endRead()
	j.readFacts(ctx, topicSet{all: true})
	for name := range j.Counts() {
		c, err := j.Contents(ctx, name)
		if err != nil {
			continue // the topic does not exist, or cannot be compared
		}
		j.withLock(func() {
			if t := j.state.topics[name]; t != nil {
				t.trimmed = c
			}
		})
	}
	return ctx.Err()
}

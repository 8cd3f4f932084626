package broker

import (
	"fmt"
	"testing"
	"time"
)

func (c *client) commitWithRetention(version int16, group string, retention time.Duration) {
	req := c.offsetCommitRequest(version, group, "a", 0, 7)
	req.RetentionTimeMillis = retention.Milliseconds()
	want(c.t, "commit", offsetCommitCodes(c.do(req)), []string{"NONE"})
}

func TestOffsetRetention(t *testing.T) {
	b, c, _ := startIn(t, t.TempDir(), Options{})
	b.mustCreateTopic("a", 1, nil)
	for version, offset := range map[int16]int64{2: -1, 3: -1, 4: -1, 5: 7} {
		group := fmt.Sprint("version-", version)
		c.commitWithRetention(version, group, 0)
		b.ExpireOffsets()
		want(t, group, fetchedOffsets(c.do(c.offsetFetchRequest(5, group, "a", 0))), []int64{offset})
	}
	c.commitWithRetention(2, "default", -time.Millisecond)
	b.ExpireOffsets()
	want(t, "the broker's default", fetchedOffsets(c.do(c.offsetFetchRequest(5, "default", "a", 0))), []int64{7})
}

func TestFormat2WithOffsetRetention(t *testing.T) {
	testFormat(t, "../saved/testdata/format2-retention", func(t *testing.T, path string) {
		b, c, stop := startIn(t, path, Options{})
		b.mustCreateTopic("a", 1, nil)
		c.commitWithRetention(2, "g", time.Minute)
		stop()
	}, func(t *testing.T, path string) {
		b, c, _ := startIn(t, path, Options{})
		for _, offset := range []int64{7, -1} {
			b.ExpireOffsets()
			want(t, "offset", fetchedOffsets(c.do(c.offsetFetchRequest(5, "g", "a", 0))), []int64{offset})
			sleep(time.Minute)
		}
	})
}

package broker

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fencepostmq/fencepost/internal/saved"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"
)

const groupLimit = 10_000

// folderWithEmptyGroups returns a folder with the topic t, and with groups that have neither members nor offsets.
func folderWithEmptyGroups(t *testing.T, groups int) string {
	path := t.TempDir()
	b, _, stop := startIn(t, path, Options{})
	b.mustCreateTopic("t", 1, nil)
	for i := range groups {
		g := saved.Group{ID: saved.Text(strconv.Itoa(i)), Type: "classic", ProtocolType: "consumer"}
		b.saver.save(func() saved.Change { return saved.Change{Groups: []saved.Group{g}} })
	}
	stop()
	return path
}

func TestEmptyGroupsInFolder(t *testing.T) {
	t.Run("they make way for a new group", func(t *testing.T) {
		path := folderWithEmptyGroups(t, groupLimit)
		b, c, stop := startIn(t, path, Options{})
		want(t, "codes", offsetCommitCodes(c.do(c.offsetCommitRequest(9, "new", "t", 0, 5))), []string{"NONE"})
		stop()
		want(t, "groups", len(b.groups.List()), 1)
		wantRestored(t, b.Broker, path)
	})
	t.Run("the cleanup is saved", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			path := folderWithEmptyGroups(t, 3)
			b, _, stop := startIn(t, path, Options{})
			want(t, "groups after the start", len(b.groups.List()), 3)
			time.Sleep(11 * time.Minute)
			stop()
			want(t, "groups after the cleanup", len(b.groups.List()), 0)
			wantRestored(t, b.Broker, path)
		})
	})
	t.Run("the entries exceed the limit before their deletions", func(t *testing.T) {
		b, _, _ := startIn(t, folderWithEmptyGroups(t, groupLimit+1), Options{})
		want(t, "groups", len(b.groups.List()), groupLimit+1)
	})
}

func TestGroupLimitIsLogged(t *testing.T) {
	core, logs := observer.New(zapcore.WarnLevel)
	b, c, _ := startIn(t, t.TempDir(), Options{Log: zap.New(core)})
	b.mustCreateTopic("t", 1, nil)
	for i := range groupLimit {
		b.offsetCommit(c.offsetCommitRequest(9, strconv.Itoa(i), "t", 0, 5))
	}
	want(t, "codes", offsetCommitCodes(c.do(c.offsetCommitRequest(9, "new", "t", 0, 5))), []string{"POLICY_VIOLATION"})
	reason := zap.String("reason", "too many groups: the limit is 10000; delete some with fencepost groups delete")
	want(t, "warnings", logs.FilterField(reason).Len(), 1)
}

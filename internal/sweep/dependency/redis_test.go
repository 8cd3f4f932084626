//go:build unix

package dependency

import (
	"fmt"
	"net"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/rediscopy"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/google/go-cmp/cmp"
)

// cli sends lines with redis-cli, and returns the words of its output.
func cli(t *testing.T, url string, lines ...string) string {
	t.Helper()
	url = strings.Replace(url, "//:", "//default:", 1)
	cmd := osexec.CommandContext(t.Context(), servertest.Find(t, "redis-cli", "redis-tools"), "--no-auth-warning", "-u", url)
	cmd.Stdin = strings.NewReader(strings.Join(lines, "\n"))
	out, err := cmd.CombinedOutput()
	check(t, err)
	return strings.Join(strings.Fields(string(out)), " ")
}

func TestRedisCopies(t *testing.T) {
	url := servertest.Redis(t)
	cli(t, url, "SET a 1", "SELECT 2", "SET b 2 EX 1000", "ACL SETUSER app on >other ~* +@all",
		`FUNCTION LOAD "#!lua name=lib\nredis.register_function('one', function() return 1 end)"`)
	for _, login := range []string{url, "redis://app:other@" + strings.Split(url, "@")[1]} {
		server := open(t, "CACHE="+login+"/2", Options{})
		first, second := start(t, server, Run{}), start(t, server, Run{})
		cli(t, first.Vars(1)["CACHE"], `EVAL "redis.call('flushall')" 0`)
		const look = `EVAL "local ttl = redis.call('ttl', 'b'); redis.call('select', 0); return {ttl > 900 and 1 or 0, redis.call('get', 'a')}" 0`
		for at, want := range map[string]string{first.Vars(0)["CACHE"]: "0 1", second.Vars(1)["CACHE"]: "1 1 1", login + "/2": "1 1 1"} {
			if got := cli(t, at, look, "FCALL one 0"); got != want {
				t.Errorf("%s has %q, want %q", at, got, want)
			}
		}
		own := net.JoinHostPort(loopback, first.Vars(0)["CACHE.port"])
		if got := cli(t, "redis://"+own, "GET a"); !strings.Contains(got, "NOAUTH") {
			t.Errorf("without the password: %s", got)
		}
		check(t, first.Close())
		if conn, err := net.Dial("tcp", own); err == nil {
			conn.Close()
			t.Error("the copy outlives its run")
		}
	}
}

func TestRedisWithoutCopy(t *testing.T) {
	url := servertest.Redis(t)
	_, server, _ := strings.Cut(url, "@")
	_, port, _ := strings.Cut(server, ":")
	for given, want := range map[string]string{server: server, strings.Replace(url, port, "{port}", 1): url} {
		p := start(t, open(t, "CACHE="+given, Options{}), Run{Expand: strings.NewReplacer("{port}", port).Replace})
		if p.Server().HasCopies() || p.Vars(0)["CACHE"] != want {
			t.Errorf("%s leads to %s, want the server itself", given, p.Vars(0)["CACHE"])
		}
	}
	wantStop := func(url, why string) {
		t.Helper()
		_, err := Open(t.Context(), Spec{"CACHE", url}, Options{})
		wantErrorWith(t, url, err, why)
		wantErrorWith(t, url, err, "--dependency CACHE_SERVER="+server+" --env 'CACHE=redis")
		if strings.Contains(fmt.Sprint(err), "s3cret") {
			t.Errorf("the error has the password: %v", err)
		}
	}
	wantStop(strings.Replace(url, "redis:", "rediss:", 1), "TLS")
	wantStop("redis://"+server, "cannot log in")
	cli(t, url, fmt.Sprintf(`EVAL "for i = 0, %d do redis.call('set', i, 1) end" 0`, rediscopy.MaxKeys))
	wantStop(url, "more than")
	t.Setenv("PATH", "")
	wantStop(url, "in the PATH")
}

func TestRedisSharesDatabase(t *testing.T) {
	url := servertest.Redis(t)
	first := open(t, "A="+url, Options{})
	for number, want := range map[string]bool{"/0": true, "/1": false} {
		if got := first.SharesDatabase(open(t, "B="+url+number, Options{})); got != want {
			t.Errorf("database %s: got %t", number, got)
		}
	}
}

func TestRedisCopyLeavesNoFile(t *testing.T) {
	url, dir := servertest.Redis(t), t.TempDir()
	t.Setenv("TMPDIR", dir)
	p := start(t, open(t, "CACHE="+url, Options{}), Run{})
	cli(t, p.Vars(1)["CACHE"], "SAVE")
	saved, _ := filepath.Glob(filepath.Join(dir, "*.rdb"))
	check(t, p.Close())
	if left, _ := filepath.Glob(filepath.Join(dir, "*.rdb")); len(saved) != 1 || len(left) != 0 {
		t.Errorf("SAVE has written %q, and %q is left", saved, left)
	}
}

// TestRedisUnknownLocale lets any version of the server exit as Redis 8 does.
func TestRedisUnknownLocale(t *testing.T) {
	url, dir := servertest.Redis(t), t.TempDir()
	script := fmt.Sprintf("#!/bin/sh\n"+`[ -z "$(locale 2>&1 >/dev/null)" ] && exec '%s' "$@"`, servertest.Find(t, "redis-server", "redis-server"))
	check(t, os.WriteFile(filepath.Join(dir, "redis-server"), []byte(script), 0o700))
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	t.Setenv("LC_ALL", "xx_XX.UTF-8")
	open(t, "CACHE="+url, Options{})
}

func TestRedisWrites(t *testing.T) {
	p := start(t, open(t, "CACHE="+servertest.Redis(t), Options{}), Run{})
	want := map[string]bool{"ZSCORE zzz m1": false, "BLPOP list 0.01": true, "GETDEL aaa": true, "PUBLISH news 1": true, "EVAL 1 0": true, "EVAL_RO 1 0": false}
	for line, writes := range want {
		mark := p.Mark()
		cli(t, p.Vars(1)["CACHE"], "HELLO 3", line)
		calls := p.CallsSince(mark)
		if last := calls[len(calls)-1]; last.Writes != writes || !strings.HasPrefix(line, last.Text) {
			t.Errorf("%s: got %+v", line, last)
		}
	}
}

func TestRedisKeys(t *testing.T) {
	p := start(t, open(t, "CACHE="+servertest.Redis(t), Options{}), Run{IsInputWord: func(w string) bool { return w == "ana" }})
	cli(t, p.Vars(1)["CACHE"], "HSET account:ana cents 5 city Oslo", "HSET account:zed cents 7", "HSET ledger o-1 5", "SET total_ana 1.5", "SET seen:o-1 1 EX 100",
		"RPUSH user:17:log x x", "ZADD top 2 ana", "XADD events * id o-1", "PFADD buyers ana bo ana", "SET word HYLLA", "SELECT 1", "SADD done o-1")
	tables, expiring, err := p.Keys(t.Context())
	check(t, err)
	got := map[string]string{}
	for _, table := range tables {
		for _, row := range table.Rows {
			for i, c := range table.Columns {
				if row[i] != nil {
					got[table.Name] += c.Name + map[bool]string{true: "*"}[c.Key] + map[bool]string{true: "#"}[c.Numeric] + "=" + *row[i] + " "
				}
			}
		}
	}
	want := map[string]string{
		"account": "cents#=5 city=Oslo key*=account:ana cents#=7 key*=account:zed ", "ledger": "key*=ledger member*=o-1 value#=5 ", "keys": "key*=total_ana value#=1.5 ",
		"user.log": "key=user:17:log value=x key=user:17:log value=x ", "top": "key*=top member*=ana value#=2 ", "events": "id=o-1 key=events ", "db1.done": "key*=done member*=o-1 ",
		"buyers": "key*=buyers value#=2 ", "word": "key*=word value=HYLLA ",
	}
	if diff := cmp.Diff(want, got); diff != "" || !cmp.Equal(expiring, []string{"seen"}) {
		t.Errorf("expiring: %q; (-want +got):\n%s", expiring, diff)
	}
}

// TestRedisLeases lets a process ask for several keys. Only one is a lease whose holder is dead.
func TestRedisLeases(t *testing.T) {
	defer func(usual time.Duration) { minAskTime = usual }(minAskTime)
	minAskTime = time.Second
	p := start(t, open(t, "CACHE="+servertest.Redis(t), Options{}), Run{})
	first, second := p.Vars(1)["CACHE"], p.Vars(2)["CACHE"]
	cli(t, first, "SET lease 1 EX 300", "SET mark 1 EX 300", "SET renewed 1 EX 300", "SET forever 1")
	cli(t, second, "SET alive 1 EX 300")
	p.Bury(1)
	cli(t, first, "GET mark")
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	round := 0
	ask := func(commits int) []string {
		<-tick.C
		round++
		cli(t, first, "SET lease 2 NX EX 300", "GET alive", "GET forever", "EXPIRE renewed "+strconv.Itoa(300+10*round))
		return p.EndLeases(t.Context(), commits)
	}
	for began := time.Now(); time.Since(began) < minAskTime+time.Second; {
		if ended := ask(round); ended != nil {
			t.Fatalf("%q have ended during progress", ended)
		}
	}
	var ended []string
	for ended == nil {
		ended = ask(0)
	}
	if ended = append(ended, ask(0)...); !cmp.Equal(ended, []string{"lease"}) || cli(t, first, "GET lease") != "2" {
		t.Errorf("%q have ended", ended)
	}
}

//go:build unix

package sweep_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/cell"
	"github.com/fencepostmq/fencepost/internal/testkit/commandtest"
	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
)

// redisWithModule returns the URL of an empty server that has the command TINY.ONE.
func redisWithModule(t *testing.T) string {
	t.Helper()
	module := filepath.Join(t.TempDir(), "tiny.so")
	if out, err := exec.Command(servertest.Find(t, "gcc", "gcc"), "-shared", "-fPIC", "-o", module, "testdata/module.c").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return servertest.Redis(t, "--loadmodule", module)
}

func wantChanged(t *testing.T, url string, want bool) {
	t.Helper()
	if size := askRedis(t, url, "dbsize"); (size != "0\n") != want {
		t.Errorf("the number of keys in the original is %s", size)
	}
}

// TestDependencyRedisOriginal has a service that writes rows, and counts in Redis.
func TestDependencyRedisOriginal(t *testing.T) {
	t.Parallel()
	const sweep, useModule = "sweep --only offset_commit/after/kill/first ", "TINY.ONE"
	const lacks = `, and \S+ lacks the module "tiny". Put a redis-server like yours into the PATH`
	const commands = `test "$(redis-cli --no-auth-warning -p {REDIS_URL.port} -a "$PASSWORD" incr of-commands)" -gt 0 && test "$REDIS_URL" = {REDIS_URL} && echo one line`
	for name, c := range map[string]struct {
		flags, firstCommand, want string
		commands                  []string // the flags that get a command which writes to Redis
		code                      int
	}{
		"an unused module":         {flags: sweep, firstCommand: "PING", want: "PASSED"},
		"a module":                 {flags: sweep, firstCommand: useModule, want: "uses TINY.ONE" + lacks, code: 2},
		"a module in a script":     {flags: "sweep --list", firstCommand: `EVAL "return redis.call('tiny.one')" 0`, want: "in a script" + lacks, code: 2},
		"a module in a single run": {firstCommand: useModule, want: "uses TINY.ONE" + lacks, code: 2},
		"commands":                 {flags: sweep + "--forbid teardown --ignore REDIS_URL.of-commands", commands: []string{"--setup", "--effects", "--teardown", "--disturb"}, want: "PASSED"},
	} {
		t.Run(name, func(t *testing.T) {
			command := service(t, "redis-counter", "")
			t.Parallel()
			url := redisWithModule(t)
			flags := append(strings.Fields(c.flags), "--input", "orders="+ordersFile(t), "--env", "FIRST_COMMAND="+c.firstCommand,
				"--dependency", "REDIS_URL="+url, "--dependency", "DATABASE_URL="+newBilling(t, postgres.Get(t)))
			for _, flag := range c.commands {
				flags = append(flags, flag, strings.Replace(commands, "$PASSWORD", servertest.Password, 1))
			}
			output, code := inProject(t, t.TempDir(), append(flags, command...)...)
			wantMatches(t, output, c.want)
			wantChanged(t, url, false)
			if code != c.code {
				t.Errorf("exit code %d:\n%s", code, output)
			}
		})
	}
}

func TestDependencyRedisPastTheProxy(t *testing.T) {
	command := service(t, "redis-counter", "")
	needConnections(t)
	t.Parallel()
	url := usersRedis(t)
	script := commandtest.WriteFile(t, "start", "FIRST_COMMAND=PING REDIS_URL="+url+` exec "$@"`)
	flags := []string{"sweep", unconfined, "--list", "--input", "orders=" + ordersFile(t), "--dependency", "REDIS_URL=" + url, "--dependency", "DATABASE_URL=" + newBilling(t, postgres.Get(t))}
	output, code := inProject(t, t.TempDir(), append(flags, slices.Insert(command, 1, "sh", script)...)...)
	if code != 2 || !strings.Contains(output, "and not to the address in REDIS_URL") {
		t.Errorf("exit code %d:\n%s", code, output)
	}
}

func TestDependencyRedisInit(t *testing.T) {
	tier.Need(t, tier.Full)
	command := service(t, "redis-counter", "")
	t.Parallel()
	url := redisWithModule(t)
	defer wantChanged(t, url, false)
	dotEnv := "DATABASE_URL=" + newBilling(t, postgres.Get(t)) + "\nREDIS_URL=" + url
	initCommand := append([]string{"init"}, command...)

	output, _ := inProject(t, projectWith(t, dotEnv+"\nFIRST_COMMAND=TINY.ONE"), initCommand...)
	wantMatches(t, output, `has not come to its input.*\n.*lacks the module "tiny"`)

	dir := projectWith(t, dotEnv)
	inProject(t, dir, initCommand...)
	if err := os.Rename(ordersFile(t), filepath.Join(dir, "orders.jsonl")); err != nil {
		t.Fatal(err)
	}
	// This cell counts a delivery twice, so it would fail if init took the keys for outputs.
	if code, r := sweepInFolder(t, dir, "--only", "REDIS_URL/after/cut/1", "--setup", "true"); code != 3 || warnsOfRealData(r) {
		t.Errorf("exit code %d, with the notes %v", code, r.Notes)
	}
}

func TestDependencyRedisSecrets(t *testing.T) {
	command := service(t, "redis-balance", "repeats")
	t.Parallel()
	const token, email = "sk_test_9fK2mQ7xLp41ZrT8", "zoe@example.com"
	url := servertest.Redis(t)
	askRedis(t, url, "set", "quota:"+token, "0", "ex", "9000")
	askRedis(t, url, "set", "login:"+email+":tries", "1", "ex", "9000")
	flags := []string{"--input", "orders=" + ordersFile(t), "--dependency", "REDIS_URL=" + url, "--copy", "REDIS_URL", "--only", "REDIS_URL/after/cut/1"}
	_, r, texts := sweepWithReports(t, nil, append(flags, slices.Insert(command, 1, "env", "QUOTA=quota:"+token)...)...)
	wantFinding(t, r, problem{outcome: cell.WrongValue, data: data{"account:cem"}})
	wantMatches(t, texts["r.json"], `quota:\*\*\*`, `REDIS_URL\.login\.tries`)
	for where, text := range texts {
		if strings.Contains(text, token) || strings.Contains(text, email) {
			t.Errorf("%s has a secret", where)
		}
	}
}

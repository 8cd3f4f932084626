// Package rediscopy gives each run a Redis server of its own, with the keys of the user's. It only reads the user's server. Key prefixes and
// numbered databases would not do, because Lua, FLUSHALL and PUBLISH reach past them.
package rediscopy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/text"
)

// The limits of what is copied, in all databases of a server.
const (
	MaxKeys  = 10_000
	MaxBytes = 32 << 20
)

// PasswordVariable has the password if the URL has none, as for redis-cli.
const PasswordVariable = "REDISCLI_AUTH"

// timeout bounds the reading of the original, and the start of a copy.
const timeout = 30 * time.Second

// IsURL reports whether an address names one Redis server, with or without TLS.
func IsURL(a address.Address) bool {
	return slices.Contains([]string{"redis", "rediss", "valkey", "valkeys"}, a.Protocol())
}

// An Original is what the user's server had when it was read.
type Original struct {
	Database string   // the number in the URL
	Commands Commands // that a copy knows
	Lacking  Commands // that only the user's server knows
	Keys     []string // the names, of all databases

	binary         string
	user, password string
	options        []string   // of a copy's command line
	content        [][]string // the commands that fill a copy
	modules        []string   // that only the user's server has
}

// Read reads a server, and tries whether a copy takes that. Its error completes the sentence "the sweep cannot copy Redis, because",
// and says what helps.
func Read(ctx context.Context, a address.Address) (*Original, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	o := &Original{binary: findBinary(), Database: cmp.Or(strings.Trim(a.Path, "/"), "0")}
	switch {
	case strings.HasSuffix(a.Protocol(), "ss") || a.Protocol() == "valkeys":
		return nil, errors.New("the URL asks for TLS: name a test server with redis://")
	case o.binary == "":
		return nil, errors.New("neither redis-server nor valkey-server is in the PATH: install one, as with apt install redis-server or brew install redis")
	}
	c, err := dial(ctx, net.JoinHostPort(a.HostPort()), MaxBytes)
	if err != nil {
		return nil, err
	}
	defer c.close()
	if err := o.logIn(c, a); err != nil {
		return nil, err
	}
	if err := o.readServer(c); err != nil {
		return nil, err
	}
	if err := o.readKeys(c); err != nil {
		return nil, err
	}
	return o, o.try(ctx)
}

func findBinary() string {
	for _, name := range []string{"redis-server", "valkey-server"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	return ""
}

func (o *Original) logIn(c *client, a address.Address) error {
	query, _ := url.ParseQuery(strings.Join(a.Params, "&"))
	user, password, hasUser := strings.Cut(strings.TrimSuffix(a.User, "@"), ":")
	user, _ = url.PathUnescape(user)
	password, _ = url.PathUnescape(password)
	o.user, o.password = cmp.Or(user, query.Get("username")), cmp.Or(password, query.Get("password"))
	_, err := c.do("PING")
	if _, isLocked := errors.AsType[serverError](err); err != nil && !isLocked {
		return errNoRedis
	} else if isLocked {
		o.password = cmp.Or(o.password, os.Getenv(PasswordVariable))
	}
	if o.password == "" && !hasUser { // some clients read redis://PASSWORD@HOST
		o.user, o.password = "", user
	}
	if o.password == "" && err == nil {
		return nil
	}
	if _, errLogin := c.do(o.auth()...); errLogin == nil {
		return nil
	}
	if err == nil { // the program is refused in the same way
		o.user, o.password = "", ""
		return nil
	}
	return errors.New("the sweep cannot log in: put the password into the URL, or into the variable " + PasswordVariable)
}

func (o *Original) auth() []string {
	if o.user == "" {
		return []string{"AUTH", o.password}
	}
	return []string{"AUTH", o.user, o.password}
}

var otherMode = text.Regexp(`(?m)^(?:redis|server)_mode:(cluster|sentinel)`)

// readServer reads all but the keys. A server may deny its settings, and an old one has no functions.
func (o *Original) readServer(c *client) error {
	info, err := c.do("INFO", "server")
	if err != nil {
		return fmt.Errorf("the server denies INFO (%w): put a user with +info and +@read into the URL", err)
	}
	if m := otherMode().FindStringSubmatch(info.text); m != nil {
		return errors.New("the server runs in " + m[1] + " mode: name a single test server")
	}
	for _, name := range []string{"databases", "notify-keyspace-events"} {
		if r, _ := c.do("CONFIG", "GET", name); r.at(1).text != "" {
			o.options = append(o.options, "--"+name, r.at(1).text)
		}
	}
	if r, _ := c.do("FUNCTION", "LIST"); len(r.list) > 0 {
		dump, err := c.do("FUNCTION", "DUMP")
		if err != nil {
			return err
		}
		o.content = append(o.content, []string{"FUNCTION", "RESTORE", dump.text})
	}
	o.modules, o.Lacking = c.modules(), c.commands()
	return nil
}

func (c *client) modules() (names []string) {
	r, _ := c.do("MODULE", "LIST")
	for _, module := range r.list {
		names = append(names, module.at(1).text)
	}
	return names
}

// LackingModules returns a clause that names the modules which a copy lacks, or "".
func (o *Original) LackingModules() string {
	switch len(o.modules) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("%s lacks the module %q", o.binary, o.modules[0])
	}
	return fmt.Sprintf("%s lacks the modules %s", o.binary, text.JoinAnd(o.modules))
}

func (o *Original) readKeys(c *client) error {
	databases, err := c.databases()
	room := MaxKeys
	for _, number := range databases {
		selection := []string{"SELECT", number}
		o.content = append(o.content, selection)
		if _, err := c.do(selection...); err != nil {
			return err
		}
		for cursor, isFirst := "0", true; isFirst || cursor != "0"; isFirst = false {
			page, err := c.do("SCAN", cursor, "COUNT", "500")
			if err != nil {
				return err
			}
			if room -= len(page.at(1).list); room < 0 {
				return errTooLarge
			}
			if err := o.dump(c, page.at(1).list); err != nil {
				return err
			}
			cursor = page.at(0).text
		}
	}
	return err
}

func (o *Original) dump(c *client, keys []reply) error {
	var commands [][]string
	for _, key := range keys {
		commands = append(commands, []string{"PTTL", key.text}, []string{"DUMP", key.text})
	}
	all, err := c.pipeline(commands)
	if err != nil {
		return err
	}
	for i, key := range keys {
		const forever = -1
		if ttl, value := all[2*i].number(), all[2*i+1]; !value.isNil && (ttl > 0 || ttl == forever) { // otherwise it has expired meanwhile
			o.Keys = append(o.Keys, key.text)
			o.content = append(o.content, []string{"RESTORE", key.text, strconv.Itoa(max(ttl, 0)), value.text, "REPLACE"})
		}
	}
	return nil
}

// try starts one copy, and asks what that can do.
func (o *Original) try(ctx context.Context) error {
	s, err := o.Start(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	return s.with(ctx, func(c *client) error {
		has := c.modules()
		o.modules = slices.DeleteFunc(o.modules, func(name string) bool { return slices.Contains(has, name) })
		o.Commands = c.commands()
		for name := range o.Commands {
			delete(o.Lacking, name)
		}
		return nil
	})
}

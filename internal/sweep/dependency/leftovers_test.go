//go:build unix

package dependency

import (
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/fencepostmq/fencepost/internal/testkit/servertest"
)

// A leftoverServer is what testLeftovers needs of a server.
type leftoverServer struct {
	original    string // a URL
	create      func(name string)
	drop        func(name string)
	names       func() []string
	endSessions func(id string) // those with which a sweep marks its copies
}

func testLeftovers(t *testing.T, s leftoverServer) {
	const killed, kept = "fencepost_0123456789ab_3", "fencepost_0123456789ab_5"
	users := []string{kept, "FENCEPOST_0123456789AB_6", killed + "_backup"}
	live := start(t, open(t, "DB="+s.original, Options{}), Run{}).Vars(0)["DB.database"]
	id := live[:strings.LastIndex(live, "_")]
	for _, name := range users {
		s.create(name)
		defer s.drop(name)
	}
	name := path.Base(s.original)
	for _, url := range []string{s.original, strings.Replace(s.original, name, name+"?application_name={run}", 1)} {
		s.create(killed)
		s.endSessions(id)
		options, notices := noticing(Options{Databases: []string{kept}})
		start(t, open(t, "DB="+url, options), Run{Expand: strings.NewReplacer("{run}", "one").Replace})
		if want := []string{"DB: dropped 1 database that a killed sweep has left"}; !slices.Equal(*notices, want) {
			t.Errorf("the notices are %q, want %q", *notices, want)
		}
		names := s.names()
		if slices.Contains(names, killed) {
			t.Errorf("%s is still there", killed)
		}
		for _, name := range append(users, live, id+"_0") {
			if !slices.Contains(names, name) {
				t.Errorf("%s was dropped", name)
			}
		}
	}
}

func testPostgresLeftovers(t *testing.T, pg *servertest.Postgres) {
	user, admin := pg.URL(servertest.User, "postgres"), pg.URL(servertest.Admin, "postgres")
	testLeftovers(t, leftoverServer{
		original: pg.NewDatabase(t, accounts),
		create:   func(name string) { servertest.MustQuery(t, user, `CREATE DATABASE "`+name+`"`) },
		drop:     func(name string) { servertest.MustQuery(t, user, `DROP DATABASE IF EXISTS "`+name+`"`) },
		names:    func() []string { return databases(t, pg) },
		endSessions: func(id string) {
			servertest.MustQuery(t, admin, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = '"+id+"'")
		},
	})
}

func testMySQLLeftovers(t *testing.T, my *servertest.MySQL) {
	admin := my.URL(servertest.Admin, "")
	testLeftovers(t, leftoverServer{
		original: my.URL(servertest.Admin, path.Base(my.NewDatabase(t, mysqlAccounts))),
		create:   func(name string) { servertest.MustQuery(t, admin, "CREATE DATABASE "+name) },
		drop:     func(name string) { servertest.MustQuery(t, admin, "DROP DATABASE IF EXISTS "+name) },
		names:    func() []string { return servertest.MustQuery(t, admin, "SHOW DATABASES") },
		endSessions: func(id string) {
			servertest.MustQuery(t, admin, "KILL "+servertest.MustQuery(t, admin, "SELECT is_used_lock('"+id+"')")[0])
		},
	})
}

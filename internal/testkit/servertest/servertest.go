// Package servertest starts a real PostgreSQL, MySQL, MariaDB or Redis on loopback, and stops it when the test ends. Such a test
// is in the end-to-end tier.
package servertest

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/ports"
	"github.com/fencepostmq/fencepost/internal/testkit/tier"
	"github.com/jackc/pgx/v5/pgconn"
)

const (
	// User may create databases, and is no superuser. Admin is one. Both have Password, with SCRAM in PostgreSQL.
	User, Admin = "billing", "admin"
	Password    = "s3cret/pw"
	// startTimeout allows for a busy machine.
	startTimeout = time.Minute
)

// Find returns the path of a program, which may be in a directory of Debian's PostgreSQL.
func Find(t testing.TB, program, debianPackage string) string {
	t.Helper()
	tier.Need(t, tier.EndToEnd)
	if paths, _ := filepath.Glob("/usr/lib/postgresql/*/bin/" + program); len(paths) > 0 {
		return paths[len(paths)-1]
	}
	path, err := exec.LookPath(program)
	if err != nil {
		path, err = exec.LookPath("/usr/sbin/" + program) // is only in the PATH of root
	}
	tier.Require(t, program, err == nil, "apt-get install "+debianPackage)
	return path
}

func must[T any](value T, err error) func(testing.TB) T {
	return func(t testing.TB) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

// FreePort returns a port of loopback that stays free for the test.
func FreePort(t testing.TB) string {
	port := must(ports.Take())(t)
	t.Cleanup(func() { ports.Release(port) })
	return strconv.Itoa(port)
}

// serve starts a server, and returns when ready succeeds. The function that it returns stops the server before the test ends.
func serve(t testing.TB, cmd *exec.Cmd, stop os.Signal, ready func() error) (end func()) {
	t.Helper()
	log := must(os.Create(filepath.Join(t.TempDir(), "log")))(t)
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	exited := make(chan struct{})
	go func() {
		cmd.Wait()
		close(exited)
	}()
	end = func() {
		cmd.Process.Signal(stop)
		<-exited
	}
	t.Cleanup(end)
	timeout := time.After(startTimeout)
	for err := ready(); err != nil; err = ready() {
		select {
		case <-time.After(20 * time.Millisecond):
			continue
		case <-exited:
		case <-timeout:
		}
		t.Fatalf("%s does not start: %v\n%s", cmd.Path, err, must(os.ReadFile(log.Name()))(t))
	}
	return end
}

func dial(port string) error {
	conn, err := net.Dial("tcp", "127.0.0.1:"+port)
	if err == nil {
		conn.Close()
	}
	return err
}

// Redis starts a Redis with Password, and returns its URL.
func Redis(t testing.TB, options ...string) string {
	t.Helper()
	port := FreePort(t)
	cmd := exec.Command(Find(t, "redis-server", "redis-server"), "--bind", "127.0.0.1", "--port", port, "--save", "", "--requirepass", Password)
	cmd.Args = append(cmd.Args, options...)
	serve(t, cmd, os.Kill, func() error { return dial(port) })
	return fmt.Sprintf("redis://%s@127.0.0.1:%s", url.UserPassword("", Password), port)
}

// A Postgres is a running PostgreSQL. It offers TLS, as Debian's does.
type Postgres struct {
	Port      string
	Dir       string // of its socket
	databases atomic.Int32
	cmd       *exec.Cmd
	stop      func()
}

// StartPostgres starts a PostgreSQL.
func StartPostgres(t testing.TB) *Postgres {
	t.Helper()
	initdb, server := Find(t, "initdb", "postgresql"), Find(t, "postgres", "postgresql")
	p := &Postgres{Dir: must(os.MkdirTemp("", "postgres"))(t)} // another user cannot enter t.TempDir
	t.Cleanup(func() { os.RemoveAll(p.Dir) })
	certificate, key := selfSigned(t)
	owner := prepareDir(t, p.Dir, map[string][]byte{"password": []byte(Password), "server.crt": certificate, "server.key": key})
	command := func(path string, args ...string) *exec.Cmd {
		cmd := exec.Command(path, append(args, "-D", "data")...)
		cmd.Dir, cmd.SysProcAttr = p.Dir, owner
		return cmd
	}
	if out, err := command(initdb, "-U", Admin, "--pwfile=password", "-A", "scram-sha-256", "-E", "UTF8", "--no-locale", "--no-sync").CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v\n%s", err, out)
	}
	p.Port = FreePort(t)
	p.cmd = command(server, "-h", "127.0.0.1", "-p", p.Port, "-k", p.Dir, "--fsync=off", "--max_connections=300", "--max_prepared_transactions=10", "--wal_level=logical",
		"--shared_buffers=16MB", // each CREATE and DROP of a database goes through all buffers
		"--ssl=on", "--ssl_cert_file=../server.crt", "--ssl_key_file=../server.key")
	p.stop = serve(t, p.cmd, syscall.SIGQUIT, func() error {
		_, err := Query(p.URL(Admin, "postgres"), fmt.Sprintf("CREATE ROLE %s LOGIN CREATEDB PASSWORD '%s'", User, Password))
		return err
	})
	return p
}

// Restart stops the server, calls a function, and starts the server again.
func (p *Postgres) Restart(t testing.TB, whileDown func()) {
	t.Helper()
	p.stop()
	whileDown()
	cmd := &exec.Cmd{Path: p.cmd.Path, Args: p.cmd.Args, Dir: p.cmd.Dir, SysProcAttr: p.cmd.SysProcAttr}
	p.stop = serve(t, cmd, syscall.SIGQUIT, func() error {
		_, err := Query(p.URL(Admin, "postgres"), ";")
		return err
	})
}

// prepareDir writes files, and returns the attributes of the server's processes.
func prepareDir(t testing.TB, dir string, files map[string][]byte) *syscall.SysProcAttr {
	return otherUser(t, append(writeFiles(t, dir, files), dir))
}

func writeFiles(t testing.TB, dir string, files map[string][]byte) (paths []string) {
	for name, content := range files {
		paths = append(paths, filepath.Join(dir, name))
		must(0, os.WriteFile(filepath.Join(dir, name), content, 0o600))(t)
	}
	return paths
}

func selfSigned(t testing.TB) (certificate, key []byte) {
	private := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t)
	subject := pkix.Name{CommonName: "localhost"} // Java rejects a certificate without an issuer
	template := &x509.Certificate{Subject: subject, NotAfter: time.Now().Add(24 * time.Hour), DNSNames: []string{"localhost"}}
	certificate = must(x509.CreateCertificate(rand.Reader, template, template, private.Public(), private))(t)
	key = must(x509.MarshalPKCS8PrivateKey(private))(t)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})
}

// URL returns the URL of a database for a user.
func (p *Postgres) URL(user, database string) string {
	u := url.URL{Scheme: "postgres", User: url.UserPassword(user, Password), Host: "127.0.0.1:" + p.Port, Path: "/" + database}
	return u.String()
}

// NewDatabase creates a database of User, runs statements in it, and returns its URL.
func (p *Postgres) NewDatabase(t testing.TB, sql string) string {
	t.Helper()
	name := fmt.Sprintf("billing%d", p.databases.Add(1))
	MustQuery(t, p.URL(User, "postgres"), "CREATE DATABASE "+name+" TEMPLATE template0")
	MustQuery(t, p.URL(User, name), sql)
	return p.URL(User, name)
}

// ForeignServer returns statements for Admin. They create the foreign server warehouse for the URL of a database, which every role may use.
func (p *Postgres) ForeignServer(database string) string {
	return fmt.Sprintf(`CREATE EXTENSION postgres_fdw;
		CREATE SERVER warehouse FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '127.0.0.1', port '%s', dbname '%s');
		CREATE USER MAPPING FOR PUBLIC SERVER warehouse OPTIONS (user '%s', password '%s');
		GRANT USAGE ON FOREIGN SERVER warehouse TO PUBLIC`, p.Port, path.Base(database), User, Password)
}

// Pooler starts a PgBouncer, and returns the URL with which User reaches a database through it.
func (p *Postgres) Pooler(t testing.TB, database string) string {
	t.Helper()
	return p.startPooler(t, database, "", "")
}

// FixedPooler is a Pooler that sends every name to that one database, and accepts the sweep's startup parameters.
func (p *Postgres) FixedPooler(t testing.TB, database string) string {
	t.Helper()
	const settings = "pool_mode = transaction\nignore_startup_parameters = search_path,bytea_output,statement_timeout,lock_timeout,default_transaction_read_only\n"
	return p.startPooler(t, database, "dbname="+path.Base(database), settings)
}

func (p *Postgres) startPooler(t testing.TB, database, target, settings string) string {
	t.Helper()
	cmd, port := exec.Command(Find(t, "pgbouncer", "pgbouncer"), "pooler.ini"), FreePort(t)
	config := fmt.Sprintf("[databases]\n* = host=127.0.0.1 port=%s %s\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = %s\nunix_socket_dir =\nauth_file = users\n%s", p.Port, target, port, settings)
	cmd.Dir = p.Dir
	cmd.SysProcAttr = prepareDir(t, p.Dir, map[string][]byte{"pooler.ini": []byte(config), "users": fmt.Appendf(nil, "%q %q\n", User, Password)})
	pooled := strings.Replace(database, ":"+p.Port, ":"+port, 1)
	serve(t, cmd, os.Kill, func() error { return dial(port) }) // after a query it would stay connected, and the database could not be copied
	return pooled
}

const listCopies = "SELECT datname FROM pg_database WHERE datname LIKE 'fencepost%'"

// Copies returns the names of the databases that sweeps have created.
func (p *Postgres) Copies(t testing.TB) []string {
	t.Helper()
	return MustQuery(t, p.URL(Admin, "postgres"), listCopies)
}

// Query runs statements on a new connection, and returns the first column of the rows of the last one.
// The URL is that of PostgreSQL, or starts with mysql://. MySQL passes over statements without a result set.
func Query(url, sql string) (values []string, err error) {
	if strings.HasPrefix(url, "mysql://") {
		return queryMySQL(url, sql)
	}
	ctx := context.Background()
	conn, err := pgconn.Connect(ctx, url)
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	results, err := conn.Exec(ctx, sql).ReadAll()
	if err != nil || len(results) == 0 {
		return nil, err
	}
	for _, row := range results[len(results)-1].Rows {
		values = append(values, string(row[0]))
	}
	return values, nil
}

// MustQuery is Query that fails the test after an error.
func MustQuery(t testing.TB, url, sql string) []string {
	t.Helper()
	return must(Query(url, sql))(t)
}

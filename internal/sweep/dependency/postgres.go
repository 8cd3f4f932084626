package dependency

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/postgres"
	"github.com/fencepostmq/fencepost/internal/text"
)

var (
	// The parameters of a URL that say where the server is, and how the connection to it is secured.
	placeParams  = []string{"host", "hostaddr", "port", "service"}
	secureParams = []string{
		"ssl", "sslmode", "sslcert", "sslkey", "sslpassword", "sslrootcert", "sslsni", "sslnegotiation", "sslcertmode", "channel_binding",
	}
	// ownParams are the others that the sweep's connections use. Those of a driver or a pool would be errors.
	ownParams = []string{"user", "password", "passfile", "dbname", "connect_timeout"}
)

// maxNamed is the number of properties or roles that a note names.
const maxNamed = 10

func joinSome(names []string) string {
	if len(names) > maxNamed {
		names = append(names[:maxNamed:maxNamed], fmt.Sprint(len(names)-maxNamed, " more"))
	}
	return text.JoinAnd(names)
}

// A postgresServer gives each run a clone of the user's database.
type postgresServer struct {
	address  address
	source   *postgres.Source
	dropping sync.WaitGroup
}

// postgresURL returns an address as pgx reads it, with the parameters that say where the server is, and some others.
func postgresURL(a address, params []string) string {
	own := a.keeping(func(key string) bool {
		return key != "hostaddr" && slices.Contains(slices.Concat(placeParams, params), key)
	})
	own.scheme = "postgres"
	for i, p := range own.params {
		if strings.HasPrefix(a.scheme, "jdbc:") {
			p = strings.ReplaceAll(p, "+", "%20")
		}
		own.params[i] = asInLibpq(p)
	}
	return own.String()
}

// asInLibpq translates a parameter for TLS, such as R2DBC's sslMode=VERIFY_FULL or node-postgres's sslmode=no-verify.
func asInLibpq(param string) string {
	key, value, _ := strings.Cut(param, "=")
	key = strings.ToLower(key)
	switch {
	case key == "sslmode":
		value = strings.NewReplacer("_", "-", "no-verify", "require").Replace(strings.ToLower(value))
	case !slices.Contains(secureParams, key):
		return param
	}
	return key + "=" + value
}

// openPostgres copies the database, unless only one clone will be made.
func (s *Server) openPostgres(ctx context.Context, a address, forOneRun bool) (upstream, error) {
	name, notice := s.spec.Name, s.options.Notice
	db := &postgresServer{address: a}
	err := waitUntilUp(ctx, postgres.IsDown, func(ctx context.Context) (err error) {
		db.source, err = postgres.Open(ctx, postgresURL(a, slices.Concat(secureParams, ownParams)), s.touched)
		return err
	})
	if err != nil {
		return nil, err
	}
	s.warnUnlessSeen(s.outside.watch(ctx, db.source, forOneRun))
	if forOneRun {
		return db, nil
	}
	if left, _ := db.source.Leftovers(ctx); len(left) > 0 && notice != nil {
		notice(text.Printable(fmt.Sprintf("%s: a sweep that was killed left %s. To drop them: %s",
			name, text.Plural(len(left), "database"), db.source.DropCommand(left))))
	}
	if err := db.source.Copy(ctx); err != nil {
		return nil, errors.Join(err, db.source.Close())
	}
	return db, nil
}

func (s *postgresServer) host() (host, port string) {
	host, number := s.source.Host()
	return host, strconv.Itoa(int(number))
}

func (s *postgresServer) start(ctx context.Context, p *Proxy) (handler, error) {
	clone, err := s.source.Clone(ctx)
	if err != nil {
		return nil, err
	}
	if len(clone.Uncopied) > 0 {
		p.server.warnings.add("uncopied", fmt.Sprintf("the clones of database %q lack %s, which the URL's user cannot copy. A superuser can",
			s.source.Database(), joinSome(clone.Uncopied)))
	}
	clone.AllowsForeignWrites = p.server.options.AllowForeignWrites
	h := &postgresHandler{server: s, proxy: p, clone: clone}
	defer clone.Disconnect() // --setup may drop the clone and create it again
	return h, h.protect(ctx)
}

func (s *postgresServer) close() error {
	s.dropping.Wait()
	return s.source.Close()
}

type postgresHandler struct {
	server *postgresServer
	proxy  *Proxy
	clone  *postgres.Clone
}

func (h *postgresHandler) vars(port string) map[string]string {
	a := h.server.address.keeping(func(key string) bool { return key != "dbname" && key != "database" })
	a.path = "/" + h.clone.Name
	if port == "" {
		host, port := h.server.host()
		return vars(h.proxy.name(), a, host, port, h.clone.Name)
	}
	a = a.at(loopback, port).keeping(func(key string) bool {
		return !slices.Contains(placeParams, key) && !strings.HasPrefix(key, "ssl") && key != "channel_binding" && key != "channelbinding"
	})
	// These two drivers of SQLAlchemy reject the parameter, and do not require TLS.
	if !strings.HasSuffix(a.scheme, "+asyncpg") && !strings.HasSuffix(a.scheme, "+pg8000") {
		a.params = append(a.params, "sslmode=disable")
	}
	return vars(h.proxy.name(), a, loopback, port, h.clone.Name)
}

func (h *postgresHandler) serve(listener net.Listener, instance int) {
	h.proxy.accept(listener, instance, func(l *link) {
		if first, ok := h.startUp(l); ok {
			starting := l.beginChore(instance)
			defer l.end(starting, false)
			if h.send(l, first) {
				s := newSession(l, starting, h.clone.Readers)
				s.confine, s.noteError = h.clone.Confine, h.noteError
				s.serve()
			}
		}
	})
}

// close does not wait for the drop, which makes the server write a checkpoint.
func (h *postgresHandler) close() {
	h.noteLeaks()
	h.server.dropping.Go(h.clone.Drop)
}

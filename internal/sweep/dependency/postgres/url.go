package postgres

import (
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// Engine is PostgreSQL. Elixir's services have the scheme ecto for any database.
var Engine = database.Engine{
	Name: "PostgreSQL", Schemes: []string{"postgres", "postgresql", "pgsql", "postgis", "timescale", "timescalegis"}, SharedSchemes: []string{"ecto"},
	Open: open, Locate: locate, Speaks: speaks, RejectsPassword: rejectsPassword,

	CopiesDatabaseOfRun: true, RejectsZeroByte: true,
}

var (
	// secureParams are the parameters of a URL that say how the connection to the server is secured.
	secureParams = []string{
		"ssl", "sslmode", "sslcert", "sslkey", "sslpassword", "sslrootcert", "sslsni", "sslnegotiation", "sslcertmode", "channel_binding",
	}
	// ownParams are the others that the sweep's connections use. Those of a driver or a pool would be errors.
	ownParams = []string{"user", "password", "passfile", "dbname", "connect_timeout"}
)

// libpqURL returns an address as pgx reads it, with the parameters that say where the server is, and some others.
func libpqURL(a address.Address, params []string) string {
	own := a.Keeping(func(key string) bool {
		return key != "hostaddr" && slices.Contains(slices.Concat(address.PlaceParams, params), key)
	})
	own.Scheme = "postgres"
	if login, ok := strings.CutSuffix(own.User, "@"); ok { // pgx ends the login at the first @, and Node's driver at the last
		own.User = strings.ReplaceAll(login, "@", "%40") + "@"
	}
	for i, p := range own.Params {
		if a.IsJDBC() {
			p = strings.ReplaceAll(p, "+", "%20")
		}
		own.Params[i] = asInLibpq(p)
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

// locate returns empty parts for an invalid URL.
func locate(a address.Address) (host, port, db string) {
	config, err := parseConfig(libpqURL(a, []string{"user", "dbname"}))
	if err != nil {
		return "", "", ""
	}
	return config.Host, strconv.Itoa(int(config.Port)), config.Database
}

func (c *Clone) URL() address.Address {
	a := c.source.url.Keeping(func(key string) bool { return key != "dbname" && key != "database" })
	a.Path = "/" + c.name
	return a
}

func (c *Clone) ProxyURL(host, port string) address.Address {
	a := c.URL().At(host, port).Keeping(func(key string) bool {
		return !slices.Contains(address.PlaceParams, key) && !strings.HasPrefix(key, "ssl") && key != "channel_binding" && key != "channelbinding"
	})
	// These two drivers of SQLAlchemy reject the parameter, and do not require TLS.
	if !strings.HasSuffix(a.Scheme, "+asyncpg") && !strings.HasSuffix(a.Scheme, "+pg8000") {
		a.Params = append(a.Params, "sslmode=disable")
	}
	return a
}

package main

import (
	"database/sql"
	"errors"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
	_ "github.com/jackc/pgx/v5/stdlib" // the driver pgx
)

// The designs write their SQL for PostgreSQL, and this file translates it for MySQL and MariaDB. Both drivers have their default settings.

var isMySQL = strings.HasPrefix(os.Getenv("DATABASE_URL"), "mysql://")

// open returns a pool for the URL in a variable. It does not connect yet.
func open(variable string) *sql.DB {
	driver, source := "pgx", os.Getenv(variable)
	if isMySQL {
		u, err := url.Parse(source)
		check(err)
		config := mysql.NewConfig()
		config.Net, config.Addr, config.DBName, config.User = "tcp", u.Host, strings.TrimPrefix(u.Path, "/"), u.User.Username()
		config.Passwd, _ = u.User.Password()
		driver, source = "mysql", config.FormatDSN()
	}
	pool, err := sql.Open(driver, source)
	check(err)
	return pool
}

var (
	placeholder = regexp.MustCompile(`\$\d`)
	mysqlWords  = strings.NewReplacer("::text", "", "pg_sleep", "sleep", " key,", " `key`,", " key =", " `key` =")
)

// translate returns the SQL and the arguments of a statement for the server.
func (s statement) translate() (text string, values []any) {
	if !isMySQL {
		return s[0].(string), s[1:]
	}
	text, ignores := strings.CutSuffix(mysqlWords.Replace(s[0].(string)), " ON CONFLICT DO NOTHING")
	if ignores {
		text = strings.Replace(text, "INSERT", "INSERT IGNORE", 1)
	}
	text = placeholder.ReplaceAllStringFunc(text, func(p string) string {
		n, _ := strconv.Atoi(p[1:])
		values = append(values, s[n])
		return "?"
	})
	return text, values
}

// insert runs an INSERT, and stores the id of its row.
func insert(tx *sql.Tx, s statement, id *int64) error {
	if !isMySQL {
		return append(statement{s[0].(string) + " RETURNING id"}, s[1:]...).scan(tx, id)
	}
	result, err := s.exec(tx)
	if err == nil {
		*id, err = result.LastInsertId()
	}
	return err
}

func isDuplicateKey(err error) bool {
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return e.Number == 1062
	}
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && e.Code == "23505"
}

package postgres

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// maxNamedClients is the number of clients that connectedTo names.
const maxNamedClients = 5

// The server hides the address of another user's session, unless the sweep's user is privileged.
const clientsQuery = `
SELECT usename, application_name, host(client_addr), count(*), min(pid) FROM pg_stat_activity
WHERE datname = $1 AND pid <> pg_backend_pid() AND usename IS NOT NULL GROUP BY 1, 2, 3 ORDER BY 4 DESC, 1, 2, 3 LIMIT $2`

// connectedTo returns a clause for an error that names the other clients of a database, or "" if the server shows none.
func connectedTo(ctx context.Context, conn *pgconn.PgConn, database string) string {
	rows, err := query(ctx, conn, clientsQuery, database, strconv.Itoa(maxNamedClients+1))
	if err != nil || len(rows) == 0 {
		return ""
	}
	var clients []string
	for _, row := range rows {
		user, application, host, count, pid := row[0], row[1], row[2], row[3], row[4]
		client := fmt.Sprintf("user %q", user)
		if application != "" {
			client = fmt.Sprintf("%q as %s", application, client)
		}
		if host != "" {
			client += " from " + host
		}
		if count == "1" {
			client += " (backend pid " + pid + ")"
		} else {
			client += " (" + count + " connections)"
		}
		clients = append(clients, client)
	}
	if len(clients) > maxNamedClients {
		clients[maxNamedClients] = "and more"
	}
	return "; connected: " + strings.Join(clients, ", ")
}

package postgres

import (
	"context"
	"slices"

	"github.com/fencepostmq/fencepost/internal/sweep/dependency/address"
	"github.com/fencepostmq/fencepost/internal/sweep/dependency/database"
)

// rejectsPassword needs no database, because the server checks the password first. Without one in the URL, pgx reads .pgpass.
func rejectsPassword(ctx context.Context, a address.Address) bool {
	config, err := parseConfig(libpqURL(a, slices.Concat(secureParams, ownParams)))
	if err != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	conn, err := (&Source{config: config, id: database.NewID()}).connectOutside(ctx)
	if err == nil {
		disconnect(conn)
	}
	return code(err) == wrongPassword
}

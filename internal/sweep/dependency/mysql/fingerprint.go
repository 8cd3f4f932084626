package mysql

import (
	"context"
	"fmt"
)

// Fingerprint has a checksum of a small table's rows. For a large table it has only the second of the last write.
func (s *Source) Fingerprint(ctx context.Context) (map[string]string, error) {
	c, err := s.connect(ctx, forSnapshots...)
	if err != nil {
		return nil, err
	}
	defer c.close()
	relations, err := listRelations(ctx, c, s.database)
	if err != nil {
		return nil, err
	}
	all := make(map[string]string, len(relations))
	for _, r := range relations {
		definition, err := c.row(ctx, "SHOW CREATE TABLE "+quote(s.database, r.Name))
		if err != nil {
			return nil, err
		}
		rows, err := r.versionOfRows(ctx, c, s.database)
		if err != nil {
			return nil, err
		}
		all[r.Name] = fmt.Sprint(definition, rows)
	}
	return all, nil
}

func (r relation) versionOfRows(ctx context.Context, c conn, db string) (string, error) {
	isLarge, err := r.isLarge(ctx, c, db)
	if err != nil {
		return "", err
	}
	if !isLarge {
		return r.fingerprint(ctx, c, db)
	}
	written, err := c.column(ctx, "SELECT update_time FROM information_schema.tables WHERE table_schema = ? AND table_name = ?", db, r.Name)
	return fmt.Sprint(written), err
}

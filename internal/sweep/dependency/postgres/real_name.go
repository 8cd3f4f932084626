package postgres

import (
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"
)

// explainRealName returns the body of an error with its cause, if the server has rejected a name such as shop.public.orders
// because the clone is not called shop. It returns nil for any other message.
func (c *Clone) explainRealName(kind byte, body []byte) []byte {
	var e pgproto3.ErrorResponse
	if kind != msgError || e.Decode(body) != nil {
		return nil
	}
	if e.Code != notSupported || !strings.Contains(e.Message, c.source.Name()+".") {
		return nil
	}
	e.Message += " (fencepost: this run's copy of the database has another name; see: fencepost docs databases#the-name-of-a-copy)"
	message, err := e.Encode(nil)
	if err != nil {
		return nil
	}
	return message[headerSize:]
}

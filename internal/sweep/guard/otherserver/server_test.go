package otherserver

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestAsk(t *testing.T) {
	frame := func(body []byte) string {
		return string(binary.BigEndian.AppendUint32(nil, uint32(len(body)+len(correlationID)))) + correlationID + string(body)
	}
	versions := frame((&kmsg.ApiVersionsResponse{ApiKeys: []kmsg.ApiVersionsResponseApiKey{{MaxVersion: 9}}}).AppendTo(nil))
	for name, c := range map[string]struct {
		response string
		want     string
	}{
		"a broker":        {versions, KafkaProduct},
		"PostgreSQL":      {"E\x00\x00\x00\x84SFATAL\x00", "PostgreSQL"},
		"MariaDB":         {"d\x00\x00\x00\n5.5.5-10.11", "MySQL"},
		"HTTP":            {"HTTP/1.1 400 Bad Request\r\n\r\n", ""},
		"an echo":         {askVersions, ""},
		"silence":         {"", ""},
		"half a response": {versions[:len(versions)-1], ""},
		"no APIs":         {frame(new(kmsg.ApiVersionsResponse).AppendTo(nil)), ""},
		"a size of 0":     {"\x00\x00\x00\x00" + correlationID, ""},
		"a size of 4 GiB": {"\xff\xff\xff\xff" + correlationID, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				client, server := net.Pipe()
				go func() {
					if _, err := io.ReadFull(server, make([]byte, len(askVersions))); err == nil {
						io.WriteString(server, c.response) // the client may stop reading
					}
				}()
				dial := func(context.Context, string, string) (net.Conn, error) { return client, nil }
				if got := (Server{Address: netip.MustParseAddrPort("127.0.0.1:9092")}).Ask(t.Context(), dial); got != c.want {
					t.Errorf("got %v", got)
				}
			})
		})
	}
}

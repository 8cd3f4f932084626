package wire

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A namedClient has sent the name of its library.
type namedClient struct{ id, software string }

// learnSoftware sets the library of a connection from a request.
func (c *Conn) learnSoftware(clientID string, body kmsg.Request) {
	if r, ok := body.(*kmsg.ApiVersionsRequest); ok && r.Version >= 3 {
		c.software = r.ClientSoftwareName + " " + r.ClientSoftwareVersion
		c.server.lastNamed.Store(&namedClient{strings.Clone(clientID), c.software})
	}
	if c.software != "" || clientID == "" {
		return
	}
	// For example, @platformatic/kafka sends ApiVersions only on its first connection.
	if last := c.server.lastNamed.Load(); last != nil && last.id == clientID {
		c.software = last.software
	}
}

package stage

import (
	"errors"
	"net"
	"os"
	"strconv"
	"sync"
)

// A portPool has the values of {port} that are in use.
type portPool struct {
	mu    sync.Mutex
	taken map[int]bool
	next  int
}

var ports = portPool{taken: make(map[int]bool), next: os.Getpid() * 64}

// The values of {port} are below the ports that systems choose for connections. Otherwise another run could get the port
// while the program is down.
const (
	firstPort = 15000
	portCount = 15000
)

func (p *portPool) take() (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for range portCount {
		p.next++
		port := firstPort + p.next%portCount
		if p.taken[port] {
			continue
		}
		if l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port))); err == nil {
			l.Close()
			p.taken[port] = true
			return port, nil
		}
	}
	return 0, errors.New("there is no free port for {port}")
}

func (p *portPool) release(port int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.taken, port)
}

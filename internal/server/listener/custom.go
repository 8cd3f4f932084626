package listener

import (
	"fmt"
	"net"
	"strconv"
	"sync"
)

// A Custom opens a port for each broker by itself, perhaps with a user's function. They need not follow each other, nor be those of the system.
type Custom struct {
	Listen func(network, address string) (net.Listener, error) // nil for the ports of the system
	Ports  []int                                               // one for each broker, or none to let Listen choose
}

// Address returns the address that the broker with an index asks for.
func (c *Custom) Address(index int) string {
	number := 0
	if len(c.Ports) > 0 {
		number = c.Ports[index]
	}
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(number))
}

func (c *Custom) open(address string) (net.Listener, error) {
	if c.Listen == nil {
		return net.Listen("tcp", address)
	}
	l, err := c.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	return &closedOnce{l, sync.OnceValue(l.Close)}, nil
}

// closedOnce protects a user's listener, because both the host and the server close it.
type closedOnce struct {
	net.Listener
	close func() error
}

func (l *closedOnce) Close() error { return l.close() }

// portNumbers has the port of each broker, see wire.AdvertisedAddr.Ports.
type portNumbers map[int32]int32

func (n portNumbers) PortIndex(node int32) int32 { return n[node] }

// listenCustom opens a port for each broker. If one fails, it closes all of them.
func listenCustom(at Address, ids []int32) (all []*port, err error) {
	if n := len(at.Custom.Ports); n > 0 && n != len(ids) {
		return nil, fmt.Errorf("invalid number of ports %d for Listener: want %d, one for each broker", n, len(ids))
	}
	numbers := portNumbers{}
	at.Advertised.Ports = numbers
	for i, id := range ids {
		p, err := openCustomPort(at, i)
		if err != nil {
			closeAll(all)
			return nil, &ListenError{Address: at.Custom.Address(i), Err: err}
		}
		p.advertised.Node, numbers[id] = id, p.advertised.Port
		all = append(all, p)
		if p.advertised.Host != all[0].advertised.Host {
			closeAll(all)
			return nil, fmt.Errorf("the function of Listener returned the addresses %s and %s: want one host for all brokers", all[0], p)
		}
	}
	return all, nil
}

// openCustomPort advertises the address of the listener, because its connections may have none, as those of net.Pipe.
func openCustomPort(at Address, index int) (*port, error) {
	l, err := at.Custom.open(at.Custom.Address(index))
	if err != nil {
		return nil, err
	}
	host, digits, _ := net.SplitHostPort(ReachableAddr(l.Addr()))
	number, err := strconv.ParseUint(digits, 10, 16)
	if err != nil || host == "" {
		l.Close()
		return nil, fmt.Errorf("the function of Listener returned the address %q: want HOST:PORT", l.Addr())
	}
	at.Advertised.Host, at.Advertised.Port = host, int32(number)
	p := &port{Addr: l.Addr(), advertised: at.Advertised, listener: l}
	if at.Custom.Listen != nil {
		p.custom = at.Custom
	}
	return p, nil
}

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
)

// A daemon runs a design for a client, as the Docker engine does: the service is no child of the client.
//
//	service daemon DIR      listens at the socket DIR/socket
//	service client DIR BUG  runs the design in DESIGN, or ledger, with the daemon at the socket in DAEMON
//
// The process id of the service is in the file pid-INSTANCE of the client's DIR.

func init() { designs["daemon"], designs["client"] = daemon, daemonClient }

// A request says how the daemon starts the service.
type request struct{ Args, Env []string }

func daemon() {
	l, err := net.Listen("unix", filepath.Join(dir, "socket"))
	check(err)
	fmt.Println("listening")
	running, _ := signal.NotifyContext(ctx, syscall.SIGTERM)
	context.AfterFunc(running, func() { l.Close() })
	var services sync.WaitGroup
	defer services.Wait()
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		services.Go(func() {
			defer conn.Close()
			var r request
			if json.NewDecoder(conn).Decode(&r) != nil {
				return
			}
			cmd := exec.CommandContext(running, os.Args[0], r.Args...)
			cmd.Env = r.Env
			check(cmd.Start())
			fmt.Fprintln(conn, cmd.Process.Pid)
			cmd.Wait() // the client only learns that it has ended
		})
	}
}

func daemonClient() {
	conn, err := net.Dial("unix", os.Getenv("DAEMON"))
	check(err)
	env := []string{"KAFKA_BOOTSTRAP_SERVERS=" + os.Getenv("KAFKA_BOOTSTRAP_SERVERS")}
	check(json.NewEncoder(conn).Encode(request{[]string{cmp.Or(os.Getenv("DESIGN"), "ledger"), dir, bug}, env}))
	var pid int
	_, err = fmt.Fscanln(conn, &pid)
	check(err)
	check(os.WriteFile(filepath.Join(dir, "pid-"+os.Getenv("FENCEPOST_INSTANCE")), []byte(strconv.Itoa(pid)), 0o600))
	io.Copy(io.Discard, conn) // it ends with the service
}

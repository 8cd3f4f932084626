//go:build unix

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
)

// A server is a process that clients connect to.
type server struct {
	hasGroup bool // its clients read for a consumer group

	address string
	pid     int
	command []string
	kill    func() // sends SIGKILL, and waits for the end of the process
	stop    func() // also removes what was set up for the process
}

// A starter starts a server for a workload.
type starter func(context.Context, workload) (*server, error)

// baselineServer starts the baseline.
func baselineServer(ctx context.Context, w workload) (*server, error) {
	return startProcess(ctx, "/proc/self/exe", baselineCommand, "-records", strconv.Itoa(w.records), "-size", strconv.Itoa(w.size), fmt.Sprintf("-reuse=%t", w.retain > 0))
}

// direct starts Fencepost with a topic. With a delay, clients connect to it through a relay in this process.
func direct(fencepost []string) starter {
	return func(ctx context.Context, w workload) (*server, error) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		listen := "127.0.0.1:0"
		if w.delay > 0 {
			listen += "=" + l.Addr().String()
		}
		s, err := startProcess(ctx, with(fencepost, "--listen", listen)...)
		if err != nil {
			l.Close()
			return nil, err
		}
		if w.delay > 0 {
			go relay(l, s.address, w.delay) // it ends with l
			s.address = l.Addr().String()
		}
		stop := s.stop
		s.stop = func() { l.Close(); stop() }
		if err := createTopic(ctx, s.address, w.retain); err != nil {
			s.stop()
			return nil, err
		}
		return s, nil
	}
}

// viaGateway starts Fencepost as a gateway in front of another Fencepost.
func viaGateway(fencepost []string) starter {
	return inFrontOf(fencepost, func(upstream string) []string { return gatewayCommand(fencepost, upstream) })
}

func gatewayCommand(fencepost []string, upstream string) []string {
	return with(fencepost, "--listen", "127.0.0.1:0", "--upstream", upstream)
}

// with returns a command with further arguments.
func with(command []string, more ...string) []string { return slices.Concat(command, more) }

// viaRelay starts a plain TCP relay in front of Fencepost.
func viaRelay(fencepost []string) starter { return inFrontOf(fencepost, relayCommand) }

func relayCommand(upstream string) []string {
	return []string{"/proc/self/exe", relayArgument, upstream}
}

// inFrontOf starts Fencepost, and a command that connects to its address.
func inFrontOf(fencepost []string, command func(upstream string) []string) starter {
	return func(ctx context.Context, w workload) (*server, error) {
		upstream, err := direct(fencepost)(ctx, w)
		if err != nil {
			return nil, err
		}
		s, err := startProcess(ctx, command(upstream.address)...)
		if err != nil {
			upstream.stop()
			return nil, err
		}
		stop := s.stop
		s.stop = func() { stop(); upstream.stop() }
		return s, nil
	}
}

var addressPattern = regexp.MustCompile(`127\.0\.0\.1:\d+`)

// startProcess starts a process that prints its address in its first line of output.
func startProcess(ctx context.Context, command ...string) (*server, error) {
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	kill := func() {
		cmd.Process.Kill() // it may have ended
		cmd.Wait()         // it was killed
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	address := addressPattern.FindString(line)
	if address == "" {
		kill()
		return nil, errors.Join(fmt.Errorf("%s: no address in %q", command[0], line), err)
	}
	return &server{address: address, pid: cmd.Process.Pid, command: command, kill: kill, stop: kill}, nil
}

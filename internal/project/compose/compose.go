// Package compose reads a project's compose file with Compose's own library. It starts no container, and asks no engine.
package compose

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A File is a compose file with those that override it. The zero value has no services.
type File struct {
	Paths    []string   // relative to the current directory
	Services []*Service // those of inactive profiles are last

	flags  []string // with which Compose finds the same files
	byHost map[string]*Service
	byPort map[string]containerPort // by the published port
}

type containerPort struct {
	service *Service
	port    string
}

// A Service is one of a compose file.
type Service struct {
	Name      string
	Variables map[string]string // of environment and env_file
	Lacks     []string          // the files of env_file that do not exist
	Published map[string]string // HOST:PORT on loopback, by the port in the container

	hosts   []string // by which other services reach it
	links   []string // SERVICE or SERVICE:ALIAS
	folders []string // from which it is built, or which it mounts
	command []string
}

func serviceOf(name string, c *types.ServiceConfig) *Service {
	s := &Service{Name: name, Published: map[string]string{}, hosts: []string{name, c.ContainerName, c.Hostname}, command: slices.Concat(c.Entrypoint, c.Command)}
	s.links = c.Links
	for _, network := range c.Networks {
		if network != nil {
			s.hosts = append(s.hosts, network.Aliases...)
		}
	}
	for _, port := range c.Ports {
		if address := onLoopback(port); address != "" {
			s.Published[fmt.Sprint(port.Target)] = address
		}
	}
	for _, file := range c.EnvFiles {
		if _, err := os.Stat(file.Path); errors.Is(err, os.ErrNotExist) && bool(file.Required) {
			s.Lacks = append(s.Lacks, relative(file.Path))
		}
	}
	if c.Build != nil {
		s.folders = []string{c.Build.Context, filepath.Dir(filepath.Join(c.Build.Context, c.Build.Dockerfile))}
	}
	for _, volume := range c.Volumes {
		if volume.Type == types.VolumeTypeBind && s.command != nil && volume.Source != "/" { // the image node with the project's folder
			s.folders = append(s.folders, volume.Source)
		}
	}
	return s
}

// onLoopback returns the address at which a port is published, or "".
func onLoopback(port types.ServicePortConfig) string {
	if number, _ := strconv.Atoi(port.Published); number == 0 || port.Protocol == "udp" {
		return "" // without a single number, the engine chooses one
	}
	switch ip, _ := netip.ParseAddr(cmp.Or(port.HostIP, "0.0.0.0")); {
	case ip.IsUnspecified():
		return net.JoinHostPort("127.0.0.1", port.Published)
	case ip.IsLoopback():
		return net.JoinHostPort(port.HostIP, port.Published)
	}
	return ""
}

func relative(path string) string {
	dir, _ := os.Getwd()
	if short, err := filepath.Rel(dir, path); err == nil {
		return short
	}
	return path
}

// Command returns a command line of Compose for the file.
func (f File) Command(args ...string) string {
	return text.ShellLine(slices.Concat([]string{"docker", "compose"}, f.flags, args)...)
}

// add adds a service. An earlier one keeps its host names and its ports.
func (f *File) add(s *Service) {
	f.Services = append(f.Services, s)
	for _, host := range s.hosts {
		f.byHost[host] = cmp.Or(f.byHost[host], s)
	}
	for inner, address := range s.Published {
		_, outer, _ := net.SplitHostPort(address)
		f.byPort[outer] = cmp.Or(f.byPort[outer], containerPort{s, inner})
	}
}

// UseLinksOf adds the host names that only one service knows, such as pg for its link db:pg.
func (f File) UseLinksOf(s *Service) {
	for _, link := range s.links {
		if name, alias, hasAlias := strings.Cut(link, ":"); hasAlias {
			f.byHost[alias] = f.Named(name)
		}
	}
}

// Named returns the service with a name, or nil.
func (f File) Named(name string) *Service {
	for _, s := range f.Services {
		if s.Name == name {
			return s
		}
	}
	return nil
}

// At returns the service that has a host name, or nil.
func (f File) At(host string) *Service {
	if host == "" || host == "localhost" { // a service may call itself localhost
		return nil
	}
	return f.byHost[host]
}

// Behind returns the service that publishes a port, and the port in its container. Without one, it returns nil and the same port.
func (f File) Behind(port string) (service *Service, inner string) {
	found := f.byPort[port]
	return found.service, cmp.Or(found.port, port)
}

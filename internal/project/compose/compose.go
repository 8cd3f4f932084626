// Package compose reads a project's compose file with Compose's own library. It starts no container, and asks no engine.
package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/sirupsen/logrus"
)

// A File is a compose file with those that override it. The zero value has no services.
type File struct {
	Paths    []string // relative to the current directory
	Services []*Service

	flags []string // with which Compose finds the same files
}

// A Service is one of a compose file.
type Service struct {
	Name      string
	Variables map[string]string // of environment and env_file
	Lacks     []string          // the files of env_file that do not exist
	Published map[string]string // HOST:PORT on loopback, by the port in the container

	hosts   []string // by which other services reach it
	folders []string // from which it is built, or which it mounts
	command []string
}

// maxSize is that of a compose file, in bytes.
const maxSize = 1 << 20

// Read reads a compose file. If path is "", it takes the one that Compose would take, if there is one. envFile is "" for .env.
func Read(ctx context.Context, path, envFile string) (f File, err error) {
	logrus.SetOutput(io.Discard) // the library warns of each obsolete key
	var paths, envFiles []string
	if path != "" {
		paths, f.flags = []string{path}, []string{"-f", path}
	}
	if envFile != "" {
		envFiles, f.flags = []string{envFile}, append(f.flags, "--env-file", envFile)
	}
	options, err := cli.NewProjectOptions(paths, cli.WithOsEnv, cli.WithConfigFileEnv, cli.WithDefaultConfigPath, cli.WithEnvFiles(envFiles...),
		cli.WithName("project"), cli.WithProfiles([]string{"*"}), cli.WithConsistency(false), cli.WithoutEnvironmentResolution,
		cli.WithLoadOptions(func(o *loader.Options) { o.SkipResolveLabels = true }))
	if err != nil || len(options.ConfigPaths) == 0 {
		return File{}, err
	}
	for _, path := range options.ConfigPaths {
		f.Paths = append(f.Paths, relative(path))
		if _, err := text.ReadFile(relative(path), maxSize); err != nil {
			return File{}, err
		}
	}
	if f.Services, err = load(ctx, options); err != nil { // its text may quote a password
		return File{}, fmt.Errorf("%s cannot be read; to see why, run %s", f.Paths[0], f.Command("config"))
	}
	return f, nil
}

func load(ctx context.Context, options *cli.ProjectOptions) (all []*Service, err error) {
	if err := cli.WithDotEnv(options); err != nil {
		return nil, err
	}
	project, err := options.LoadProject(ctx)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(project.Services)) {
		config := project.Services[name]
		all = append(all, serviceOf(name, &config))
		for i := range config.EnvFiles {
			config.EnvFiles[i].Required = false // a fresh clone has none
		}
	}
	if project, err = project.WithServicesEnvironmentResolved(false); err != nil {
		return nil, err
	}
	for _, s := range all {
		s.Variables = project.Services[s.Name].Environment.ToMapping()
	}
	return all, nil
}

func serviceOf(name string, c *types.ServiceConfig) *Service {
	s := &Service{Name: name, Published: map[string]string{}, hosts: []string{name, c.ContainerName, c.Hostname}, command: slices.Concat(c.Entrypoint, c.Command)}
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

// At returns the service that has a host name, or nil.
func (f File) At(host string) *Service {
	if host == "" || host == "localhost" { // a service may call itself localhost
		return nil
	}
	for _, s := range f.Services {
		if slices.Contains(s.hosts, host) {
			return s
		}
	}
	return nil
}

// Behind returns the service that publishes a port, and the port in its container. Without one, it returns nil and the same port.
func (f File) Behind(port string) (service *Service, inner string) {
	for _, s := range f.Services {
		for inner, address := range s.Published {
			if _, outer, _ := net.SplitHostPort(address); outer == port {
				return s, inner
			}
		}
	}
	return nil, port
}

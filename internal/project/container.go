package project

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/fencepostmq/fencepost/internal/text"
)

// describeContainer lets the sweep signal the container of docker run, and passes the run's addresses into it.
// It does not add the host's network, with which an address in the image would lead to real data.
func (p *Project) describeContainer() {
	command := p.Program.Command
	run := slices.Index(command, "run")
	engine := slices.IndexFunc(command[:max(run, 0)], func(word string) bool {
		return slices.Contains([]string{"docker", "podman", "nerdctl"}, filepath.Base(word))
	})
	if engine < 0 {
		return
	}
	const label = "sweep={run}-{instance}"
	added := []string{"--label", label}
	for _, entry := range slices.Concat([]string{"KAFKA_BOOTSTRAP_SERVERS"}, p.Program.Dependencies, p.Program.Env) {
		name, _, _ := strings.Cut(entry, "=")
		if !slices.ContainsFunc(slices.Concat(command, added), func(arg string) bool { return arg == name || strings.HasPrefix(arg, name+"=") }) {
			added = append(added, "-e", name)
		}
	}
	p.Program.Command = slices.Concat(command[:run+1], added, command[run+1:])
	for i, s := range p.settings.all {
		if s.source == inCommand && s.argument > run {
			p.settings.all[i].argument += len(added)
		}
	}
	docker := text.ShellLine(command[:engine+1]...)
	p.Program.Signal, p.Program.Instances = docker+" kill --signal {signal} $("+docker+" ps -q --filter label="+label+")", 2
	p.choose("signal", p.Program.Signal, "a kill of the command does not reach its container; see fencepost docs recipes#a-container")
	p.choose("instances", "2", "the label needs {instance}")
	if !hostNetwork().MatchString(strings.Join(command, " ")) {
		p.Missing = append(p.Missing, "give the container --network host, because the run's servers listen on loopback")
	}
}

var hostNetwork = text.Regexp(`--net(?:work)?[ =]host\b`)

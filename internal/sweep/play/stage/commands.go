package stage

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/fencepostmq/fencepost/internal/ports"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/phrase"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/program/logs"
	"github.com/fencepostmq/fencepost/internal/sweep/program/process"
	"github.com/fencepostmq/fencepost/internal/sweep/program/workdir"
)

// Commands starts the user's commands, and keeps the end of what they print.
type Commands struct {
	Variables *Variables

	status  *Status
	config  *Config
	machine Machine
	gates   *confine.Run   // has none unless the run is confined
	files   *workdir.Files // nil if the run works in the folder itself
	output  process.Tail
	log     logs.Collector // of the program alone
	helpers []Process      // of Setup and the like, whose children live until the run ends

	lacksFiles bool // the copy has failed, so Teardown would work in the user's folder
}

func newCommands(s *Status, c *Config, k *Kafka) *Commands {
	return &Commands{status: s, config: c, gates: new(confine.Run), machine: machineOf(k.Broker), Variables: &Variables{status: s, config: c, kafka: k, dependencies: []Dependency{k}, ports: map[string]int{}}}
}

func (c *Commands) prepare() {
	if c.config.Managed {
		dir, err := workdir.Make()
		c.status.Fail(err)
		c.Variables.dir = dir
		c.Variables.port("port", 0)
	}
	if _, isLocal := c.machine.(localMachine); isLocal && c.config.Project != nil {
		var err error
		c.files, err = c.config.Project.Open(c.config.Copy, c.Variables.dir, c.config.Tuning.directory())
		c.status.Fail(err)
		c.lacksFiles = err != nil
	}
}

// command returns a command for an instance. own has further placeholders, and may be nil.
func (c *Commands) command(args []string, instance int, own map[string]string) process.Command {
	if !c.config.Managed {
		args = WithBrokers(args, c.Variables.kafka.Broker)
	}
	args, values := expandCommand(args, func(name string) (string, bool) {
		if v, ok := own[name]; ok {
			return v, true
		}
		return c.Variables.value(name, instance)
	})
	return c.files.Apply(process.Command{
		Args: args, Dir: c.config.Dir, Env: append(c.Variables.Env(instance), values...), Tag: runTag(c.config.Name),
		Stdout: cmp.Or[io.Writer](c.config.Stdout, &c.output), Stderr: cmp.Or[io.Writer](c.config.Stderr, &c.output),
	})
}

// confined returns the command of Setup, Effects, Teardown or Disturb.
func (c *Commands) confined(line string) process.Command {
	cmd := c.command(process.Shell(line), 0, nil)
	cmd.Gate = c.gates.Commands
	return cmd
}

// program returns the commands of an instance, after it has written the templates for that.
func (c *Commands) program(in *Instance) (all []process.Command) {
	c.writeTemplates(in.Number)
	now := func() float64 { return in.kafka.Trace.Seconds(time.Now()) }
	for _, m := range in.members {
		cmd := c.command(m.Args, in.Number, nil)
		cmd.Gate = c.gates.Program
		if m.Name != "" {
			labelled := &labelWriter{to: io.MultiWriter(&c.output, &in.output, &in.log), label: m.Name + " | "}
			output := io.MultiWriter(labelled, c.log.Stream(m.Name, now))
			cmd.Stdout, cmd.Stderr, cmd.Env = output, output, append(cmd.Env, "FENCEPOST_PROCESS="+m.Name)
		} else if c.config.Stdout == nil && c.config.Stderr == nil {
			output := io.MultiWriter(&c.output, &in.log, c.log.Stream("", now))
			cmd.Stdout, cmd.Stderr = output, output
		}
		keepsNestedJars := c.useExtractedJar(&cmd, m.Args)
		tuned, env := c.config.Tuning.begin(m.Name, cmd.Args, cmd.Env, keepsNestedJars)
		if tuned != nil {
			output := io.MultiWriter(cmd.Stdout, tuned)
			cmd.Env, cmd.Stdout, cmd.Stderr, in.tuned = env, output, output, append(in.tuned, tuned)
		}
		all = append(all, cmd)
	}
	return all
}

func (c *Commands) writeTemplates(instance int) {
	for _, t := range c.config.Templates {
		if c.status.Err() == nil {
			c.status.Fail(c.Variables.writeTemplate(t, instance))
		}
	}
}

// Disturb starts the command line of that flag. It returns nil if the run has failed.
func (c *Commands) Disturb(line string) Process {
	return c.start(c.confined(line))
}

// start starts a command whose children live until the run ends. It returns nil if the run has failed.
func (c *Commands) start(cmd process.Command) Process {
	if c.status.Err() != nil {
		return nil
	}
	g, err := c.machine.Start(cmd)
	if c.status.Fail(err); err == nil {
		c.helpers = append(c.helpers, g)
	}
	return g
}

// Check fails the run unless the command line of a flag has succeeded.
func (c *Commands) Check(flag string, g Process) {
	if c.status.Err() != nil {
		return
	}
	if code, exited := g.ExitCode(); !exited || code != 0 {
		g.Kill()
		if !exited {
			c.status.Fail(c.Errorf("%s did not end within --timeout %s", flag, c.config.Timeout))
		}
		c.status.Fail(c.Errorf("%s ended with exit code %d", flag, code))
	}
}

// setUp runs Setup, and leaves its children running.
func (c *Commands) setUp() {
	if c.config.Setup == "" {
		return
	}
	c.writeTemplates(0)
	if g := c.start(c.confined(c.config.Setup)); g != nil {
		c.status.SleepUntil(c.config.Timeout, g.Exited(), nil)
		c.Check("--setup", g)
	}
}

// finish runs a command to its end, also if the run is interrupted. The error has what the command printed.
func (c *Commands) finish(flag string, cmd process.Command, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	output := &process.Tail{}
	cmd.Stdout, cmd.Stderr = output, output
	switch code, err := c.machine.Run(ctx, cmd); {
	case err != nil:
		return err
	case ctx.Err() != nil:
		return phrase.WithOutput(fmt.Sprintf("%s did not end within %s", flag, timeout), output.String())
	case code != 0:
		return phrase.WithOutput(fmt.Sprintf("%s ended with exit code %d", flag, code), output.String())
	}
	return nil
}

// commandTimeout is how long Teardown, Signal and Effects may take.
const commandTimeout = 30 * time.Second

func (c *Commands) tearDown() error {
	if c.config.Teardown == "" || c.Variables.dir == "" || c.lacksFiles {
		return nil
	}
	return c.finish("--teardown", c.confined(c.config.Teardown), commandTimeout)
}

// signalCommand returns a function that runs Signal for an instance, or nil if there is no such command. Any goroutine may call it.
func (c *Commands) signalCommand(in *Instance) func(signal string) error {
	if c.config.Signal == "" {
		return nil
	}
	commands := map[string]process.Command{}
	for _, signal := range []string{"KILL", "TERM", "STOP", "CONT"} {
		own := map[string]string{"signal": signal, "instance": strconv.Itoa(copyOf(in.Number))}
		if in.Name != "" {
			own["process"] = in.Name
		}
		commands[signal] = c.command(process.Shell(c.config.Signal), in.Number, own)
	}
	return func(signal string) error { return c.finish("--signal "+signal, commands[signal], commandTimeout) }
}

// helperGrace is how long a server that Setup has started may take to shut down.
const helperGrace = 2 * time.Second

func (c *Commands) close() {
	ctx, cancel := context.WithTimeout(context.Background(), helperGrace)
	defer cancel()
	for _, g := range c.helpers {
		g.Terminate(ctx)
	}
	if c.config.Managed {
		ctx, cancel := context.WithTimeout(context.Background(), helperGrace)
		defer cancel()
		c.machine.EndTagged(ctx, runTag(c.config.Name))
	} else {
		process.LeaveTagged(runTag(c.config.Name))
	}
	c.gates.Close()
	for _, port := range c.Variables.ports {
		ports.Release(port)
	}
	workdir.Remove(c.Variables.dir)
	c.files.Close()
}

// Output returns the end of what the commands have printed. As in Log, the paths are those of the user's folder, because the copy is soon gone.
func (c *Commands) Output() string { return c.files.Original(c.output.String()) }

// Log returns the entries that the processes of the program have printed.
func (c *Commands) Log() logs.Log {
	log := c.log.Log()
	for i, entry := range log.Entries {
		log.Entries[i].Text = c.files.Original(entry.Text)
	}
	return log
}

// Errorf returns an error that ends with the output of the commands.
func (c *Commands) Errorf(format string, args ...any) error {
	return phrase.WithOutput(fmt.Sprintf(format, args...), c.Output())
}

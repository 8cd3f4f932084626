package project

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
	"github.com/fencepostmq/fencepost/internal/project/compose"
	"github.com/fencepostmq/fencepost/internal/sweep"
	"github.com/fencepostmq/fencepost/internal/sweep/compare/naming"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/confine"
	"github.com/fencepostmq/fencepost/internal/sweep/guard/realdata"
	"github.com/fencepostmq/fencepost/internal/sweep/model/spec"
	"github.com/fencepostmq/fencepost/internal/text"
)

// A Project is the program in the current directory, and what is known about it.
type Project struct {
	Files     []string // that were read
	Choices   []Choice
	Obstacles []string // why the program must not be started, each a sentence
	Refused   []string // the servers that confinement keeps the program from, each a sentence
	Missing   []string // what the user has to do apart from the input, each a sentence
	Unread    []string // the settings that were left out, each a sentence
	Inputs    []string // the topics that need a file

	WasStarted bool

	// Program is what the choices say. Unlike them, it may have a password.
	Program spec.Program

	options    Options
	learned    learned
	compose    compose.File
	service    *compose.Service // of the program, or nil
	settings   table
	envFile    string
	namers     map[string]setting // see findNamers
	unseenHost string             // a setting with another host of which a sweep would not warn, or ""
	isUsed     map[string]bool    // the settings that a choice explains, by name
	broker     string             // as the project has it, or ""
	databases  []copied
	ports      int // that have a placeholder
	opensPort  bool
	keptOut    []string          // the addresses of the servers on loopback that the settings name, and that no run may reach
	needed     []confine.Refusal // those of the last start that the program cannot do without

	files          textFiles
	shellDatabases []shellDatabase
	reached        []string // the variables of those that the last start has tried to reach

	commandList       []string // if not nil, the file has the command in this form, and not as a line for a shell
	hasSkippedService bool     // see hasSettingsForHost

	passwords map[string]string // that the sweep would not find, by their variable
	variables map[string]string // of OwnEnvFile, or nil
	templates map[string]string // the content, by the name
}

// A Choice is a value in the scenario file, with its reason.
type Choice struct {
	Key, Value, Why string
	IsExample       bool // it is only a comment
}

const dotEnv = ".env"

// Options are the flags of init.
type Options struct {
	Command        []string
	EnvFile        string   // "" for .env
	ComposeFiles   []string // nil to find them
	ComposeService string   // "" to find it
	NeedsVariables bool     // an existing scenario names OwnEnvFile
	Confines       bool
	MayConnect     []string
	MayWrite       []string
	Flags          []string // as they were typed
}

// again returns the command line that repeats init, with further flags.
func (o Options) again(flags ...string) string {
	command := (&spec.Program{Command: o.Command}).Redactor().RedactCommand(o.Command)
	return "rm " + FileName + " && " + text.ShellLine(slices.Concat([]string{"fencepost", "init"}, o.Flags, flags, []string{"--"}, command)...)
}

// Read reads the settings of the current directory. It connects only to ports of this machine.
// Unless the program will be confined, it does not even connect to those if a setting names another host.
func Read(ctx context.Context, o Options) (*Project, error) {
	return readWith(ctx, o, learned{partitions: map[string]int{}})
}

// readWith returns when ctx ends, and abandons the reading. Compose's library cannot be stopped, nor can the wait for a .env that is a pipe.
func readWith(ctx context.Context, o Options, l learned) (*Project, error) {
	var p *Project
	done := make(chan error, 1)
	go func() {
		var err error
		p, err = newProject(ctx, o, l)
		done <- err
	}()
	select {
	case err := <-done:
		return p, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func newProject(ctx context.Context, o Options, l learned) (*Project, error) {
	if _, err := os.Stat(o.EnvFile); o.EnvFile != "" && err != nil {
		return nil, fmt.Errorf("--env-file: %w", err)
	}
	p := &Project{
		Program: spec.Program{Command: slices.Clone(o.Command), Confine: o.Confines, MayWrite: o.MayWrite, Listen: l.listen},
		options: o, learned: l, envFile: cmp.Or(o.EnvFile, dotEnv),
		isUsed: map[string]bool{}, passwords: map[string]string{}, templates: map[string]string{},
	}
	if err := cmp.Or(p.readCompose(ctx), p.readSettings()); err != nil {
		return nil, err
	}
	for _, g := range l.guesses {
		p.settings.append(g.settings...)
	}
	p.files = p.textFiles(ctx)
	p.moveHosts()
	p.findNamers()
	isSafe := p.checkHosts()
	p.findBrokers()
	p.findDatabases()
	p.findAPIs()
	p.keepOutServices()
	for _, g := range l.guesses { // a guess at a refused server is no reason to allow it, nor a port of the program
		for _, s := range g.settings {
			p.isUsed[s.name] = true
		}
	}
	p.findPorts()
	for _, g := range l.ownPorts {
		before, _ := cutPort(g.settings[0].value)
		p.setPort(g.settings[0], before)
	}
	p.chooseEnvFile(isSafe)
	p.describeContainer()
	if o.Confines {
		p.findLocalServers()
	} else if why := confine.CheckCommand(o.Command); why != nil { // a machine that cannot confine is no reason to unconfine the others
		p.choose("confine", "false", why.Error())
	}
	for _, address := range o.MayConnect {
		p.Allow(address, "from --may-connect")
	}
	for _, path := range o.MayWrite {
		p.choose("may-write", path, "from --may-write")
	}
	if l.listen != "" {
		p.choose("listen", l.listen, "the program looks for Kafka there, which allows only one run at a time")
		p.suggest("env", "NAME={brokers}", "if a variable sets that address, name it here and remove listen")
	}
	return p, nil
}

// keepOut names a server that the program must not reach. Only a confined program may still be started.
func (p *Project) keepOut(sentence string) {
	if p.Program.Confine {
		p.Refused = append(p.Refused, sentence)
	} else {
		p.Obstacles = append(p.Obstacles, sentence)
	}
}

func (p *Project) choose(key, value, why string) {
	p.Choices = append(p.Choices, Choice{key, value, why, false})
}

func (p *Project) suggest(key, value, why string) {
	p.Choices = append(p.Choices, Choice{key, value, why, true})
}

// setVariable gives the program another value for a setting.
func (p *Project) setVariable(name, value, why string) {
	p.isUsed[name] = true
	s := p.settings.get(name)
	if s.template != "" {
		p.setInTemplate(s, value)
		return
	}
	if s.source == inCommand {
		arg := p.Program.Command[s.argument]
		key := max(0, strings.Index(arg, s.key))
		p.Program.Command[s.argument] = arg[:key] + strings.Replace(arg[key:], cmp.Or(s.written, s.value), value, 1)
		return
	}
	p.Program.Env = append(p.Program.Env, name+"="+value)
	p.choose("env", name+"="+value, why)
}

// secrets returns what the file must not have. start may be nil.
func (p *Project) secrets(start *sweep.Start) *text.Redactor {
	secrets := p.Program.Redactor().Names(p.Inputs...).Names(p.learned.topics...)
	if start != nil {
		secrets = secrets.Names(start.Names...)
	}
	return secrets
}

// hideSecrets is for the choices that repeat a value of the user, such as a URL with a key among its options.
func (p *Project) hideSecrets(secrets *text.Redactor) {
	for i, c := range p.Choices {
		if c.Key != "env" && c.Key != "dependency" {
			continue
		}
		p.Choices[i].Value = secrets.RedactCommand([]string{c.Value})[0]
		if name, _, _ := strings.Cut(c.Value, "="); p.Choices[i].Value != c.Value && !c.IsExample {
			p.Missing = append(p.Missing, fmt.Sprintf("%s under %s had a secret, which the file has as ***: remove that part, or pass the whole value with --%[2]s", name, c.Key))
		}
	}
}

// chooseCommand comes last, because other choices put placeholders into the arguments.
func (p *Project) chooseCommand(secrets *text.Redactor) {
	shown := secrets.RedactCommand(p.Program.Command)
	if p.mustAvoidShell() && slices.Equal(shown, p.Program.Command) { // only a shell can fill in a secret
		p.commandList = shown
	}
	if p.unseenHost == "" || p.Program.Confine {
		p.choose("command", text.ShellLine(shown...), "the built program, and not a build tool")
	} else {
		p.suggest("command", text.ShellLine(shown...), "once the program gets a test server, because "+p.unseenHost)
		p.Missing = append(p.Missing, "give the program a test server, because "+p.unseenHost+"; then remove the # before command")
	}
	if !slices.Equal(shown, p.Program.Command) {
		p.Missing = append(p.Missing, `the command had a secret, which the file has as ***: export it in your shell, and write "$NAME" in its place, outside single quotes`)
	}
}

// unused returns the settings that no choice explains yet.
func (p *Project) unused() settings {
	return lists.Filter(p.settings.all.winners(), func(s setting) bool { return !p.isUsed[s.name] })
}

var (
	// addresses matches a list of HOST:PORT, each of which may have a scheme of Kafka's.
	addresses  = text.Regexp(`^[\["' ]*(?:(?i:kafka|plaintext|ssl|sasl_\w+)://)?([\w.-]+:\d{2,5}(?:["' ]*,["' ]*[\w.:/-]+)*)[\]"' ]*$`)
	brokerName = text.Regexp(`(?i)kafka|broker|bootstrap|redpanda`)
	brokerPort = text.Regexp(`^[1-5]?909[2-4]$`)
	hostName   = text.Regexp(`(?i)^(.*?_?)(?:HOST|HOSTNAME|SERVER|ADDR|ADDRESS)$`)
	// anyHostName also matches the names of which no choice is made.
	anyHostName = text.Regexp(`(?i)^(.*?_?)(?:HOST|HOST(?:NAME)?_\w+|HOSTNAME|SERVER|ADDR|ADDRESS|ADDRESSE|ENDPOINT|NODE|BROKER|CONTACT_?POINT|URL|URI)S?$`)
	inJSON      = text.Regexp(`(?i)"host(?:name)?"\s*:\s*"([\w.-]+)"`)
	plainHost   = text.Regexp(`^(?:[A-Za-z][\w.-]*|[\d.]{7,}|::1?)$`)
	// inDSN matches the host in a list of settings, as .NET and Go's driver for MySQL have it.
	inDSN = text.Regexp(`(?i)(?:^|[\s;])(?:host|server|data source)=([\w.-]+)|@tcp\(([\w.-]+)`)
)

// brokerIn returns the list of addresses in a setting that names Kafka, by its port or else by its name. It returns "" for any other.
func brokerIn(s setting) string {
	m := addresses().FindStringSubmatch(s.value)
	if m == nil || strings.Contains(s.name, "LISTENER") { // a setting of the broker itself, for docker compose
		return ""
	}
	first, _, _ := strings.Cut(m[1], ",")
	at, _ := realdata.Locate(strings.Trim(first, `"' `))
	isOfAnotherServer := at.Product != "" || at.Port == zookeeperPort || strings.Contains(s.name, "REGISTRY")
	if brokerPort().MatchString(at.Port) || brokerName().MatchString(s.name) && !isOfAnotherServer {
		return m[1]
	}
	return ""
}

const zookeeperPort = "2181"

func (p *Project) findBrokers() {
	for _, s := range p.unused() {
		list := brokerIn(s)
		if list == "" {
			continue
		}
		p.broker, p.isUsed[s.name] = cmp.Or(p.broker, strings.Trim(strings.Split(list, ",")[0], `"' `)), true
		isSetBySweep := s.name == "KAFKA_BOOTSTRAP_SERVERS" || strings.HasPrefix(s.name, "SPRING_KAFKA_") && s.source != inEnvironment && !strings.Contains(s.name, "_PROPERTIES_")
		if !isSetBySweep || s.source == inCommand {
			p.setVariable(s.name, strings.Replace(s.value, list, "{brokers}", 1), "the broker of each run; "+s.source+" has an address of Kafka there")
		}
	}
	for _, s := range p.unused() {
		prefix, isPort := strings.CutSuffix(s.name, "PORT")
		if !isPort || !brokerPort().MatchString(s.value) {
			continue
		}
		if p.broker != "" && !brokerName().MatchString(p.partsOf(prefix).host.name) {
			continue // a port for docker compose, beside the program's address
		}
		p.broker = net.JoinHostPort(cmp.Or(p.partsOf(prefix).host.value, "localhost"), s.value)
		p.setVariable(s.name, "{brokers.port}", "the broker of each run; "+s.source+" has the port of Kafka there")
		if host := p.partsOf(prefix).host; host.name != "" {
			p.setVariable(host.name, "127.0.0.1", "its host")
		}
	}
}

// findAPIs names the HTTP servers in the files. Only the user knows what they have to respond.
func (p *Project) findAPIs() {
	for _, s := range p.unused() {
		if s.source != inEnvironment && (strings.HasPrefix(s.value, "http://") || strings.HasPrefix(s.value, "https://")) {
			p.suggest("dependency", s.name+"=stub", "if the program calls this API: a stub responds with status 200, and gets faults")
		}
	}
}

// Learn adds what a start of the program has shown. start is nil if there was none.
func (p *Project) Learn(start *sweep.Start) {
	defer func() {
		secrets := p.secrets(start)
		p.hideSecrets(secrets)
		p.chooseCommand(secrets)
	}()
	if start != nil {
		p.learnRefusals(start)
	}
	if start == nil || !start.HasConnected {
		p.guessTopics(start)
		return
	}
	reads, why := start.Reads, "the program reads this topic"
	if len(reads) == 0 { // a client may take minutes to notice a new topic
		reads, why = start.Asks, "the program has asked for this topic, and seems to read it"
	}
	for _, topic := range reads {
		if needsInput(topic, start) {
			p.addInput(topic, why)
		}
	}
	for _, topic := range start.Asks {
		isInput := slices.Contains(p.Inputs, topic)
		if !isInput && naming.IsFrameworkTopic(topic) {
			continue
		}
		if p.learned.partitions[topic] > 1 {
			p.choose("topics", p.withPartitions(topic)[0], "the program creates this topic with so many partitions")
		} else if !isInput {
			p.choose("topics", topic, "the program asks for this topic at its start")
		}
	}
	p.learnPorts(start)
	p.suggestInput()
}

// needsInput reports whether a topic that the program reads, or seems to read, gets its records from elsewhere.
func needsInput(topic string, start *sweep.Start) bool {
	if naming.IsNoEventTopic(topic) {
		return false
	}
	if !naming.IsForFailures(topic) {
		return true
	}
	if !slices.Contains(start.Reads, topic) {
		return false // the program has only asked for the topic, so it may write its own failures there
	}
	// A saga reads payment.failed beside payment.succeeded. A consumer that reads orders.failed beside orders retries its own failures.
	return !slices.ContainsFunc(start.Reads, func(other string) bool { return naming.IsForFailuresOf(topic, other) })
}

// withPartitions returns topics as --topic takes them: orders:3 if the program creates orders with three partitions.
func (p *Project) withPartitions(topics ...string) (all []string) {
	for _, topic := range topics {
		if n := p.learned.partitions[topic]; n > 1 {
			topic += ":" + strconv.Itoa(n)
		}
		all = append(all, topic)
	}
	return all
}

// UndeclaredInputs returns the input topics that the scenario does not list under topics. A start without input has to create them.
func (p *Project) UndeclaredInputs() []string {
	return lists.Filter(p.Inputs, func(topic string) bool { return p.learned.partitions[topic] < 2 })
}

// guessTopics takes a topic from the settings if there is only one, and suggests how the program may get the broker's address.
func (p *Project) guessTopics(start *sweep.Start) {
	if p.Program.Listen == "" && (p.broker == "" || start != nil) {
		p.suggest("env", "NAME={brokers}", "if the program reads the broker's address from another variable, name it here")
		p.suggest("listen", "127.0.0.1:9092", "if the address is in its code; that allows only one run at a time")
	}
	named := lists.Filter(p.unused(), func(s setting) bool {
		return s.source != inEnvironment && strings.Contains(s.name, "TOPIC") && topicName().MatchString(s.value) && !isBoolean(s.value) && mayBeInput(s)
	})
	if len(named) == 1 {
		p.addInput(named[0].value, "a guess from "+named[0].String())
		named = nil
	}
	for _, s := range named {
		p.suggest("input", s.value+"="+s.value+".jsonl", "if the program reads the topic of "+s.name)
	}
	p.suggestInput()
}

// mayBeInput goes by both names, because DLQ_TOPIC=shop-rejects says only in the first what the topic is for.
func mayBeInput(s setting) bool { return !naming.MayStayEmpty(s.value) && !naming.MayStayEmpty(s.name) }

var topicName = text.Regexp(`^[A-Za-z][\w.-]{0,248}$`)

func (p *Project) addInput(topic, why string) {
	p.Inputs = append(p.Inputs, topic)
	p.choose("input", topic+"="+topic+".jsonl", why)
}

func (p *Project) suggestInput() {
	if len(p.Inputs) == 0 && !slices.ContainsFunc(p.Choices, func(c Choice) bool { return c.Key == "input" }) {
		p.suggest("input", "orders=orders.jsonl", "a topic that the program reads, and a file with its records")
	}
	p.suggest("input-key", "id", "if records need keys, the JSON field that has the key")
}

package fault

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// allActions are the words that a rule can begin with.
var allActions = append(slices.Clone(actionWords[1:]), delayWord, holdWord)

const grammar = "<action>[, <action>] <before|after> <api> [key=value ...]"

const observeAlone = "observe alone, and a second rule for the fault"

// synonyms maps words that people try to the words of the grammar.
var synonyms = map[string]string{
	"close": "disconnect", "cut": "disconnect", "reset": "disconnect",
	"sigkill": "kill", "stop": "crash", "restart": "crash", "elect": "move", "failover": "move",
	"lose": "drop", "loss": "drop", "mute": "drop", "blackhole": "drop", "timeout": "drop",
	"watch": "observe", "spy": "observe", "monitor": "observe",
	"quota": "throttle", "limit-rate": "throttle",
	"block": holdWord, "suspend": "pause", "freeze": "pause", "sigstop": "pause",
	"wait": delayWord, "sleep": delayWord, "slow": delayWord, "latency": delayWord,
	"fail": "error", "refuse": "error", "reject": "error", "err": "error",
	"client_id": "client", "clientid": "client", "client-id": "client",
	"producer_id": "producer", "producerid": "producer", "producer-id": "producer", "pid": "producer",
	"group_id": "group", "groupid": "group", "group-id": "group", "group.id": "group", "consumer_group": "group",
	"transactional_id": "txn", "transactional.id": "txn", "transaction": "txn", "transactional-id": "txn", "tx": "txn",
	"broker": "node", "broker_id": "node", "node_id": "node",
	"retry": "attempt", "try": "attempt", "delivery": "attempt",
	"probability": "chance", "prob": "chance", "percent": "chance",
	"all": allAPIsWord, "any": allAPIsWord, "every": allAPIsWord,
	"limit": "times", "count": "times", "max": "times", "skip": "nth", "label": "name",
}

// Parse parses the text of a rule. The error is a *SyntaxError.
//
// It also accepts 5 s or 5 seconds for 5s, 30 % or 0.3 for 30%, end-txn for end_txn, and a semicolon at the end.
func Parse(text string) (Rule, error) {
	tokens, err := lex(text)
	if err != nil {
		return Rule{}, err
	}
	p := &parser{text: text, tokens: tokens}
	p.rule = Rule{Nth: 1, Every: 1, Chance: 1}
	if p.peek().kind == endToken {
		return Rule{}, p.fail(p.peek(), "an empty rule", grammar, "")
	}
	for _, parse := range []func() error{p.actions, p.phase, p.api, p.keys} {
		if err := parse(); err != nil {
			return Rule{}, err
		}
	}
	// Escaped characters make the canonical form longer, and Parse has to accept it, too.
	if n := len(p.rule.String()); n > MaxRuleLength {
		return Rule{}, p.fail(p.peek(), fmt.Sprintf("the rule has %d bytes in its canonical form", n), fmt.Sprintf("no more than %d", MaxRuleLength), "")
	}
	return p.rule, nil
}

// A parser goes through the tokens of one rule.
type parser struct {
	text   string
	tokens []token
	at     int
	rule   Rule
}

func (p *parser) peek() token { return p.tokens[p.at] }

// next returns the next token and moves past it. At the end, it returns the end token every time.
func (p *parser) next() token {
	t := p.tokens[p.at]
	if t.kind != endToken {
		p.at++
	}
	return t
}

// word returns the next token if it is a word. Otherwise the error says what is wanted.
func (p *parser) word(want string) (token, error) {
	t := p.next()
	switch {
	case t.kind == endToken:
		return t, p.fail(t, "unexpected end", want, "")
	case !t.isWord():
		return t, p.fail(t, "unexpected "+strconv.Quote(t.text), want, "")
	}
	return t, nil
}

// fail returns an error about a token.
func (p *parser) fail(t token, problem, want, suggestion string) error {
	return &SyntaxError{Rule: p.text, Word: t.text, Offset: t.offset, Problem: problem, Want: want, Suggestion: suggestion}
}

// actions parses everything before the phase.
func (p *parser) actions() error {
	if err := p.action("drop, disconnect, error CODE, nack, outage DURATION, lag DURATION, hide, crash, move, kill, pause DURATION, throttle DURATION, delay DURATION, hold or observe"); err != nil {
		return err
	}
	for p.peek().kind == commaToken {
		p.next()
		if err := p.action("drop, disconnect, error CODE, outage DURATION, crash, move, kill, pause DURATION or throttle DURATION after the comma"); err != nil {
			return err
		}
	}
	return nil
}

// action parses one action with its argument, such as delay 2s. want describes what may come here.
func (p *parser) action(want string) error {
	t, err := p.word(want)
	if err != nil {
		return err
	}
	word := strings.ToLower(t.text)
	action, isDelay := slices.Index(actionWords, word), word == delayWord || word == holdWord
	switch {
	case action <= int(DelayOnly) && !isDelay:
		return p.fail(t, "unknown action "+strconv.Quote(t.text), want, suggest(t.text, allActions))
	case p.rule.IsObserver():
		return p.fail(t, fmt.Sprintf("%q after %q", word, p.rule.actionText()), observeAlone, "")
	case p.rule.Action != DelayOnly || p.rule.Delay > 0 && isDelay:
		return p.fail(t, fmt.Sprintf("%q after %q", word, p.rule.actionText()), "one action, or delay DURATION, ACTION", "")
	case Action(action) == Lag && p.rule.Delay > 0:
		return p.fail(t, fmt.Sprintf("%q after %q", word, p.rule.actionText()), "lag alone, because a request that waits stops all of its partitions", "")
	case Action(action) == Observe && p.rule.Delay > 0:
		return p.fail(t, fmt.Sprintf("%q after %q", word, p.rule.actionText()), observeAlone, "")
	case word == holdWord:
		p.rule.Delay = UntilReleased
		return nil
	case word == delayWord:
		return p.duration(&p.rule.Delay)
	}
	p.rule.Action = Action(action)
	switch p.rule.Action {
	case Error:
		return p.errorCode()
	case Throttle:
		return p.duration(&p.rule.Throttle)
	case Pause:
		return p.duration(&p.rule.Pause)
	case Outage:
		return p.duration(&p.rule.Outage)
	case Lag:
		return p.duration(&p.rule.Lag)
	case Crash:
		return p.parseCrash()
	}
	return nil
}

func (p *parser) duration(to *time.Duration) error {
	t, err := p.word("a number with its unit, such as 100ms or 2s")
	if err != nil {
		return err
	}
	t = p.withUnit(p.withCommas(t))
	*to, err = parseDuration(t.text, "ms")
	return p.valueError(t, err)
}

// valueError returns an error about a token that is not a valid value; err may be nil.
func (p *parser) valueError(t token, err error) error {
	if invalid := (*valueError)(nil); errors.As(err, &invalid) {
		return p.fail(t, invalid.problem, invalid.want, invalid.suggestion)
	}
	return nil
}

func (p *parser) errorCode() error {
	const want = "a Kafka error by name or number, such as NOT_LEADER_OR_FOLLOWER or 6"
	t, err := p.word(want)
	if err != nil {
		return err
	}
	code, ok := codeOf(t.text)
	if !ok {
		_, names := errorCodes()
		return p.fail(t, "unknown error "+strconv.Quote(t.text), want, text.Suggest(t.text, names))
	}
	p.rule.Code = code
	return nil
}

// lostAckExample is for a user who guesses a rule, such as "drop ack".
const lostAckExample = "to lose an acknowledgement, use 'disconnect after produce attempt=1 times=all'"

// phase parses before or after.
func (p *parser) phase() error {
	const want = "before or after"
	t, err := p.word(want)
	if err != nil {
		return err
	}
	word := strings.ToLower(t.text)
	phase := slices.Index(phaseWords, word)
	switch {
	case phase == int(Before) && p.rule.Action == Throttle:
		return p.fail(t, "throttle before a request", "after, because a broker throttles a client with its response", After.String())
	case phase == int(Before) && p.rule.Lose:
		return p.fail(t, "crash lose before a request", "after produce, because the batch is acknowledged first", After.String())
	case phase == int(Before) && p.rule.Action == Hide:
		return p.fail(t, "hide before a request", "after produce, because the client has written to the topic first", After.String())
	case phase == int(After) && p.rule.Action == Lag:
		return p.fail(t, "lag after a request", "before, because the broker must not read the records", Before.String())
	case phase >= 0:
		p.rule.Phase = Phase(phase)
		return nil
	case slices.Contains(allActions, word):
		return p.fail(t, "no comma before "+strconv.Quote(t.text), "delay DURATION, ACTION", "")
	case p.rule.Action == Drop && text.Suggest(t.text, phaseWords) == "":
		return p.fail(t, "unexpected "+strconv.Quote(t.text), want+"; "+lostAckExample, "")
	}
	return p.fail(t, "unexpected "+strconv.Quote(t.text), want, text.Suggest(t.text, phaseWords))
}

// api parses the API, such as produce.
func (p *parser) api() error {
	names := apiNames()
	want := "* for all APIs, or one of " + text.JoinOr(names)
	t, err := p.word(want)
	if err != nil {
		return err
	}
	if t.text == allAPIsWord {
		p.rule.API = AllAPIs
		return p.checkAllAPIs(t)
	}
	api, ok := wire.LookupName(text.Fold(t.text))
	if !ok {
		suggestion := suggest(t.text, append(names, allAPIsWord))
		if suggestion != "" {
			want = "" // the long list would hide the suggestion
		}
		return p.fail(t, "API "+strconv.Quote(t.text)+" is not served", want, suggestion)
	}
	if p.rule.API = api.Key; p.rule.Action == Move && !p.rule.canMove() {
		return p.fail(t, "move has no effect on "+p.rule.api(), "an api with partitions, a group or a transaction", "")
	}
	if p.rule.Lose && !isProduce(p.rule.API) {
		return p.fail(t, "crash lose has no effect on "+p.rule.api(), "produce", "")
	}
	if p.rule.Action == Outage && !isProduce(p.rule.API) {
		return p.fail(t, "outage has no effect on "+p.rule.api(), "produce, or error CODE with for=DURATION", "")
	}
	if (p.rule.Action == Hide || p.rule.Action == Nack) && !isProduce(p.rule.API) {
		return p.fail(t, p.rule.Action.String()+" has no effect on "+p.rule.api(), "produce", "")
	}
	return p.checkLagAPI(t)
}

// apiNames returns the served APIs, such as init_producer_id.
func apiNames() []string {
	var names []string
	for _, api := range wire.APIs() {
		names = append(names, api.SnakeName())
	}
	return names
}

// keys parses key=value pairs until the end.
func (p *parser) keys() error {
	seen := make(map[string]bool)
	for p.peek().kind != endToken {
		if err := p.keyValue(seen); err != nil {
			return err
		}
	}
	if !seen["times"] {
		p.rule.Times = defaultTimes(seen["every"] || seen["for"] || p.rule.IsObserver())
	}
	if p.rule.Action == Outage && p.rule.Times != 1 {
		return p.fail(p.peek(), "an outage that begins more than once", "no times, every or for: nth=N chooses the request", "")
	}
	if p.rule.Action == Lag && p.rule.Times != 1 {
		return p.fail(p.peek(), "a lag that begins more than once", "no times, every or for: a lag applies to every Fetch until it ends", "")
	}
	return nil
}

func (p *parser) keyValue(seen map[string]bool) error {
	t, err := p.word("KEY=VALUE")
	if err != nil {
		return err
	}
	k := findKey(t.text)
	switch {
	case k == nil:
		return p.unknownKey(t)
	case seen[k.name]:
		return p.fail(t, "a second "+k.name, "one: "+k.name+"="+k.want, "")
	}
	seen[k.name] = true
	if err := p.checkObserverKey(t, k); err != nil {
		return err
	}
	if err := p.checkKey(t, k); err != nil {
		return err
	}
	if seen["nth"] && seen["every"] {
		return p.fail(t, "nth and every in one rule", "one of them: nth=N begins at the Nth match, every=N takes each Nth", "")
	}
	values, err := p.values(k)
	if err != nil {
		return err
	}
	return p.parseValues(k, values)
}

func (p *parser) unknownKey(t token) error {
	if name, value, ok := strings.Cut(t.text, ":"); ok && findKey(name) != nil && value != "" {
		return p.fail(t, "a colon in "+strconv.Quote(t.text), "KEY=VALUE", name+"="+value)
	}
	return p.fail(t, "unknown key "+strconv.Quote(t.text), text.JoinOr(keyNames), suggest(t.text, keyNames))
}

// values returns the tokens of =VALUE[,VALUE...].
func (p *parser) values(k *key) ([]token, error) {
	want := k.name + "=" + k.want
	if t := p.peek(); t.kind != equalsToken {
		return nil, p.fail(t, "no value for "+k.name, want, "")
	}
	separator := p.next()
	var values []token
	for {
		t := p.peek()
		if !t.isWord() || p.isKey() {
			return nil, p.fail(t, fmt.Sprintf("no value after %q", separator.text), want, "")
		}
		if t = p.next(); k.hasUnit {
			t = p.withUnit(p.withCommas(t))
		} else if !k.list && thousands().MatchString(p.text[t.offset:]) {
			t = p.withCommas(t)
		}
		values = append(values, t)
		if p.peek().kind != commaToken {
			return values, nil
		}
		separator = p.next()
	}
}

// isKey reports whether the next word is the key of the next pair.
func (p *parser) isKey() bool {
	return p.peek().kind == wordToken && p.tokens[p.at+1].kind == equalsToken
}

func (p *parser) parseValues(k *key, values []token) error {
	if len(values) > 1 && !k.list {
		return p.fail(values[1], fmt.Sprintf("%d values for %s", len(values), k.name), "one: "+k.name+"="+k.want, "")
	}
	if err := p.commaError(k, values); err != nil {
		return err
	}
	for _, t := range values {
		if err := p.valueError(t, k.parse(&p.rule, t.text)); err != nil {
			return err
		}
	}
	if k.normalize != nil {
		k.normalize(&p.rule)
	}
	return nil
}

// suggest is Suggest with synonyms.
func suggest(word string, candidates []string) string {
	if other := synonyms[strings.ToLower(word)]; slices.Contains(candidates, other) {
		return other
	}
	return text.Suggest(word, candidates)
}

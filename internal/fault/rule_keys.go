package fault

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxCount is the highest value of nth, every and times.
const maxCount = math.MaxInt32

// maxTopicName is the length of the longest topic name in Kafka.
const maxTopicName = 249

// A key is one of the words that a rule can have before an equals sign, such as topic in topic=orders.
type key struct {
	name      string
	want      string                           // the form of its value, for errors
	list      bool                             // it takes several values, separated by commas
	numbers   bool                             // the values of its list are numbers
	hasUnit   bool                             // its value may be a number and a unit with a space between them
	parse     func(r *Rule, word string) error // sets one value; the error is a *valueError
	normalize func(*Rule)                      // sorts the values, unless nil
	write     func(*Rule) string               // returns the value in canonical form, "" for the default
	needs     func(*Rule) string               // returns what the rule would need for the key to match, or ""
}

// A valueError says what is wrong with a value. [SyntaxError] explains the fields.
type valueError struct{ problem, want, suggestion string }

func (e *valueError) Error() string { return e.problem }

// keys holds all keys in the order of the canonical form.
var keys = []key{
	namesKey("topic", func(r *Rule) *[]string { return &r.Topic }, checkTopic, needsTopics),
	numbersKey("partition", func(r *Rule) *Ranges { return &r.Partition }, Range{0, math.MaxInt32}, needsPartitions),
	numbersKey("node", func(r *Rule) *Ranges { return &r.Node }, Range{0, math.MaxInt32}, needsNothing),
	namesKey("client", func(r *Rule) *[]string { return &r.Client }, func(string) error { return nil }, needsNothing),
	namesKey("group", func(r *Rule) *[]string { return &r.Group }, checkNotEmpty, needsGroup),
	namesKey("txn", func(r *Rule) *[]string { return &r.Txn }, checkNotEmpty, needsTxn),
	numbersKey("producer", func(r *Rule) *Ranges { return &r.Producer }, Range{-1, math.MaxInt64}, needsProducer),
	numbersKey("attempt", func(r *Rule) *Ranges { return &r.Attempt }, Range{1, math.MaxInt32}, needsBatches),
	namesKey("batch", func(r *Rule) *[]string { return &r.Batch }, checkBatch, needsBatches),
	namesKey("acks", func(r *Rule) *[]string { return &r.Acks }, checkAcks, needsBatches),
	numbersKey("sequence", func(r *Rule) *Ranges { return &r.Sequence }, Range{0, math.MaxInt32}, needsBatches),
	numbersKey("offset", func(r *Rule) *Ranges { return &r.Offset }, Range{0, math.MaxInt64}, needsOffsets),
	countKey("nth", func(r *Rule) *int { return &r.Nth }),
	countKey("every", func(r *Rule) *int { return &r.Every }),
	{name: "for", want: "DURATION, such as 30s", hasUnit: true, parse: parseFor, write: writeFor, needs: needsNothing},
	{name: "times", want: "N or times=all", parse: parseTimes, write: writeTimes, needs: needsNothing},
	{name: "chance", want: "P, such as 0.3 or 30%", hasUnit: true, parse: parseChance, write: writeChance, needs: needsNothing},
	{name: "name", want: "WORD", parse: parseName, write: writeName, needs: needsNothing},
}

var keyNames = namesOf(keys)

func namesOf(keys []key) []string {
	var names []string
	for i := range keys {
		names = append(names, keys[i].name)
	}
	return names
}

// findKey returns the key with a name, in any case, or nil.
func findKey(name string) *key {
	i := slices.Index(keyNames, strings.ToLower(name))
	if i < 0 {
		return nil
	}
	return &keys[i]
}

// namesKey returns a key for names with * and ?.
func namesKey(name string, field func(*Rule) *[]string, check func(string) error, needs func(*Rule) string) key {
	return key{
		name: name, want: "NAME[,NAME...]", list: true, needs: needs,
		parse: func(r *Rule, word string) error {
			*field(r) = append(*field(r), word)
			return check(word)
		},
		normalize: func(r *Rule) {
			slices.Sort(*field(r))
			*field(r) = slices.Compact(*field(r))
		},
		write: func(r *Rule) string {
			var words []string
			for _, name := range *field(r) {
				words = append(words, quoteIfNeeded(name))
			}
			return strings.Join(words, ",")
		},
	}
}

func checkAcks(word string) error {
	if word != "0" && word != "1" && word != acksAll {
		return &valueError{"invalid acks " + strconv.Quote(word), "0, 1 or all", map[string]string{"-1": acksAll}[word]}
	}
	return nil
}

// checkTopic rejects what cannot be the name of a topic, because the rule would never fire.
func checkTopic(word string) error {
	if word == "" || len(word) > maxTopicName || !isName(strings.NewReplacer("*", "", "?", "").Replace(word)) {
		return &valueError{"invalid topic name", fmt.Sprintf("1 to %d letters, digits, '.', '_' and '-', with * and ? as wildcards", maxTopicName), ""}
	}
	return nil
}

// checkNotEmpty rejects an empty id, because a request without a group or transactional id never
// matches.
func checkNotEmpty(word string) error {
	if word == "" {
		return &valueError{"an empty id", "an id, with * and ? as wildcards", ""}
	}
	return nil
}

func checkBatch(word string) error {
	if word != batchNew && word != batchRetry {
		return &valueError{strconv.Quote(word) + " is no kind of batch", batchNew + " or " + batchRetry, ""}
	}
	return nil
}

// isName reports whether a word has only the characters of topic names.
func isName(word string) bool {
	return !strings.ContainsFunc(word, func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && !strings.ContainsRune("._-", r)
	})
}

// numbersKey returns a key for numbers and ranges within limits.
func numbersKey(name string, field func(*Rule) *Ranges, limits Range, needs func(*Rule) string) key {
	return key{
		name: name, want: "N, A..B or a list of them", list: true, numbers: true, needs: needs,
		parse: func(r *Rule, word string) error {
			numbers, err := parseRange(word, limits)
			*field(r) = append(*field(r), numbers)
			return err
		},
		normalize: func(r *Rule) { *field(r) = field(r).canonical() },
		write:     func(r *Rule) string { return field(r).String() },
	}
}

// parseRange parses 3 or 3..5.
func parseRange(word string, limits Range) (Range, error) {
	from, to, isRange := strings.Cut(word, "..")
	if !isRange {
		to = from
	}
	want := fmt.Sprintf("numbers from %d to %d, such as 5 or 2..7", limits.First, limits.Last)
	first, err1 := strconv.ParseInt(from, 10, 64)
	last, err2 := strconv.ParseInt(to, 10, 64)
	r := Range{first, last}
	switch {
	case isSyntaxError(err1) || isSyntaxError(err2):
		suggestion := strings.Replace(word, "-", "..", 1)
		if suggestion == word {
			suggestion = ""
		} else if _, err := parseRange(suggestion, limits); err != nil {
			suggestion = ""
		}
		return r, &valueError{strconv.Quote(word) + " is not a number or range", want, suggestion}
	case err1 != nil || err2 != nil || !limits.contains(first) || !limits.contains(last):
		return r, &valueError{word + " is out of range", want, ""}
	case first > last:
		return r, &valueError{word + " runs backwards", "the lower number first", Range{last, first}.String()}
	}
	return r, nil
}

// isSyntaxError reports whether strconv found something other than a number, rather than
// a number that is too large.
func isSyntaxError(err error) bool {
	e, ok := err.(*strconv.NumError)
	return ok && e.Err == strconv.ErrSyntax
}

// countKey returns a key for a number of matches. The default is 1.
func countKey(name string, field func(*Rule) *int) key {
	return key{
		name: name, want: "N", needs: needsNothing,
		parse: func(r *Rule, word string) (err error) {
			*field(r), err = parseCount(word, fmt.Sprintf("a number from 1 to %d", maxCount))
			return err
		},
		write: func(r *Rule) string {
			if *field(r) <= 1 {
				return ""
			}
			return strconv.Itoa(*field(r))
		},
	}
}

func parseCount(word, want string) (int, error) {
	n, err := strconv.Atoi(word)
	switch {
	case isSyntaxError(err):
		return 0, &valueError{strconv.Quote(word) + " is not a number", want, ""}
	case err != nil || n < 1 || n > maxCount:
		return 0, &valueError{word + " is out of range", want, ""}
	}
	return n, nil
}

func parseTimes(r *Rule, word string) (err error) {
	if strings.EqualFold(word, "all") {
		r.Times = All
		return nil
	}
	r.Times, err = parseCount(word, fmt.Sprintf("all, or a number from 1 to %d", maxCount))
	return err
}

func writeTimes(r *Rule) string {
	switch {
	case r.Times == 0 || r.Times == defaultTimes(r.Every > 1 || r.For > 0 || r.IsObserver()):
		return ""
	case r.Times == All:
		return "all"
	}
	return strconv.Itoa(r.Times)
}

// defaultTimes returns Times for a rule without times=. A rule with every=10 or for=30s is
// meant to fire repeatedly.
func defaultTimes(repeats bool) int {
	if repeats {
		return All
	}
	return 1
}

func parseFor(r *Rule, word string) (err error) {
	r.For, err = parseDuration(word, "s")
	return err
}

func writeFor(r *Rule) string {
	if r.For == 0 {
		return ""
	}
	return durationText(r.For)
}

// parseChance parses a probability such as 0.3 or 30%.
func parseChance(r *Rule, word string) error {
	number, isPercent := strings.CutSuffix(strings.Replace(word, "percent", "%", 1), "%")
	if isPercent {
		number = strings.TrimSpace(number) + "e-2" // parsed as one number, so that 7% is exactly 0.07
	}
	p, err := strconv.ParseFloat(number, 64)
	if err != nil || !(p > 0 && p <= 1) {
		suggestion := ""
		if !isPercent && p > 1 && p <= 100 {
			suggestion = word + "%"
		}
		return &valueError{strconv.Quote(word) + " is not a chance", "more than 0 and no more than 1, such as 0.3, or 30%", suggestion}
	}
	r.Chance = p
	return nil
}

func writeChance(r *Rule) string {
	if r.Chance == 0 || r.Chance == 1 {
		return ""
	}
	return strconv.FormatFloat(r.Chance, 'f', -1, 64)
}

func parseName(r *Rule, word string) error {
	if word == "" || len(word) > MaxNameLength || !isName(word) || word == "." || word == ".." { // they mean another path in a URL
		return &valueError{"invalid name " + strconv.Quote(word), fmt.Sprintf("1 to %d letters, digits, '.', '_' and '-', not . or ..", MaxNameLength), ""}
	}
	r.Name = word
	return nil
}

func writeName(r *Rule) string {
	if r.Name == "" {
		return ""
	}
	return quoteIfNeeded(r.Name)
}

func needsNothing(*Rule) string { return "" }

func needsTopics(r *Rule) string {
	if wire.HasTopics(r.API) {
		return ""
	}
	return "an API with a result for each topic"
}

func needsPartitions(r *Rule) string {
	if wire.HasPartitions(r.API) {
		return ""
	}
	return "an API with a result for each partition"
}

func needsProducer(r *Rule) string {
	if isProduce(r.API) || producerField(r.API) != nil {
		return ""
	}
	return "an API whose requests have a producer id"
}

func needsGroup(r *Rule) string {
	if hasField(r.API, "Group", "Groups", "GroupID", "GroupIDs", "CoordinatorKeys") {
		return ""
	}
	return "an API whose requests name a consumer group"
}

func needsTxn(r *Rule) string {
	if hasField(r.API, "TransactionID", "TransactionalID", "TransactionalIDs", "CoordinatorKeys") {
		return ""
	}
	return "an API whose requests have a transactional id"
}

func needsBatches(r *Rule) string {
	if isProduce(r.API) {
		return ""
	}
	return "produce, the only API whose requests have batches"
}

func needsOffsets(r *Rule) string {
	switch {
	case r.Lose:
		return "a crash without lose, since a lost batch is never appended"
	case isProduce(r.API) && r.Phase == Before:
		return "after produce, since a batch has no offset before it is appended"
	case isProduce(r.API) || r.API == int16(kmsg.Fetch):
		return ""
	}
	return "after produce, or fetch"
}

// hasField reports whether requests of an API have any of the fields.
func hasField(api int16, names ...string) bool {
	req := kmsg.RequestForKey(api)
	return req != nil && slices.ContainsFunc(names, func(name string) bool {
		_, ok := reflect.TypeOf(req).Elem().FieldByName(name)
		return ok
	})
}

func isProduce(api int16) bool { return api == int16(kmsg.Produce) }

// producerField returns the index of the field ProducerID in the requests of an API, or
// nil if they have none.
func producerField(api int16) []int {
	req := kmsg.RequestForKey(api)
	if req == nil {
		return nil
	}
	f, ok := reflect.TypeOf(req).Elem().FieldByName("ProducerID")
	if !ok || f.Type.Kind() != reflect.Int64 {
		return nil
	}
	return f.Index
}

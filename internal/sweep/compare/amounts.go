package compare

import (
	"cmp"
	"maps"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/fencepostmq/fencepost/internal/lists"
)

// This file explains an amount by the numbers of the input.

// amountsOf returns the fields of a row that have one number, as in 12.50 and cents=1250.
func amountsOf(row Fields) map[string]float64 {
	all := map[string]float64{}
	for path, value := range row {
		if n, ok := amountIn(value); ok {
			all[path] = n
		}
	}
	return all
}

// amountIn returns the only number in a value. It ignores a name before the number, as in cents=1250.
func amountIn(value string) (float64, bool) {
	if n, err := strconv.ParseUint(value, 10, 53); err == nil { // the usual case needs no regular expression
		return float64(n), true
	}
	found := numbers([]byte(value[strings.LastIndexByte(value, '=')+1:]))
	if len(found) != 1 || math.IsInf(found[0], 0) {
		return 0, false
	}
	return found[0], true
}

const (
	// maxRepeats is how often one record may have been added again.
	maxRepeats = 10
	// maxSums is the number of sums that isSumOf tries.
	maxSums = 20_000
)

// isSumOf reports whether total is a sum of amounts, of which each is taken at most maxTimes.
// For example, a balance that is 1267 too low lacks the payments 437 and 830.
// It reports false if an amount has the opposite sign of the total.
func isSumOf(total float64, amounts []float64, maxTimes int) bool {
	if total == 0 || slices.ContainsFunc(amounts, func(a float64) bool { return a*total < 0 }) {
		return false
	}
	total = math.Abs(total)
	tolerance := total * 1e3 * roundingError
	var sizes []float64
	for _, amount := range amounts {
		size := math.Abs(amount)
		if size == 0 || size > total+tolerance {
			continue
		}
		sizes = append(sizes, size)
	}
	slices.SortFunc(sizes, func(a, b float64) int { return cmp.Compare(b, a) })

	// reaches backtracks: it takes the largest size as often as that fits, and then less often.
	tried := 0
	var reaches func(rest float64, sizes []float64) bool
	reaches = func(rest float64, sizes []float64) bool {
		if math.Abs(rest) <= tolerance {
			return true
		}
		tried++
		if len(sizes) == 0 {
			return false
		}
		fits := int(rest/sizes[0] + 1e-6)
		for n := min(maxTimes, fits); n >= 0 && tried < maxSums; n-- {
			if reaches(rest-float64(n)*sizes[0], sizes[1:]) {
				return true
			}
		}
		return false
	}
	return len(sizes) > 0 && reaches(total, sizes)
}

// shares has what each of some input records adds to an amount.
type shares map[int]float64

// of returns the shares of the selected input records, in the order of the input.
func (s shares) of(keep func(input int) bool) (amounts []float64) {
	for _, input := range slices.Sorted(maps.Keys(s)) {
		if keep(input) {
			amounts = append(amounts, s[input])
		}
	}
	return amounts
}

func everyone(int) bool { return true }

func sumOf(amounts []float64) (sum float64) {
	for _, a := range amounts {
		sum += a
	}
	return sum
}

// sharesOf returns guesses at what each record in which has added to an amount that has changed by change without faults.
// inputs has the numbers of each input record, by field. A guess is confirmed if a wrong amount differs by a sum of its shares.
func sharesOf(inputs []map[string]float64, which []int, change float64) (ways []shares) {
	const sameStep = "" // in place of a field: each record adds the same, as to a count of orders
	byField := map[string]shares{sameStep: {}}
	for _, input := range which {
		byField[sameStep][input] = 1
		for path, n := range inputs[input] {
			if byField[path] == nil {
				byField[path] = shares{}
			}
			byField[path][input] = n
		}
	}
	for _, path := range slices.Backward(slices.Sorted(maps.Keys(byField))) { // sameStep comes last
		field := byField[path]
		sum := sumOf(field.of(everyone))
		if sum == 0 || change == 0 {
			continue
		}
		// Every record adds its number times one factor, such as a price with tax.
		ways = append(ways, field.times(change/sum))
		if path != sameStep && math.Abs(change) < math.Abs(sum) {
			// The program filters some records out, and adds or subtracts the others as they are.
			ways = append(ways, field.times(math.Copysign(1, change/sum)))
		}
	}
	return ways
}

func (s shares) times(factor float64) shares {
	scaled := shares{}
	for input, n := range s {
		scaled[input] = n * factor
	}
	return scaled
}

// meaningOf returns whether lost or repeated shares explain the excess of an amount. ok is false if neither does.
// isHeld selects the records that are in a side sink, such as dead letters.
func (s shares) meaningOf(excess float64, isHeld func(input int) bool) (_ Kind, ok bool) {
	amounts := s.of(everyone)
	switch {
	case isSumOf(-excess, amounts, 1):
		return Lost, true
	case isSumOf(excess, amounts, maxRepeats):
		return Duplicated, true
	case isSumOf(excess+sumOf(s.of(isHeld)), amounts, maxRepeats):
		return Duplicated, true // the amount lacks the dead letters, and has other records twice
	}
	return "", false
}

// explainAmount sets Means, Input and Holder of a wrong amount, as far as the numbers of the input explain it.
// exactExcess is the amount minus its value without faults, and exactChange is what the whole input adds without faults.
// holderOf returns the side sink that has an input record, such as a topic of dead letters.
func (v *values) explainAmount(s *Subject, exactExcess, exactChange *big.Rat, holderOf func(input int) Holder) {
	excess, _ := exactExcess.Float64()
	change, _ := exactChange.Float64()
	inputs := v.inputsOf(s.Name)
	isHeld := func(input int) bool { return holderOf(input).Has > HasNothing }
	ways := sharesOf(v.numbers(), inputs, change)
	for _, way := range ways {
		if isSumOf(-excess, way.of(isHeld), 1) { // a balance lacks only payments that are dead letters
			s.Means, s.Holder = Lost, weakestHolder(inputs, holderOf)
			return
		}
		if s.isExplained() {
			continue
		}
		meaning, ok := way.meaningOf(excess, isHeld)
		if !ok {
			continue
		}
		s.Means = meaning
		equalsExcess := func(input int) bool { return isSumOf(math.Abs(excess), []float64{math.Abs(way[input])}, 1) }
		if fitting := lists.Filter(inputs, equalsExcess); len(fitting) == 1 {
			s.Input = fitting[0]
		}
	}
	if s.Means == Lost && s.Input != NoInput { // the amount of this record is missing, so only its holder matters
		s.Holder = holderOf(s.Input)
	}
	if s.Means == Duplicated && !slices.ContainsFunc(inputs, isHeld) {
		s.excess = &excessOfSum{excess, ways}
	}
	fallsShort := excess*change < 0
	if !s.isExplained() && fallsShort && slices.ContainsFunc(inputs, isHeld) { // no sum fits, but a dead letter may be the reason
		s.Holder = Holder{Sink: weakestHolder(inputs, holderOf).Sink, Has: HasOther}
	}
}

// An excessOfSum is by how much an amount is off, with the guesses at what each record adds.
type excessOfSum struct {
	amount float64
	ways   []shares
}

// RulesOutRepeats reports whether an amount that seems to have records twice cannot have one of them as often again as it was written again.
// For example, a balance has every payment twice but one, although that one was written twice, too. So one of its writes had a wrong amount.
func (s Subject) RulesOutRepeats(input, repeats int) bool {
	return s.excess != nil && lists.Every(s.excess.ways, func(way shares) bool {
		own := float64(repeats) * way[input]
		others := way.of(func(other int) bool { return other != input })
		return !isClose(own, s.excess.amount) && !isSumOf(s.excess.amount-own, others, maxRepeats)
	})
}

func (s Subject) isExplained() bool { return s.Means != "" }

// inputsOf returns the input records that name a row, or all if none does, as for the shop's own account.
func (v *values) inputsOf(id string) []int {
	if named := v.namesOf(id); len(named) > 0 {
		return v.records.having(named)
	}
	all := make([]int, len(v.numbers()))
	for i := range all {
		all[i] = i
	}
	return all
}

// minFollowing is the number of different values from which a field may show that it follows the input.
const minFollowing = 3

// A sample is the values that a field has for one input record without faults.
type sample struct {
	input  Fields
	values []string
}

// hasNamesake reports whether the input has each value in a field with the same name.
func (s sample) hasNamesake(path string) bool {
	if strings.HasPrefix(path, "word ") {
		return false // the words of a line have positions, and no names
	}
	return lists.Every(s.values, func(own string) bool {
		for other, value := range s.input {
			if value == own && lastName(other) == lastName(path) {
				return true
			}
		}
		return false
	})
}

// isCopy reports whether each value is in some field of the input record.
func (s sample) isCopy() bool {
	return lists.Every(s.values, func(value string) bool { return mostWith([]Fields{s.input}, value) > 0 })
}

// minAmount is the least number that is unlikely to be a version, a flag or a count of attempts.
const minAmount = 100

// copiesAmount reports whether a sample is an amount that the input has under the same name.
func (s sample) copiesAmount(path string) bool {
	n, ok := amountIn(s.values[0])
	isAmount := ok && math.Abs(n) >= minAmount
	return isAmount && len(s.values) == 1 && s.hasNamesake(path)
}

// followsInput reports whether each value of a field is a copy from its own input record, or a multiple of one of its numbers.
func followsInput(path string, samples []sample) bool {
	values := make([]string, 0, len(samples))
	for _, s := range samples {
		values = append(values, s.values...)
	}
	slices.Sort(values)
	values = slices.Compact(values)
	if len(values) < minFollowing {
		// So few values may match by chance. The exception is a rare handler with one or two outputs, which copies cents=437.
		isRare := len(samples) > 0 && len(samples) < minFollowing
		return isRare && lists.Every(samples, func(s sample) bool { return s.copiesAmount(path) })
	}
	if arePositions(values) {
		// Invoice numbers 1, 2, 3 may equal the ids of the input. Only an equal name tells a copy from a sequence number.
		return lists.Every(samples, func(s sample) bool { return s.hasNamesake(path) })
	}
	if lists.Every(samples, sample.isCopy) {
		return true
	}
	for inputPath := range samples[0].input {
		if areMultiples(samples, inputPath) {
			return true
		}
	}
	return false
}

// arePositions reports whether distinct values look like sequence numbers or offsets: they begin at 0 or 1, and are close together.
func arePositions(values []string) bool {
	var all []float64
	for _, value := range values {
		n, ok := amountIn(value)
		if !ok {
			return false
		}
		all = append(all, math.Abs(n))
	}
	_, arePlain := parseAll(values)
	return arePlain && slices.Min(all) <= 1 && areDense(all)
}

// minUnlikely is the inverse of the probability below which whole multiples are no chance.
const minUnlikely = 1e6

// areMultiples reports whether each sample is a multiple of the number that its input record has at path.
func areMultiples(samples []sample, path string) bool {
	var from, to []float64
	for _, s := range samples {
		a, okFrom := amountIn(s.input[path])
		b, okTo := amountIn(s.values[0])
		if !okFrom || !okTo || len(s.values) > 1 {
			return false
		}
		from, to = append(from, a), append(to, b)
	}
	return haveOneFactor(from, to) || haveWholeFactors(from, to)
}

// haveOneFactor reports whether each to[i] is from[i] times the same factor, apart from rounding, as a price with tax is.
func haveOneFactor(from, to []float64) bool {
	bySize := func(a, b float64) int { return cmp.Compare(math.Abs(a), math.Abs(b)) }
	largest := slices.Index(from, slices.MaxFunc(from, bySize)) // rounding changes its factor least
	if from[largest] == 0 {
		return false
	}
	factor := to[largest] / from[largest]
	for i := range from {
		rounding := min(1, math.Abs(to[i])/100) + math.Abs(to[i])*roundingError // 1 %, and at most 1
		fits := math.Abs(to[i]-factor*from[i]) <= rounding
		if !fits {
			return false
		}
	}
	return true
}

// haveWholeFactors reports whether each from[i] divides to[i], as a price divides the price times a quantity, and chance is unlikely.
func haveWholeFactors(from, to []float64) bool {
	divisors := map[float64]bool{}
	for i := range from {
		if from[i] == 0 || math.Mod(to[i], from[i]) != 0 {
			return false
		}
		divisors[math.Abs(from[i])] = true
	}
	odds := 1.0 // n divides one of n random numbers
	for n := range divisors {
		odds *= withoutTens(n)
	}
	return odds >= minUnlikely
}

// withoutTens removes the zeros at the end of a number, because round numbers divide each other easily.
func withoutTens(n float64) float64 {
	for n >= 10 && math.Mod(n, 10) == 0 {
		n /= 10
	}
	return n
}

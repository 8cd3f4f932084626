package compare

import (
	"cmp"
	"maps"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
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

// isSumOf reports whether a total is a sum of some amounts, each taken at most some times. It reports false unless all have the sign of the total.
func isSumOf(total float64, amounts []float64, times int) bool {
	if total == 0 || slices.ContainsFunc(amounts, func(a float64) bool { return a*total < 0 }) {
		return false
	}
	var sizes []float64
	for _, a := range amounts {
		sizes = append(sizes, math.Abs(a))
	}
	tolerance, tried := math.Abs(total)*1e3*roundingError, 0
	var reaches func(rest float64, from int) bool
	reaches = func(rest float64, from int) bool {
		if math.Abs(rest) <= tolerance {
			return true
		}
		tried++
		for n := min(times, int(rest/sizes[min(from, len(sizes)-1)]+1e-6)); n >= 0 && from < len(sizes) && tried < maxSums; n-- {
			if reaches(rest-float64(n)*sizes[from], from+1) {
				return true
			}
		}
		return false
	}
	sizes = slices.DeleteFunc(sizes, func(size float64) bool { return size == 0 || size > math.Abs(total)+tolerance })
	slices.SortFunc(sizes, func(a, b float64) int { return cmp.Compare(b, a) })
	return len(sizes) > 0 && reaches(math.Abs(total), 0)
}

// shares has what each of some input records adds to an amount.
type shares map[int]float64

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

// sharesOf returns each way in which some input records may make up the change of an amount: by one of their numbers, as it is or with the
// factor that gives the change, or all by the same step. A difference that is a sum of shares confirms the way.
func sharesOf(inputs []map[string]float64, which []int, change float64) (ways []shares) {
	byField := map[string]shares{"": {}}
	for _, input := range which {
		byField[""][input] = 1
		for path, n := range inputs[input] {
			if byField[path] == nil {
				byField[path] = shares{}
			}
			byField[path][input] = n
		}
	}
	for _, path := range slices.Backward(slices.Sorted(maps.Keys(byField))) {
		sum := sumOf(byField[path].of(everyone))
		if sum == 0 || change == 0 {
			continue
		}
		factors := []float64{change / sum}
		if path != "" && math.Abs(change) < math.Abs(sum) { // the program may filter some records out
			factors = append(factors, math.Copysign(1, change/sum))
		}
		for _, factor := range factors {
			way := shares{}
			for input, n := range byField[path] {
				way[input] = n * factor
			}
			ways = append(ways, way)
		}
	}
	return ways
}

// explainAmount sets what the difference of an amount means, and the record if it is that of one. holderOf says where else a run has a record.
func (v *values) explainAmount(s *Subject, excess, change *big.Rat, holderOf func(input int) Holder) {
	more, _ := excess.Float64()
	grown, _ := change.Float64()
	inputs := v.inputsOf(s.Name)
	isHeld := func(input int) bool { return holderOf(input).Has > HasNothing }
	for _, way := range sharesOf(v.numbers(), inputs, grown) {
		switch {
		case isSumOf(-more, way.of(isHeld), 1):
			s.Means, s.Holder = Lost, weakestHolder(inputs, holderOf)
			return
		case s.Means != "":
			continue
		case isSumOf(-more, way.of(everyone), 1):
			s.Means = Lost
		case isSumOf(more, way.of(everyone), maxRepeats), isSumOf(more+sumOf(way.of(isHeld)), way.of(everyone), maxRepeats):
			s.Means = Duplicated
		default:
			continue
		}
		fitting := slices.DeleteFunc(slices.Clone(inputs), func(input int) bool { return !isSumOf(math.Abs(more), []float64{math.Abs(way[input])}, 1) })
		if len(fitting) == 1 {
			s.Input = fitting[0]
		}
	}
	if s.Means == Lost && s.Input != NoInput { // its own amount is missing, whatever the others add
		s.Holder = holderOf(s.Input)
	}
	if s.Means == "" && more*grown < 0 && slices.ContainsFunc(inputs, isHeld) {
		s.Holder = Holder{Sink: weakestHolder(inputs, holderOf).Sink, Has: HasOther}
	}
}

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

// hasNamesake reports whether the input has the value in a field with the same name.
func (s sample) hasNamesake(path string) bool {
	for other, value := range s.input {
		if value == s.values[0] && lastName(other) == lastName(path) && !strings.HasPrefix(path, "word ") {
			return true
		}
	}
	return false
}

// minAmount is the least number that is unlikely to be a version, a flag or a count of attempts.
const minAmount = 100

// copiesAmount reports whether a sample is an amount that the input has under the same name.
func (s sample) copiesAmount(path string) bool {
	n, ok := amountIn(s.values[0])
	return ok && math.Abs(n) >= minAmount && len(s.values) == 1 && s.hasNamesake(path)
}

// followsInput reports whether each value of a field is a copy from its own input record, or a multiple of one of its numbers.
func followsInput(path string, samples []sample) bool {
	values := make([]string, 0, len(samples))
	for _, s := range samples {
		values = append(values, s.values...)
	}
	slices.Sort(values)
	values = slices.Compact(values)
	if len(values) < minFollowing { // the few outputs of a rare handler
		return len(samples) > 0 && len(samples) < minFollowing && !slices.ContainsFunc(samples, func(s sample) bool { return !s.copiesAmount(path) })
	} else if arePositions(values) { // only an equal name tells a copy from a sequence number
		return !slices.ContainsFunc(samples, func(s sample) bool { return len(s.values) > 1 || !s.hasNamesake(path) })
	}
	isNoCopy := func(s sample) bool {
		return slices.ContainsFunc(s.values, func(value string) bool { return mostWith([]Fields{s.input}, value) == 0 })
	}
	if !slices.ContainsFunc(samples, isNoCopy) {
		return true
	}
	return slices.ContainsFunc(slices.Collect(maps.Keys(samples[0].input)), func(path string) bool { return areMultiples(samples, path) })
}

// arePositions reports whether some different values count from 0 or 1, as a sequence number does that only resembles a number of the input.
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

// areMultiples reports whether the samples are a field of the input times one factor, apart from rounding, or times whole factors.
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
	largest := slices.Index(from, slices.MaxFunc(from, func(a, b float64) int { return cmp.Compare(math.Abs(a), math.Abs(b)) }))
	factor, isScaled, isWhole := to[largest]/from[largest], from[largest] != 0, true
	unlikely := map[float64]bool{}
	for i := range from {
		rounding := min(1, math.Abs(to[i])/100) + math.Abs(to[i])*roundingError
		isScaled = isScaled && math.Abs(to[i]-factor*from[i]) <= rounding
		isWhole = isWhole && from[i] != 0 && math.Mod(to[i], from[i]) == 0
		unlikely[math.Abs(from[i])] = true
	}
	product := 1.0
	for n := range unlikely {
		product *= withoutTens(n)
	}
	return isScaled || isWhole && product >= minUnlikely
}

// withoutTens removes the zeros at the end of a number, because round numbers divide each other easily.
func withoutTens(n float64) float64 {
	for n >= 10 && math.Mod(n, 10) == 0 {
		n /= 10
	}
	return n
}

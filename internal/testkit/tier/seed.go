package tier

import (
	"flag"
	"math/rand/v2"
	"strconv"
	"sync"
	"testing"

	"pgregory.net/rapid"
)

const fixedSeed = 1

// Seed returns the seed for a random test, and logs it. It is random only in the full tier. -rapid.seed sets it in any tier.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed, err := chooseSeed()
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("-rapid.seed=%d", seed)
	return seed
}

var chooseSeed = sync.OnceValues(func() (uint64, error) {
	given := flag.Lookup("rapid.seed").Value
	if given.String() != "0" { // rapid's default, with which it would choose one itself
		return strconv.ParseUint(given.String(), 10, 64)
	}
	seed := uint64(fixedSeed)
	if Runs(Full) {
		seed = rand.Uint64()
	}
	return seed, given.Set(strconv.FormatUint(seed, 10))
})

// Check is rapid.Check with the seed of the tier.
func Check(t *testing.T, property func(*rapid.T)) {
	t.Helper()
	Seed(t)
	rapid.Check(t, property)
}

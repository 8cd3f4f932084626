package fault

import (
	"strconv"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/fencepostmq/fencepost/internal/text"
	"github.com/fencepostmq/fencepost/internal/wire"
)

// maxCode is higher than every error code of Kafka.
const maxCode = 1000

// errorCodes returns the code for the folded name of each Kafka error, old names included, and the current names in the order of
// their codes. Most starts of a broker need neither.
var errorCodes = sync.OnceValues(func() (map[string]int16, []string) {
	codes := make(map[string]int16)
	var names []string
	for code := int16(-1); code <= maxCode; code++ {
		name, ok := wire.ErrorName(code)
		if !ok || code == 0 {
			continue
		}
		codes[text.Fold(name)] = code
		codes[text.Fold(kerr.TypedErrorForCode(code).Message)] = code
		names = append(names, name)
	}
	return codes, names
})

// codeName returns the name of an error code, or its number if it has none.
func codeName(code int16) string {
	if name, ok := wire.ErrorName(code); ok {
		return name
	}
	return strconv.Itoa(int(code))
}

// codeOf returns the code of an error by its name, in any case, or its number.
func codeOf(word string) (code int16, ok bool) {
	if n, err := strconv.ParseInt(word, 10, 16); err == nil {
		_, ok = wire.ErrorName(int16(n))
		return int16(n), ok && n != 0
	}
	codes, _ := errorCodes()
	code, ok = codes[text.Fold(word)]
	return code, ok
}

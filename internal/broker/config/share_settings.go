package config

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"sync"
	"time"
)

// ShareSettings has the configs of a share group (KIP-932) that have an effect.
type ShareSettings struct {
	GroupSettings
	LockDuration  time.Duration
	DeliveryLimit int16
	MaxLocks      int
	ReadCommitted bool
	MayRenew      bool
	// ResetAge is the age of the records at which a new group begins: 0 for latest, math.MaxInt64 for earliest.
	ResetAge time.Duration
}

// ShareSettings returns the values that apply to a share group.
func (s *Store) ShareSettings(group string) ShareSettings {
	v := s.groupValues(group)
	age, _ := parseOffsetReset(v.text("share.auto.offset.reset"))
	return ShareSettings{
		GroupSettings: v.timeouts("share"), LockDuration: v.millis("share.record.lock.duration.ms"),
		DeliveryLimit: int16(v.number("share.delivery.count.limit")), MaxLocks: v.number("share.partition.max.record.locks"),
		ReadCommitted: v.text("share.isolation.level") == "read_committed", MayRenew: v.text("share.renew.acknowledge.enable") == "true", ResetAge: age,
	}
}

var byDuration = sync.OnceValue(func() *regexp.Regexp { // not at the start, because few need it
	return regexp.MustCompile(`^by_duration:(?i:P(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d*)?)S)?)?)$`)
})

func parseOffsetReset(value string) (age time.Duration, ok bool) {
	switch value {
	case "latest":
		return 0, true
	case "earliest":
		return math.MaxInt64, true
	}
	parts := byDuration().FindStringSubmatch(value)
	if parts == nil || strings.Join(parts[1:], "") == "" {
		return 0, false
	}
	const century = 100 * 365 * 24 * 3600 // in seconds; a Duration has hardly more
	seconds := ((toFloat(parts[1])*24+toFloat(parts[2]))*60+toFloat(parts[3]))*60 + toFloat(parts[4])
	return time.Duration(min(seconds, century) * float64(time.Second)), true
}

func checkOffsetReset(value string) string {
	if _, ok := parseOffsetReset(value); ok {
		return ""
	}
	return fmt.Sprintf("Invalid value `%s` for configuration share.auto.offset.reset. The value must be either 'earliest', 'latest' or of the format 'by_duration:<PnDTnHnMn.nS>'.", value)
}

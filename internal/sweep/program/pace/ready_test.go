package pace

import (
	"testing"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/program/lifecycle"
)

func TestFirstStartGoesOn(t *testing.T) {
	timers := DefaultTimers
	connected, listening, fetching := Habits{Broker: true}, Habits{Ports: 1}, Habits{Topics: []string{"orders"}}
	late := func(s *FirstStart) { s.SinceHabit = timers.Stalled }
	for name, c := range map[string]struct {
		habits Habits
		change func(*FirstStart) // of a process that is idle
		want   bool
	}{
		"idle":                          {connected, func(*FirstStart) {}, false},
		"waits for its group":           {connected, func(s *FirstStart) { late(s); s.WaitsForGroup = true }, true},
		"logs before its first habit":   {Habits{}, func(s *FirstStart) { s.SinceLog = 0 }, true},
		"logs before it listens":        {connected, func(s *FirstStart) { s.SinceLog, s.IsClosed = 0, true }, true},
		"logs before the input is read": {connected, func(s *FirstStart) { s.SinceLog, s.IsUnread = 0, true }, true},
		"logs when nothing is missing":  {connected, func(s *FirstStart) { s.SinceLog = 0 }, false},
		"silent without a habit":        {Habits{}, func(*FirstStart) {}, false},
		"lacks an assignment":           {connected, func(s *FirstStart) { s.LacksAssignment = true }, true},
		"gets no assignment":            {connected, func(s *FirstStart) { late(s); s.LacksAssignment = true }, false},
		"waits for its database":        {connected, func(s *FirstStart) { s.WaitsForDatabase = true }, true},
		"busy":                          {connected, func(s *FirstStart) { s.SinceBusy = 0 }, true},
		"busy with listening":           {listening, func(s *FirstStart) { s.SinceBusy = 0 }, false},
		"busy with fetching":            {fetching, func(s *FirstStart) { s.SinceBusy = 0 }, false},
		"listens and computes":          {listening, func(s *FirstStart) { s.SinceComputing = 0 }, true},
		"busy long after a habit":       {connected, func(s *FirstStart) { late(s); s.SinceBusy = 0 }, false},
		"busy for long without a habit": {Habits{}, func(s *FirstStart) { late(s); s.SinceBusy = 0 }, true},
		"busy for ever without a habit": {Habits{}, func(s *FirstStart) { late(s); s.SinceBusy, s.SinceStart = 0, MaxBusyStart }, false},
		"computes long after a habit":   {connected, func(s *FirstStart) { late(s); s.IsComputing = true }, true},
		"computes for ever":             {connected, func(s *FirstStart) { s.SinceHabit, s.IsComputing = s.BusyLimit, true }, false},
		"computes at work":              {fetching, func(s *FirstStart) { late(s); s.IsComputing, s.IsAtWork = true, func() bool { return true } }, false},
	} {
		s := FirstStart{
			Habits: c.habits, SinceLog: timers.Polls, SinceBusy: timers.Polls, SinceComputing: timers.Polls, BusyLimit: time.Minute, IsAtWork: func() bool { return false },
		}
		c.change(&s)
		if got := s.GoesOn(timers); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestHasBecomeBusy(t *testing.T) {
	for name, c := range map[string]struct {
		habits          Habits
		sinceHabit, cpu time.Duration
		want            bool
	}{
		"busy":               {Habits{Broker: true}, 0, 2 * BusyCPU, true},
		"idle":               {Habits{Broker: true}, 0, BusyCPU, false},
		"waits for work":     {Habits{Ports: 1}, 0, 2 * BusyCPU, false},
		"long after a habit": {Habits{Broker: true}, DefaultTimers.Stalled, 2 * BusyCPU, false},
	} {
		if got := c.habits.HasBecomeBusy(c.sinceHabit, func() time.Duration { return c.cpu }, DefaultTimers); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestIsAwaited(t *testing.T) {
	for name, c := range map[string]struct {
		state                      lifecycle.State
		wasReady, isReplaced, want bool
	}{
		"starts":   {state: lifecycle.Running, want: true},
		"ready":    {state: lifecycle.Running, wasReady: true},
		"paused":   {state: lifecycle.Paused, wasReady: true},
		"killed":   {state: lifecycle.Killed, wasReady: true, want: true},
		"replaced": {state: lifecycle.Killed, isReplaced: true},
		"finished": {state: lifecycle.Finished},
	} {
		if got := IsAwaited(c.state, c.wasReady, c.isReplaced); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestLaterStartIsReady(t *testing.T) {
	const patience = 10 * time.Second
	usual := Habits{Ports: 1, Broker: true, Topics: []string{"orders", "refunds"}, Servers: []string{"DB"}, Subscriptions: 1}
	for name, c := range map[string]struct {
		change func(*LaterStart) // of a process that has repeated its habits
		want   bool
	}{
		"all habits":       {func(*LaterStart) {}, true},
		"a further topic":  {func(s *LaterStart) { s.Usual.Topics = []string{"orders"} }, true},
		"needs no broker":  {func(s *LaterStart) { s.Usual.Broker, s.Traffic.Broker = false, false }, true},
		"needs no port":    {func(s *LaterStart) { s.Usual.Ports, s.Ports = 0, nil }, true},
		"dead":             {func(s *LaterStart) { s.IsAlive, s.SinceStart = false, MaxBusyStart }, false},
		"no broker":        {func(s *LaterStart) { s.Traffic.Broker, s.Ports = false, nil }, false},
		"lacks a topic":    {func(s *LaterStart) { s.Traffic.Topics = []string{"orders"} }, false},
		"lacks a server":   {func(s *LaterStart) { s.Traffic.Servers = nil }, false},
		"no subscription":  {func(s *LaterStart) { s.Traffic.Subscriptions = 0 }, false},
		"lacks a port":     {func(s *LaterStart) { s.Usual.Ports = 2 }, false},
		"no sign yet":      {func(s *LaterStart) { s.Traffic, s.SinceSign = Habits{}, time.Hour }, false},
		"silent for long":  {func(s *LaterStart) { s.Traffic, s.SinceStart, s.SinceSign = Habits{}, patience, patience }, true},
		"busy for a while": {func(s *LaterStart) { s.Traffic, s.SinceStart = Habits{}, time.Minute }, false},
		"busy for ever":    {func(s *LaterStart) { s.Traffic, s.SinceStart = Habits{}, MaxBusyStart }, true},
	} {
		s := LaterStart{IsAlive: true, Usual: usual, Traffic: usual, Ports: func() int { return 1 }}
		c.change(&s)
		if got := s.IsReady(patience); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestPeerIsStarting(t *testing.T) {
	timers := DefaultTimers
	busy, idle := func() bool { return true }, func() bool { return false }
	for name, c := range map[string]struct {
		peer Peer
		want bool
	}{
		"just started":             {Peer{IsAlive: true}, true},
		"idle":                     {Peer{IsAlive: true, SinceStart: timers.Polls, IsBusy: idle}, false},
		"idle and older":           {Peer{IsAlive: true, IsOlder: true, SinceStart: timers.Polls}, true},
		"idle for long":            {Peer{IsAlive: true, IsOlder: true, SinceStart: timers.Stalled, IsBusy: idle}, false},
		"busy":                     {Peer{IsAlive: true, SinceStart: MaxBusyStart, IsBusy: busy}, true},
		"busy for ever":            {Peer{IsAlive: true, SinceStart: MaxBusyStart + 1, IsBusy: busy}, false},
		"exits, too":               {Peer{IsAlive: true, HasExited: true}, false},
		"has exited and is down":   {Peer{IsOlder: true, HasExited: true}, false},
		"has exited and now lives": {Peer{IsAlive: true, IsOlder: true, HasExited: true}, true},
		"lacks a habit":            {Peer{IsAlive: true, HasHabits: true, SinceStart: time.Minute}, true},
		"ready":                    {Peer{IsAlive: true, HasHabits: true, WasReady: true}, false},
		"killed":                   {Peer{HasHabits: true, WasReady: true}, true},
	} {
		if got := c.peer.IsStarting(timers); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

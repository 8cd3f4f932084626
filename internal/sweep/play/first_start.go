package play

import (
	"slices"
	"time"

	"github.com/fencepostmq/fencepost/internal/sweep/model/recording"
	"github.com/fencepostmq/fencepost/internal/sweep/play/stage"
	"github.com/fencepostmq/fencepost/internal/sweep/program/pace"
	"github.com/fencepostmq/fencepost/internal/text"
)

// FirstStart starts a program of which nothing is known, and gives it no input. It creates each topic that the program asks for.
// Survey.Unknown gets those topics, and Survey.Habits what the program has done. atEnd is called while the program still runs.
func FirstStart(atEnd func()) *Script {
	return surveying(func(p *Player) {
		s, t := p.Stage, p.Spec.Timers
		survey := &recording.Survey{Habits: map[string]pace.Habits{}}
		p.Rec.Survey = survey
		p.clock.start()
		p.startProcesses()
		changed, habits := time.Now(), pace.Habits{}
		p.Await(func(v *stage.Snapshot) bool {
			for _, topic := range p.unknownTopics(&v.State) {
				if !slices.Contains(survey.Unknown, topic) {
					survey.Unknown, changed = append(survey.Unknown, topic), time.Now()
					_ = s.Kafka.CreateTopic(topic, -1, nil) // the program may have created it meanwhile
				}
			}
			if now := s.HabitsOf(s.Reader, &v.State); now.Count() > habits.Count() || v.Joining > 0 {
				habits, changed = now, time.Now()
			}
			if len(habits.Topics) > 0 {
				return time.Since(changed) >= t.Flush
			}
			busy, _ := s.Reader.LastBusy()
			if habits.Broker { // an idle client of KafkaJS wakes up each millisecond
				return time.Since(changed) >= t.Silent || min(time.Since(changed), time.Since(s.Reader.LastComputing())) >= t.Stalled
			}
			return min(time.Since(changed), time.Since(busy)) >= t.Stalled
		})
		survey.Habits[s.Reader.Name] = habits
		survey.Partitions = s.Kafka.Trace.State().Created
		for _, topic := range s.Kafka.Server.Topics() { // a client may create the topic that it asks for
			if s.Outputs.IsOutput(topic) {
				survey.Unknown = text.AppendNew(survey.Unknown, topic)
			}
		}
		atEnd()
		p.Stop(stopDone)
	})
}

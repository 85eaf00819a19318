package operations

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/usage"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/turn"
)

const (
	turnUsageInterval = time.Minute / 2
	// staleMeetingAge is when a meeting that has moved to another node is forgotten.
	staleMeetingAge = 7 * 24 * time.Hour
)

// usageCounter turns the events of meetings and TURN into usage. Other features add to the Recorder.
type usageCounter struct {
	*usage.Recorder

	mu sync.Mutex
	// starts holds the earliest join of the participants that have left each running meeting. Unlike
	// the start event, that is also known to a process that has taken the meeting over.
	starts map[string]time.Time
	pruned time.Time

	turnMu    sync.Mutex
	turnStats func() turn.Stats // nil while TURN does not run
	turnBytes uint64            // already counted
}

func (u *usageCounter) countMeetingEvent(e signaling.LifeEvent) {
	u.mu.Lock()
	defer u.mu.Unlock()
	switch e.Type {
	case signaling.MeetingStarted:
		u.Add(usage.Meetings, e.At, 1)
		delete(u.starts, e.Room)
	case signaling.ParticipantJoined:
		u.Add(usage.Participants, e.At, 1)
		u.MarkActive(e.Who.Account, e.At)
	case signaling.ParticipantLeft:
		u.AddDuration(usage.ParticipantSeconds, e.At, e.For)
		joined := e.At.Add(-e.For)
		if start, ok := u.starts[e.Room]; !ok || joined.Before(start) {
			u.starts[e.Room] = joined
		}
	case signaling.MeetingEnded:
		if start, ok := u.starts[e.Room]; ok {
			u.AddDuration(usage.MeetingSeconds, e.At, e.At.Sub(start))
			delete(u.starts, e.Room)
		}
		if e.At.Sub(u.pruned) > time.Hour {
			u.pruned = e.At
			maps.DeleteFunc(u.starts, func(_ string, start time.Time) bool { return e.At.Sub(start) > staleMeetingAge })
		}
	}
}

// countTURNTraffic returns a task that adds the growth of the TURN server's byte counters.
func (u *usageCounter) countTURNTraffic(stats func() turn.Stats) func(context.Context) error {
	u.turnMu.Lock()
	defer u.turnMu.Unlock()
	u.turnStats, u.turnBytes = stats, sumRelayedBytes(stats())
	return func(ctx context.Context) error {
		tick := time.NewTicker(turnUsageInterval)
		defer tick.Stop()
		for ctx.Err() == nil {
			select {
			case <-tick.C:
			case <-ctx.Done():
			}
			u.sampleTURN()
		}
		u.turnMu.Lock()
		defer u.turnMu.Unlock()
		u.turnStats = nil
		return nil
	}
}

func (u *usageCounter) sampleTURN() {
	u.turnMu.Lock()
	defer u.turnMu.Unlock()
	if u.turnStats == nil {
		return
	}
	if total := sumRelayedBytes(u.turnStats()); total > u.turnBytes {
		u.Add(usage.TURNBytes, time.Now(), int64(total-u.turnBytes))
		u.turnBytes = total
	}
}

func sumRelayedBytes(s turn.Stats) uint64 {
	return s.Up.Bytes + s.Down.Bytes + s.OffloadedUp.Bytes + s.OffloadedDown.Bytes
}

// newUsageReader returns the admin API's source of reports.
func newUsageReader(u *usageCounter, database *store.Monitor) adminops.UsageReader {
	return func(ctx context.Context, first, last time.Time) (report adminops.UsageReport, err error) {
		u.sampleTURN()
		err = database.Do(ctx, func(ctx context.Context) error {
			days, period, err := u.ReadReport(ctx, database, first, last)
			report = adminops.UsageReport{Total: toAdminUsage(period)}
			for i, day := range days {
				report.Days = append(report.Days, adminops.UsageDay{Date: first.AddDate(0, 0, i).Format(time.DateOnly), Usage: toAdminUsage(day)})
			}
			return err
		})
		return report, err
	}
}

func toAdminUsage(t usage.Totals) adminops.Usage {
	toMinutes := func(seconds usage.Counter) int64 { return (t.Counters[seconds] + 59) / 60 }
	return adminops.Usage{
		Meetings: t.Counters[usage.Meetings], MeetingMinutes: toMinutes(usage.MeetingSeconds),
		Participants: t.Counters[usage.Participants], ParticipantMinutes: toMinutes(usage.ParticipantSeconds),
		Calls: t.Counters[usage.Calls], CallMinutes: toMinutes(usage.CallSeconds),
		Messages: t.Counters[usage.Messages], ActiveUsers: t.Accounts, TURNBytes: t.Counters[usage.TURNBytes],
	}
}

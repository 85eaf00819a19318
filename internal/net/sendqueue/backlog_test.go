package sendqueue_test

import (
	"log/slog"
	"net"
	"testing"
	"testing/synctest"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/sendqueue"
)

func TestStalledStreamsShareABudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backlog := budget.New(512<<10, slog.New(slog.DiscardHandler))
		var queues []*sendqueue.Queue
		for range 10 {
			conn, _ := net.Pipe()
			q := sendqueue.New(conn, sendqueue.Config{Backlog: backlog})
			for q.Put(make([]byte, 1000)) {
				synctest.Wait()
			}
			queues = append(queues, q)
		}
		open := 0
		for _, q := range queues {
			if q.Put() {
				open++
			}
			_ = q.Close()
		}
		if st := backlog.Stats(); open == 0 || open > 2 || st.Evicted != uint64(10-open) || st.Bytes != 0 {
			t.Errorf("%d streams were open; %+v", open, st)
		}
	})
}

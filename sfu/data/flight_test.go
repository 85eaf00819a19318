package data

import (
	"fmt"
	"net"
	"testing"
	"testing/synctest"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestStalledReceiversTakeOnlyTheirShares(t *testing.T) {
	for _, isResumed := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			hub := NewHub(Config{TotalBytes: 8 << 20}, func(string, Closed) {})
			t.Cleanup(hub.Close)
			room, members := hub.Room("room"), make([]*Member, 8)
			for i := range members {
				conn, _ := net.Pipe()
				if isResumed {
					members[i] = must.Get(room.Resume(fmt.Sprint(i), "", conn, nil, encodeSampleMember()))(t)
				} else {
					members[i] = room.Join(fmt.Sprint(i), conn)
				}
				t.Cleanup(members[i].Close)
			}
			synctest.Wait()
			msg := &message{b: make([]byte, 60_000)}
			for _, stalled := range members[:4] {
				for stalled.maySend(msg) {
					stalled.addFlight(int64(len(msg.b)))
				}
			}
			if !members[4].maySend(msg) {
				t.Errorf("a healthy receiver waits (resumed: %t)", isResumed)
			}
		})
	}
}

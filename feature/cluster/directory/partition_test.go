package directory

import (
	"testing"
	"time"
)

func TestPartitionedRoomIsRefusedAtOnceAndFreedAtItsEnd(t *testing.T) {
	simulate(t, func(t *testing.T, c *testCluster) {
		c.a.start("room", 10)
		c.a.cut.Store(true)
		<-time.After(streamTimeout + heartbeatInterval)
		start := time.Now()
		if c.b.wantLocate("room", "", ErrPartitioned); time.Since(start) > 0 {
			t.Errorf("refused after %v", time.Since(start))
		}
		c.a.release("room", "a")
		<-time.After(time.Second)
		c.b.wantLocate("room", "b", nil)
	})
}

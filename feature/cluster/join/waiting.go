package join

import (
	"net"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

// maxWaiting limits the connections whose request has not arrived.
const maxWaiting = 256

// waitingList holds those connections. Anyone can open them, so they must not keep out a node that
// has a token.
type waitingList struct {
	mu    sync.Mutex
	conns []net.Conn // oldest first
}

// add makes room, if necessary, by ending the oldest connection of the source that has the most.
func (w *waitingList) add(c net.Conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.conns) >= maxWaiting {
		counts, most, victim := map[string]int{}, 0, 0
		for i, c := range slices.Backward(w.conns) {
			source := ratelimit.SourceOf(c.RemoteAddr().String()).String()
			if counts[source]++; counts[source] >= most {
				most, victim = counts[source], i
			}
		}
		w.conns[victim].SetDeadline(time.Unix(1, 0))
		w.conns = slices.Delete(w.conns, victim, victim+1)
	}
	w.conns = append(w.conns, c)
}

func (w *waitingList) remove(c net.Conn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.conns = slices.DeleteFunc(w.conns, func(other net.Conn) bool { return other == c })
}

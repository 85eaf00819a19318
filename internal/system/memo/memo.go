// Package memo lets the sessions of one process share the results of pure functions of public data,
// such as the verification of a signature.
//
// A SIP gateway has a session for each caller, and all those of a meeting get the same messages. Other
// processes would gain nothing, so a [Table] remembers nothing until [Enable] is called.
package memo

import (
	"crypto/sha256"
	"encoding/binary"
	"sync"
	"sync/atomic"
)

var enabled atomic.Bool

// Enable turns all tables of the process on.
func Enable() { enabled.Store(true) }

type digest [sha256.Size]byte

// Table holds the recent results of one function. It is safe for concurrent use.
type Table[V any] struct {
	// Size is the number of results that it is sure to keep. It keeps at most twice as many.
	Size int

	mu                sync.Mutex
	current, previous map[digest]V
}

// Compute returns the result of compute, which must depend only on the inputs. The result is shared, so
// nobody may change it. Errors are not remembered.
func (t *Table[V]) Compute(compute func() (V, error), inputs ...[]byte) (value V, err error) {
	if !enabled.Load() {
		return compute()
	}
	key := hashInputs(inputs)
	t.mu.Lock()
	value, isCurrent := t.current[key]
	older, isPrevious := t.previous[key]
	t.mu.Unlock()
	if isCurrent {
		return value, nil
	}
	if value = older; !isPrevious {
		if value, err = compute(); err != nil {
			return value, err
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.current == nil || len(t.current) >= t.Size {
		t.current, t.previous = map[digest]V{}, t.current
	}
	t.current[key] = value
	return value, nil
}

func hashInputs(inputs [][]byte) (key digest) {
	h := sha256.New()
	for _, input := range inputs {
		h.Write(binary.BigEndian.AppendUint64(key[:0], uint64(len(input))))
		h.Write(input)
	}
	h.Sum(key[:0])
	return key
}

// Package mono has the type of an instant on the packet path. Unlike time.Time it is a single word, and the
// operators <, min and max apply to it.
package mono

import (
	"math"
	"time"
)

// Time is a reading of a monotonic clock, in nanoseconds since that clock's origin. Readings are positive, so
// the zero Time can mean "not yet". Use Add and Sub for arithmetic, which keep instants and durations apart.
type Time int64

// Never is later than every reading. It is the deadline of something that has none.
const Never Time = math.MaxInt64

// Add returns the instant d after t.
func (t Time) Add(d time.Duration) Time { return t + Time(d) }

// Sub returns the time from u to t.
func (t Time) Sub(u Time) time.Duration { return time.Duration(t - u) }

// SinceOrigin returns the time from the clock's origin to t.
func (t Time) SinceOrigin() time.Duration { return time.Duration(t) }

// Truncate rounds t down to a multiple of d.
func (t Time) Truncate(d time.Duration) Time { return t - t%Time(d) }

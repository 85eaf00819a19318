package records

import "time"

// stamp is the moment at which a record was encoded. The record's deadlines are stored as distances
// from it, and become times of the monotonic clock again when they are decoded.
type stamp struct {
	wall   time.Time
	boot   [8]byte // identifies the machine's present boot; zero if that is unknown
	uptime time.Duration
}

// stampEncoding and stampDecoding read the clocks in the order in which a pause between the readings
// shortens a lifetime.
func stampEncoding() stamp {
	boot, uptime := readUptime()
	return stamp{time.Now(), boot, uptime}
}

func stampDecoding() stamp {
	now := time.Now()
	boot, uptime := readUptime()
	return stamp{now, boot, uptime}
}

// measureAge returns the time that has passed since an earlier stamp. It is not known if the wall clock
// is behind that stamp and no other clock covers both.
func (now stamp) measureAge(then stamp) (age time.Duration, known bool) {
	age = now.wall.Round(0).Sub(then.wall.Round(0))
	if now.boot == then.boot && now.boot != [8]byte{} {
		age = max(age, now.uptime-then.uptime)
	}
	return max(age, 0), age >= 0
}

package bwe

import (
	"math"
	"time"
)

// Bitrate is a data rate in bit/s.
type Bitrate float64

// Common bitrates.
const (
	Kbps      Bitrate = 1e3
	Mbps      Bitrate = 1e6
	Unlimited Bitrate = math.MaxInt64 // the budget of a path of which nothing is known
)

// RateOf returns the bitrate at which bytes take d.
func RateOf[N int | int64 | uint32](bytes N, d time.Duration) Bitrate {
	return Bitrate(bytes) * 8 * Bitrate(time.Second) / Bitrate(d)
}

// BytesIn returns the whole bytes that r carries in d.
func (r Bitrate) BytesIn(d time.Duration) int64 { return int64(r/8) * int64(d) / int64(time.Second) }

// TimeFor returns how long bytes take at r.
func (r Bitrate) TimeFor(bytes int64) time.Duration {
	return time.Duration(Bitrate(bytes) * 8 * Bitrate(time.Second) / r)
}

// Scale returns r multiplied by factor.
func (r Bitrate) Scale(factor float64) Bitrate { return r * Bitrate(factor) }

// Floor rounds r down to whole bits per second.
func (r Bitrate) Floor() Bitrate { return Bitrate(math.Floor(float64(r))) }

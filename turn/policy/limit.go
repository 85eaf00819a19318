package policy

import (
	"hash/maphash"
	"math"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"
)

// Bucket is a token bucket. One of no rate refuses nothing. It may be used by many goroutines.
type Bucket struct {
	mu    sync.Mutex
	rate  atomic.Uint64 // the bits of a float64, per second
	burst float64
	have  float64
	at    time.Time
}

// NewBucket makes a bucket that fills at rate per second and holds burst. It begins full.
func NewBucket(rate, burst float64) *Bucket {
	b := new(Bucket)
	b.SetRate(rate, burst)
	return b
}

// SetRate changes the rate and the size. A bucket that had no rate begins full.
func (b *Bucket) SetRate(rate, burst float64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.Rate() <= 0 {
		b.have = burst
	}
	b.rate.Store(math.Float64bits(rate))
	b.burst, b.have = burst, min(max(b.have, -burst), burst)
}

// Take takes n if that much is there, and says whether it was.
func (b *Bucket) Take(n float64, now time.Time) bool {
	if b == nil || b.Rate() <= 0 {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fill(now)
	if b.have < n {
		return false
	}
	b.have -= n
	return true
}

// Spend takes n though it may not be there, for what has happened already, and says whether it was.
func (b *Bucket) Spend(n float64, now time.Time) bool {
	if b == nil || b.Rate() <= 0 {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.debit(n, now)
	return b.have >= 0
}

// Overdraw is Spend, but returns the part of n that was not there.
func (b *Bucket) Overdraw(n float64, now time.Time) (excess float64) {
	if b == nil || b.Rate() <= 0 {
		return 0
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.debit(n, now)
}

func (b *Bucket) debit(n float64, now time.Time) (excess float64) {
	b.fill(now)
	excess = max(0, n-max(0, b.have))
	b.have = max(b.have-n, -b.burst) // a debt is paid within as long as a full bucket takes to fill
	return excess
}

// Rate returns how much comes back per second.
func (b *Bucket) Rate() float64 { return math.Float64frombits(b.rate.Load()) }

func (b *Bucket) fill(now time.Time) {
	if !b.at.IsZero() {
		b.have = min(b.burst, b.have+b.Rate()*max(0, now.Sub(b.at).Seconds()))
	}
	b.at = now
}

// full says whether nothing is to be remembered of the bucket.
func (b *Bucket) full(now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fill(now)
	return b.have >= b.burst
}

// Strangers bounds what is answered to those who have not proven who they are: each source, and all of them together. A source is
// an IPv4 address or an IPv6 network of 64 bits, which is one customer's.
type Strangers struct {
	mu    sync.Mutex
	each  float64
	most  int
	by    map[netip.Addr]*Bucket
	all   *Bucket
	rest  []*Bucket // shared by the sources that do not fit in by; nil until there is one
	seed  maphash.Seed
	swept time.Time
}

// NewStrangers answers each source so many times per second, and all of them so many unless all is 0. It remembers most sources.
func NewStrangers(each, all float64, most int) *Strangers {
	return &Strangers{
		each: each, most: most, by: make(map[netip.Addr]*Bucket), all: NewBucket(all, all), seed: maphash.MakeSeed(),
	}
}

// Take says whether one more request of that source is to be answered.
func (s *Strangers) Take(a netip.Addr, now time.Time) bool {
	if s.each <= 0 {
		return true
	}
	return s.bucketOf(a, now).Take(1, now) && s.all.Take(1, now)
}

func (s *Strangers) bucketOf(a netip.Addr, now time.Time) *Bucket {
	a = plain(a)
	if a.Is6() {
		p, _ := a.Prefix(64) // never fails for a valid length
		a = p.Addr()
	}
	s.mu.Lock()
	b := s.by[a]
	if b == nil {
		s.sweep(now)
		if len(s.by) >= s.most {
			b = s.selectSharedBucket(a)
		} else {
			b = NewBucket(s.each, 5*s.each)
			s.by[a] = b
		}
	}
	s.mu.Unlock()
	return b
}

// selectSharedBucket spreads the sources that do not fit in the table over many buckets. With only one, a
// flood from forged addresses would lock out every new source as soon as it had filled the table.
func (s *Strangers) selectSharedBucket(a netip.Addr) *Bucket {
	if s.rest == nil {
		s.rest = make([]*Bucket, 1+s.most/8)
		for i := range s.rest {
			s.rest[i] = NewBucket(s.each, 5*s.each)
		}
	}
	return s.rest[maphash.Comparable(s.seed, a)%uint64(len(s.rest))]
}

// sweep forgets the sources that have been quiet. It looks no more than once a second: a flood must not make it the work.
func (s *Strangers) sweep(now time.Time) {
	if now.Sub(s.swept) < time.Second {
		return
	}
	s.swept = now
	for a, b := range s.by {
		if b.full(now) {
			delete(s.by, a)
		}
	}
}

package ratelimit

import (
	"testing"
	"time"

	"golang.org/x/time/rate"
)

func TestKeyedRefusesWhenFull(t *testing.T) {
	buckets, now := NewBuckets[int](2, rate.Every(10*time.Second), 1), time.Now()
	for key := range 2 {
		if !buckets.Get(key, now).AllowN(now, 1) || buckets.Get(key, now).AllowN(now, 1) {
			t.Errorf("key %d does not have a burst of 1", key)
		}
	}
	if buckets.Get(2, now.Add(5*time.Second)) != nil || buckets.Get(0, now) == nil {
		t.Error("a full table must refuse a new key and keep the others")
	}
	if buckets.Get(2, now.Add(10*time.Second)) == nil || buckets.Len() != 1 {
		t.Errorf("%d entries after the buckets have refilled", buckets.Len())
	}
}

func TestKeyedEvictsWhenFull(t *testing.T) {
	type entry struct{ inUse bool }
	var examined int
	table, now := Keyed[int, entry]{
		MaxKeys: 10, New: func() *entry { return &entry{} }, CanEvict: func(e *entry) bool { return !e.inUse },
		IsIdle: func(*entry, time.Time) bool { examined++; return false },
	}, time.Now()
	for key := range 1000 {
		table.Get(key, now.Add(time.Duration(key)*2*time.Millisecond)).inUse = key < 5
	}
	for key := range 5 {
		if table.Find(key) == nil {
			t.Errorf("key %d was evicted while in use", key)
		}
	}
	if table.Len() != 10 || examined > 20 {
		t.Errorf("%d entries, %d examined by sweeps in two seconds", table.Len(), examined)
	}
}

func TestKeyedRemovesIdleEntriesBeforeItIsFull(t *testing.T) {
	buckets, now := NewBuckets[int](1000, rate.Every(time.Hour), 1), time.Now()
	buckets.Get(0, now).AllowN(now, 1)
	buckets.Get(1, now)
	buckets.Get(2, now.Add(sweepInterval))
	if buckets.Find(0) == nil || buckets.Find(1) != nil {
		t.Error("exactly the idle entry must be removed")
	}
}

package turn

import "sync"

// clientIndex finds an allocation by its client's 5-tuple. Every packet is looked up, so reading takes no lock.
type clientIndex struct{ allocations sync.Map }

func (x *clientIndex) get(k fiveTuple) *allocation {
	found, _ := x.allocations.Load(k)
	a, _ := found.(*allocation)
	return a
}

// set removes the entry for nil.
func (x *clientIndex) set(k fiveTuple, a *allocation) {
	if a == nil {
		x.allocations.Delete(k)
	} else {
		x.allocations.Store(k, a)
	}
}

package bwe

import "github.com/sotto-edge/sotto/internal/system/prefetch"

// ListMemory adds to a list the memory that e uses for every packet that is sent. e may be nil.
func ListMemory(l *prefetch.List, e *Estimator) {
	if e != nil {
		prefetch.AddFields(l, &e.started, &e.probe.state)
	}
}

// PrefetchRecord requests the record of the next packet that is sent. e may be nil.
func PrefetchRecord(e *Estimator) {
	if e != nil && e.history.ring != nil {
		prefetch.Object(slot(e.history.ring, e.history.next))
	}
}

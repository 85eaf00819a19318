package sfu

import (
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/internal/format/plain"
)

// trailerField declares state in the trailer of a Handover. On the wire, a field is its tag, its flag
// and a blob, and the tag 0 ends the trailer.
type trailerField struct {
	tag int // a released field keeps its tag and its encoding
	// required makes a node that does not know the field refuse the Handover, instead of skipping the
	// field. State about keys, counters or admission is always required.
	required bool
	isSet    func(*conferenceState) bool // false omits the field, whose state is then zero
	code     func(*plain.Coder, *conferenceState)
}

// trailerFields are the fields that this version knows. Add new state here.
var trailerFields = []trailerField{
	declareEndpointField(1, false, (*plain.Coder).Bool, func(e *endpointState) *bool { return &e.Peer.Extensions.AudioLacksTransportCC }),
	declareEndpointField(2, false, plain.Int[uint64], func(e *endpointState) *uint64 { return &e.WasSimulcast }),
}

// declareEndpointField declares a field with one value for each endpoint.
func declareEndpointField[T comparable](tag int, required bool, code func(*plain.Coder, *T), locate func(*endpointState) *T) trailerField {
	isSet := func(s *conferenceState) bool {
		var zero T
		for i := range s.Endpoints {
			if *locate(&s.Endpoints[i]) != zero {
				return true
			}
		}
		return false
	}
	return trailerField{tag, required, isSet, func(c *plain.Coder, s *conferenceState) {
		for i := range s.Endpoints {
			code(c, locate(&s.Endpoints[i]))
		}
	}}
}

func (s *conferenceState) writeTrailer(w *plain.Coder) {
	for _, f := range trailerFields {
		if f.isSet(s) {
			plain.Int(w, &f.tag)
			w.Bool(&f.required)
			codeNested(w, 256*len(s.Endpoints), func(c *plain.Coder) { f.code(c, s) })
		}
	}
	plain.Int(w, new(0))
}

// readTrailer returns an error for an unknown required field, and leaves malformed input to r.Err.
func (s *conferenceState) readTrailer(r *plain.Coder) error {
	for {
		var read trailerField
		if plain.Int(r, &read.tag); read.tag == 0 {
			return nil
		}
		r.Bool(&read.required)
		switch i := slices.IndexFunc(trailerFields, func(f trailerField) bool { return f.tag == read.tag }); {
		case i >= 0:
			codeNested(r, 0, func(c *plain.Coder) { trailerFields[i].code(c, s) })
		case read.required:
			return fmt.Errorf("the required field %d is unknown: upgrade this node", read.tag)
		default:
			r.Blob(new([]byte))
		}
	}
}

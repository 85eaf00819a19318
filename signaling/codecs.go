package signaling

import (
	"slices"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// declaresAV1 reports whether a client has decoded encrypted AV1. The roster passes that on to those who share a screen.
func declaresAV1(join *wire.Join) bool { return slices.Contains(join.Features, "av1") }

var codecFields = []checkpointField{
	declareSessionField("av1/", asFlag, func(s *Session) *bool { return &s.principal.decodesAV1 }),
}

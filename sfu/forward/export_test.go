package forward

import "github.com/sotto-edge/sotto/sfu/bwe"

// MeasureLayer returns the bitrate with which a layer is allocated.
func MeasureLayer(t *Track, layer int) bwe.Bitrate { return t.layers[layer].meter.total() }

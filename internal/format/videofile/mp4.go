package videofile

import (
	"encoding/binary"
	"errors"
	"iter"
	"math"
)

// The boxes are those of ISO/IEC 14496-12. A full box begins with a version and three bytes of flags.

const boxHeaderBytes = 8

var errNotFragmented = errors.New("videofile: the input is not a fragmented MP4 file")

// listBoxes yields the bodies of the boxes of one kind, up to the first malformed box.
func listBoxes(data []byte, kind string) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for len(data) >= boxHeaderBytes {
			size := int64(binary.BigEndian.Uint32(data))
			if size < boxHeaderBytes || size > int64(len(data)) || string(data[4:boxHeaderBytes]) == kind && !yield(data[boxHeaderBytes:size]) {
				return
			}
			data = data[size:]
		}
	}
}

// findBox returns the body of the first box at a path, or nil.
func findBox(data []byte, path ...string) []byte {
	if len(path) == 0 {
		return data
	}
	for body := range listBoxes(data, path[0]) {
		return findBox(body, path[1:]...)
	}
	return nil
}

// readAfterTimes returns the field that follows the creation and modification times of a tkhd or
// mdhd box, or 0.
func readAfterTimes(body []byte) uint32 {
	offset := 12
	if len(body) > 0 && body[0] == 1 {
		offset = 20
	}
	if len(body) < offset+4 {
		return 0
	}
	return binary.BigEndian.Uint32(body[offset:])
}

type track struct {
	id        uint32
	timescale uint32 // ticks per second
}

func parseFirstTrack(moov []byte) (track, error) {
	t := track{readAfterTimes(findBox(moov, "trak", "tkhd")), readAfterTimes(findBox(moov, "trak", "mdia", "mdhd"))}
	if t.timescale == 0 || findBox(moov, "mvex") == nil {
		return track{}, errNotFragmented
	}
	return t, nil
}

// parseStart returns the track's decode time at the start of a fragment, if it has samples there.
func (t track) parseStart(moof []byte) (ms uint32, ok bool) {
	for traf := range listBoxes(moof, "traf") {
		header, times := findBox(traf, "tfhd"), findBox(traf, "tfdt")
		if len(header) < 8 || binary.BigEndian.Uint32(header[4:]) != t.id || len(times) < 8 {
			continue
		}
		ticks := uint64(binary.BigEndian.Uint32(times[4:]))
		if times[0] == 1 && len(times) >= 12 {
			ticks = binary.BigEndian.Uint64(times[4:])
		}
		return uint32(min(float64(ticks)*1000/float64(t.timescale), math.MaxUint32)), true
	}
	return 0, false
}

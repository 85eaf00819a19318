package record

import (
	"slices"
	"testing"
)

func TestEncryptedTrackGetsEarlyKeyFrames(t *testing.T) {
	var r raw
	var seconds []int64
	for second := range int64(100) {
		if pos := second * 1e9; r.needsKeyFrame(&packet{}, pos) {
			seconds = append(seconds, second)
			r.needsKeyFrame(&packet{key: true}, pos)
			r.needsKeyFrame(&packet{key: true}, pos) // another packet of the same frame
		}
	}
	if want := []int64{0, 2, 6, 14, 30, 60, 90}; !slices.Equal(seconds, want) {
		t.Errorf("key frames at %v s, want %v", seconds, want)
	}
}

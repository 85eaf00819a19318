package record_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/sfu/tap"
)

// monitor collects each report as the second of the recording and the list.
type monitor struct{ reports []string }

func (*monitor) RecordingFails(*record.Recording, record.Reason) {}

func (m *monitor) ReportUnrecorded(r *record.Recording, tracks []string) {
	m.reports = append(m.reports, fmt.Sprint(time.Since(r.StartedAt()).Round(time.Second), tracks))
}

func TestReportUnrecorded(t *testing.T) {
	plain, encrypted := newSignal(t), encryptSignal(t, 3, 0, 5*sec)
	for _, tt := range []struct {
		name, source string
		declared     bool
		seconds      string // one letter each: plaintext, ciphertext, DTX, mute, unmute, end, or "." for nothing
		want         []string
	}{
		{"no packets", "microphone", false, "........", []string{"4s [t]"}},
		{"no video", "camera", false, "........", []string{"4s [t]"}},
		{"packets stop", "microphone", false, "pp.......pp", []string{"6s [t]", "9s []"}},
		{"ciphertext", "microphone", false, "cccccccpp", []string{"4s [t]", "7s []"}},
		{"ciphertext after no packets", "microphone", false, ".......cpp", []string{"4s [t]", "8s []"}},
		{"short ciphertext", "microphone", false, "ccpppppp", nil},
		{"recovery right after the report", "microphone", false, "....cppp", []string{"4s [t]", "6s []"}},
		{"declared encrypted", "microphone", true, "cccccc......", []string{"10s [t]"}},
		{"DTX", "microphone", false, "pddddddd", nil},
		{"muted", "microphone", false, "m......u......m.", []string{"11s [t]", "14s []"}},
		{"ended", "camera", false, ".e......", nil},
		{"static screen", "screen", false, "........", nil},
		{"silent screen audio", "screen-audio", false, "p......cpp", nil},
		{"encrypted screen audio", "screen-audio", false, "cccccc", []string{"4s [t]"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := new(monitor)
				rec := start(t, newRecorder(t, record.Config{}), record.Options{Owner: m})
				o := record.TrackOptions{ID: "t", Source: tt.source, Kind: rtp.KindAudio, Encrypted: tt.declared, Epoch: rec.StartedAt()}
				if tt.source == "camera" || tt.source == "screen" {
					o.Kind = rtp.KindVideo
				}
				s := newStream(rec.Add(o), rtp.Opus, 0)
				notes := map[byte]tap.Kind{'m': tap.Muted, 'u': tap.Unmuted, 'e': tap.End}
				for i := range 50 * len(tt.seconds) {
					at, letter := int64(i)*20*ms, tt.seconds[i/50]
					switch kind, isNote := notes[letter]; {
					case isNote && i%50 == 0:
						s.note(kind, at)
					case letter == 'p', letter == 'd' && i%20 == 0:
						s.send(at, plain.Sounds[i%250], false)
					case letter == 'c':
						s.send(at, encrypted.Sounds[i%250], false)
					}
					time.Sleep(20 * time.Millisecond)
				}
				rec.Finish(record.Stopped)
				<-rec.Done()
				if !slices.Equal(m.reports, tt.want) {
					t.Errorf("got %q, want %q", m.reports, tt.want)
				}
			})
		})
	}
}

func TestTrackLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := new(monitor)
		rec := start(t, newRecorder(t, record.Config{}), record.Options{Owner: m})
		addTracks := func(participant string, n int) (added int) {
			for range n {
				if ring := rec.Add(record.TrackOptions{ID: participant, Participant: participant, Kind: rtp.KindAudio, Epoch: rec.StartedAt()}); ring != nil {
					ring.Put(&tap.Record{Kind: tap.End})
					added++
				}
			}
			time.Sleep(100 * time.Millisecond)
			return added
		}
		if added := addTracks("restless", 2000); added != 1024 {
			t.Errorf("one participant has %d tracks", added)
		}
		for i := range 100 { // a camera and a microphone, into and out of 10 breakout rooms
			if added := addTracks(fmt.Sprint(i), 42); added != 42 {
				t.Fatalf("participant %d has %d tracks", i, added)
			}
		}
		rec.Finish(record.Stopped)
		<-rec.Done()
		if want := []string{"0s [restless]"}; !slices.Equal(m.reports, want) {
			t.Errorf("got %q, want %q", m.reports, want)
		}
	})
}

package forward_test

import (
	"testing"
	"time"

	pionrtcp "github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu/forward"
)

func TestSpeakerLearnsLossOfListenerWithoutRED(t *testing.T) {
	for name, c := range map[string]struct {
		hasRED, sendsRED, mirrored bool
		lost, want                 uint8
	}{
		"no RED":                    {lost: 20, want: 20},
		"on another shard":          {mirrored: true, lost: 20, want: 20},
		"a false report":            {lost: 255, want: 26},
		"a single packet":           {lost: 1},
		"RED":                       {hasRED: true, sendsRED: true, lost: 20},
		"only the listener has RED": {hasRED: true, lost: 20, want: 20},
		"only the speaker has RED":  {sendsRED: true, lost: 20, want: 20},
		"RED on another shard":      {hasRED: true, sendsRED: true, mirrored: true, lost: 20},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t, 64)
			speaker, shard, codecs := p.a.join(1, theirs), p.a, []forward.CodecMap{opus}
			publish, speech := speaker.audio, []byte("speech")
			if c.sendsRED {
				publish, speech = speaker.redundantAudio, twice("earlier", "speech")
			}
			track, microphone := publish("0", micSSRC)
			if c.mirrored {
				track, shard = p.mirror(track).Track(), p.b
			}
			if c.hasRED {
				codecs = append(codecs, forward.CodecMap{Codec: rtp.RED, PayloadType: 63})
			}
			listener := shard.join(2, ours)
			listener.slot(1, rtp.KindAudio, codecs...).Bind(track, shard.now)
			speakFor := func(d time.Duration) (lastReported uint8) {
				for ; d > 0; d -= 100 * ms {
					p.push(microphone, speech)
					p.run(95 * ms)
				}
				all := reports[*pionrtcp.ReceiverReport](speaker)
				return all[len(all)-1].Reports[0].FractionLost
			}
			speakFor(2 * sec)
			listener.report(&pionrtcp.ReceiverReport{Reports: []pionrtcp.ReceptionReport{{SSRC: 1001, FractionLost: c.lost}}})
			if got := speakFor(2 * sec); got != c.want {
				t.Errorf("reported %d/256, want %d", got, c.want)
			}
			if got := speakFor(16 * sec); got != 0 {
				t.Errorf("still reported %d/256", got)
			}
		})
	}
}

package capacity

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/quantile"
	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	reactionsPerSecond = 10
	// recoveryTime is how long media is observed after the kill. It is also the longest gap that is reported.
	recoveryTime = 5 * time.Second
)

// measureFailover returns to the last step at full quality, and kills the node of the meetings.
func (r *run) measureFailover(ctx context.Context) (*failover, error) {
	r.removeParticipants(r.result.Participants)
	out := &failover{Participants: len(r.participants)}
	err := errors.Join(r.awaitVideo(ctx), r.target.WaitUntilProtected(ctx))
	if err == nil {
		out.ReactionReplication, err = r.measureReactions(ctx)
	}
	if err != nil {
		return nil, err
	}
	for _, p := range r.participants {
		p.transport.socket.TakeGaps()
	}
	r.progress("killing the node of %d participants", len(r.participants))
	if err := errors.Join(r.target.KillOwner(), runner.Sleep(ctx, recoveryTime)); err != nil {
		return nil, err
	}
	var audio, video quantile.Samples
	for _, p := range r.participants {
		audioGap, videoGap := p.transport.socket.TakeGaps()
		audio, video = append(audio, audioGap.Seconds()), append(video, videoGap.Seconds())
		out.Lost += countIf(max(audioGap, videoGap) > recoveryTime-time.Second)
	}
	out.AudioGapP99, out.VideoGapP50, out.VideoGapP99 = audio.At(0.99), video.At(0.5), video.At(0.99)
	return out, nil
}

// measureReactions returns the bit rate of replication while the participants take turns to react.
func (r *run) measureReactions(ctx context.Context) (float64, error) {
	before, err := r.target.ReadUsage(ctx)
	for i := 0; err == nil && time.Since(before.At) < r.Duration; i++ {
		err = errors.Join(r.participants[i%len(r.participants)].session.Send(&wire.React{Emoji: "👍"}), runner.Sleep(ctx, time.Second/reactionsPerSecond))
	}
	if err != nil {
		return 0, err
	}
	after, err := r.target.ReadUsage(ctx)
	return after.MeasureReplication(before), err
}

package sfu

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// RecordOptions say how a conference is recorded.
type RecordOptions struct {
	By        string // who asked for it, for the manifest
	Encrypted bool   // every track is end-to-end encrypted, and is stored as raw packets
}

// Recording is the state of a conference's recording.
type Recording struct {
	ID        string // of the folder that it is written into
	StartedAt time.Time
	Active    bool
	By        string
	Reason    string // why it ended, as the manifest has it
	Bytes     int64
	Tracks    int
	Lost      uint64 // packets that were not written
}

// StartRecording begins to record what everybody publishes. EventRecording says so.
func (c *Conference) StartRecording(ctx context.Context, o RecordOptions) (Recording, error) {
	conf, err := c.node.enter(ctx, c.id, false)
	if err != nil {
		return Recording{}, err
	}
	defer conf.leave()
	return conf.record(o, nil)
}

// StopRecording ends the recording and returns when it is on disk.
func (c *Conference) StopRecording(ctx context.Context) (Recording, error) {
	conf, err := c.node.enter(ctx, c.id, false)
	if err != nil {
		return Recording{}, err
	}
	r := conf.recording
	if r == nil {
		conf.leave()
		return Recording{}, ErrNotRecording
	}
	by := conf.recordedAs.By
	conf.stopRecording(record.Stopped)
	conf.leave()
	select {
	case <-r.Done():
	case <-ctx.Done(): // it ends all the same
		return Recording{}, ctx.Err()
	}
	return recordingState(r, by, false), nil
}

// HoldRecording sets whether a recording, and with it the conference, continues after the last endpoint
// has left. The setting is not part of a Handover, but a Standby's conference accepts it.
func (c *Conference) HoldRecording(ctx context.Context, held bool) error {
	conf, err := c.node.enter(ctx, c.id, false)
	if err != nil {
		return err
	}
	defer conf.leave()
	conf.held = held
	return nil
}

// Recording returns how the recording fares, ErrNotRecording if there is none.
func (c *Conference) Recording(ctx context.Context) (Recording, error) {
	conf, err := c.node.enter(ctx, c.id, false)
	if err != nil {
		return Recording{}, err
	}
	defer conf.leave()
	if conf.recording == nil {
		return Recording{}, ErrNotRecording
	}
	return recordingState(conf.recording, conf.recordedAs.By, true), nil
}

// RefreshRecording asks for a key frame of each encrypted video track in the recording, which is
// needed after frames that the recording has no key for.
func (c *Conference) RefreshRecording(ctx context.Context) error {
	conf, err := c.node.enter(ctx, c.id, false)
	if err != nil {
		return err
	}
	defer conf.leave()
	if conf.recording == nil {
		return ErrNotRecording
	}
	conf.recording.RequestKeyFrames()
	return nil
}

func recordingState(r *record.Recording, by string, active bool) Recording {
	i := r.Info()
	return Recording{ID: i.ID, StartedAt: i.StartedAt, Active: active, By: by, Bytes: i.Bytes, Tracks: i.Tracks, Lost: i.Lost}
}

// record begins to record, from the next packet of every track on.
func (c *conference) record(o RecordOptions, after *record.Predecessor) (Recording, error) {
	switch {
	case c.node.cfg.Recorder == nil:
		return Recording{}, ErrNoRecorder
	case c.away:
		return Recording{}, ErrAway
	case c.recording != nil:
		return Recording{}, ErrRecording
	}
	r, err := c.node.cfg.Recorder.Start(record.Options{Conference: c.id, By: o.By, Encrypted: o.Encrypted, Owner: recordingOwner{c}, Continues: after})
	if errors.Is(err, record.ErrNoRoom) {
		return Recording{}, fmt.Errorf("%w: %w", ErrTooMany, err)
	}
	if err != nil {
		return Recording{}, fmt.Errorf("sfu: %w", err)
	}
	c.recording, c.recordedAs = r, o
	for _, p := range c.publications {
		c.tap(p)
	}
	state := recordingState(r, o.By, true)
	c.emit(Event{Type: EventRecording, Recording: &state})
	return state, nil
}

// continueRecording starts a recording in place of the one that the previous owner made. If that is
// impossible, EventRecording says that the recording has ended.
func continueRecording(c *conference, was *recordingHandover) {
	after := &record.Predecessor{ID: was.ID, CheckpointAt: time.Unix(0, was.CheckpointAt)}
	if _, err := c.record(was.RecordOptions, after); err != nil {
		c.node.log.Warn("recording not continued after takeover", "conference", c.id, "recording", was.ID, "error", err)
		c.emit(Event{Type: EventRecording, Recording: &Recording{ID: was.ID, By: was.By, Reason: string(record.Moved)}})
	}
}

// tap has a publication recorded, if the conference is and there is something to record yet.
func (c *conference) tap(p *publication) {
	if c.recording == nil || p.media == nil {
		return
	}
	s, media := p.owner.shard, p.media
	keys := &tapKeys{shard: s}
	if e := c.endpoints[p.owner.id]; e != nil && p.owner == &e.publisher {
		keys.session = e.transport.id
	}
	ring := c.recording.Add(record.TrackOptions{
		ID: string(p.id), Participant: string(p.owner.id), Name: p.owner.label, Source: string(p.source), Kind: p.source.Kind(),
		Encrypted: p.encrypted, Epoch: c.node.epoch, Keys: keys, Breakout: p.owner.group.name,
	})
	if ring == nil {
		s.post(media.Untap) // an earlier tap is that of another group
		return
	}
	s.post(func(now mono.Time) { keys.tap = media.Tap(ring, now) })
}

// tapKeys lets the recorder ask for key frames.
type tapKeys struct {
	shard   *shard              // on which the tap began
	session transport.SessionID // of the publisher; 0 if that is on another node
	tap     *forward.Tap        // belongs to the publisher's shard
}

// findShard returns the publisher's shard, or nil if the publisher has left.
func (k *tapKeys) findShard() *shard {
	if k.session == 0 {
		return k.shard
	}
	return k.shard.node.places.session(k.session)
}

// RequestKey implements record.Keys.
func (k *tapKeys) RequestKey() {
	s := k.findShard()
	if s == nil {
		return
	}
	s.post(func(now mono.Time) {
		if k.findShard() != s {
			k.RequestKey()
		} else if k.tap != nil {
			k.tap.RequestKey(now)
		}
	})
}

// stopRecording closes the taps and lets the recording end. It does not wait for the disk.
func (c *conference) stopRecording(why record.Reason) {
	r := c.recording
	if r == nil {
		return
	}
	c.recording = nil
	_ = c.shards(func(_ *shard, es []*endpoint, now mono.Time) error { // a shard that has ended puts nothing into rings any more
		for _, e := range es {
			for _, p := range e.publications {
				if p.media != nil {
					p.media.Untap(now)
				}
			}
		}
		return nil
	})
	c.bridge.untap()
	r.Finish(why)
	state := recordingState(r, c.recordedAs.By, false)
	state.Reason = string(why)
	c.emit(Event{Type: EventRecording, Recording: &state})
}

// EndRecordings ends all recordings because the server stops. It is for before the sessions are ended: Close finds their conferences
// empty, which is another reason.
func (n *Node) EndRecordings() {
	for _, c := range n.live() {
		c.mu.Lock()
		c.stopRecording(record.Shutdown)
		c.mu.Unlock()
	}
}

// recordingOwner passes the failures of a recording to its conference.
type recordingOwner struct{ c *conference }

// RecordingFails implements record.Owner.
func (o recordingOwner) RecordingFails(r *record.Recording, why record.Reason) {
	o.c.mu.Lock()
	defer o.c.mu.Unlock()
	if o.c.recording == r {
		o.c.stopRecording(why)
	}
}

// ReportUnrecorded implements record.Owner.
func (o recordingOwner) ReportUnrecorded(r *record.Recording, ids []string) {
	tracks := make([]TrackID, len(ids))
	for i, id := range ids {
		tracks[i] = TrackID(id)
	}
	o.c.mu.Lock()
	defer o.c.mu.Unlock()
	if o.c.recording == r {
		o.c.emit(Event{Type: EventUnrecorded, Unrecorded: tracks})
	}
}

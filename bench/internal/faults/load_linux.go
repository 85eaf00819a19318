package faults

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
)

// concurrentMeetings is the number of meetings that are filled or left at the same time.
const concurrentMeetings = 4

// A load is a number of meetings on the first node of a site.
type load struct {
	cmd  *Command
	site *site
	// faulted sends new connections to the site's address for reconnecting.
	faulted    atomic.Bool
	meetings   [][]*probe.Participant
	sinks      [][]sink // by meeting
	discarding bool     // at the sinks
}

// startLoad returns when all media flows and, in a cluster, all meetings are protected.
func startLoad(ctx context.Context, c *Command, s *site) (*load, error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout+time.Duration(c.Sessions)*time.Second/4)
	defer cancel()
	l := &load{cmd: c, site: s, meetings: make([][]*probe.Participant, c.Sessions/c.Participants)}
	l.sinks = make([][]sink, len(l.meetings))
	err := l.forEachMeeting(func(i int) error { return l.fillMeeting(ctx, i) })
	if err == nil {
		err = l.waitForMedia(ctx, time.Now())
	}
	if err == nil && s.clustered {
		err = s.victim.WaitUntilProtected(ctx, len(l.meetings))
	}
	if err != nil {
		l.close(ctx)
		return nil, fmt.Errorf("start the meetings: %w", err)
	}
	return l, nil
}

func (l *load) forEachMeeting(f func(i int) error) error {
	var next atomic.Int64
	var workers sync.WaitGroup
	errs := make([]error, concurrentMeetings)
	for worker := range errs {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < len(l.meetings) && errs[worker] == nil; i = int(next.Add(1)) - 1 {
				errs[worker] = f(i)
			}
		})
	}
	workers.Wait()
	return errors.Join(errs...)
}

func (l *load) fillMeeting(ctx context.Context, meeting int) error {
	lab := l.site.lab
	token, err := lab.OwnerToken()
	if err != nil {
		return err
	}
	opened, err := client.OpenUnguardedMeeting(ctx, l.site.victim.URL, lab.TLS, token)
	if err != nil {
		return err
	}
	for i := range l.cmd.Participants {
		cfg := probe.Config{VideoBitrate: l.cmd.Bitrate, Client: client.Config{
			URL: lab.URL, TLS: lab.TLS, Room: opened.Room, Name: fmt.Sprintf("client %d", i+1), Rejoin: true, Dial: l.dial,
		}}
		if l.cmd.Light {
			cfg.NoVideo, cfg.NoAudio, cfg.AudioInterval, cfg.Client.NoFeedback = true, i > 0, lightAudioInterval, true
		}
		if !l.isMeasured(i) {
			s, err := openSink(lab.Front.Addr())
			if err != nil {
				return err
			}
			cfg.Client.Conn, l.sinks[meeting] = s.UDPConn, append(l.sinks[meeting], s)
		}
		p, err := probe.Join(ctx, cfg)
		if err != nil {
			return err
		}
		l.meetings[meeting] = append(l.meetings[meeting], p)
		if err := p.Connected(ctx); err != nil {
			return err
		}
	}
	return nil
}

// isMeasured reports whether a meeting's participant decodes its media during the fault.
func (l *load) isMeasured(participant int) bool { return participant%max(l.cmd.Sample, 1) == 0 }

// discardMedia starts or stops discarding the media of the clients that are not measured.
func (l *load) discardMedia(on bool) (err error) {
	l.discarding = on
	for _, s := range slices.Concat(l.sinks...) {
		err = errors.Join(err, s.discardMedia(on))
	}
	return err
}

// dial connects to the node that will fail, so that the fault also breaks every WebSocket.
func (l *load) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	address := l.site.victim.HTTPS()
	if l.faulted.Load() {
		address = l.site.reconnect
	}
	return new(net.Dialer).DialContext(ctx, network, address.String())
}

// countTracks returns the number of tracks that a meeting's participant receives.
func (l *load) countTracks(participant int) int {
	switch {
	case !l.cmd.Light:
		return 2 * (l.cmd.Participants - 1)
	case participant == 0: // the publisher
		return 0
	}
	return 1
}

func (l *load) waitForMedia(ctx context.Context, since time.Time) error {
	for _, meeting := range l.meetings {
		for i, p := range meeting {
			if l.discarding && !l.isMeasured(i) {
				continue
			}
			if err := must.Poll(ctx, func() error { return p.CheckMedia(l.countTracks(i), since) }); err != nil {
				return err
			}
		}
	}
	return nil
}

// waitForSignaling waits until every client that has lost its WebSocket has a new one, so that the
// gaps cover the effect of the resumes on media.
func (l *load) waitForSignaling(ctx context.Context) error {
	for _, p := range slices.Concat(l.meetings...) {
		err := must.Poll(ctx, func() error {
			if stats := p.Stats(); stats.Resumes+stats.Rejoins == 0 && len(probe.EventsOf[*client.Dropped](p)) > 0 {
				return fmt.Errorf("%s has not resumed", p.Name)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (l *load) countNegotiations() (offers, rejoins int) {
	for _, p := range slices.Concat(l.meetings...) {
		stats := p.Stats()
		offers, rejoins = offers+int(stats.Offers), rejoins+int(stats.Rejoins)
	}
	return offers, rejoins
}

// findGaps returns each client's longest gaps from start to a fault, and from the fault to end.
func (l *load) findGaps(start, fault, end time.Time) (clients []clientGaps) {
	for i, p := range slices.Concat(l.meetings...) {
		if !l.isMeasured(i % l.cmd.Participants) {
			continue
		}
		tracks := map[probe.Track][]time.Duration{}
		for track, times := range p.Arrivals() {
			track.Participant = "" // a publisher has a new ID after it has joined again
			for _, at := range times {
				tracks[track] = append(tracks[track], at.Sub(fault))
			}
		}
		if len(tracks) == 0 { // the publisher of -light
			continue
		}
		var c clientGaps
		for track, arrivals := range tracks {
			slices.Sort(arrivals)
			early, _ := slices.BinarySearch(arrivals, 0)
			c.before = longerGap(c.before, findGap(arrivals[:early], start.Sub(fault), 0))
			kind := &c.video
			if track.Source == wire.Microphone {
				kind = &c.audio
			}
			*kind = longerGap(*kind, findGap(arrivals, 0, end.Sub(fault)))
		}
		clients = append(clients, c)
	}
	return clients
}

// close leaves the meetings, so that the next round starts with empty nodes.
func (l *load) close(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	_ = l.forEachMeeting(func(i int) error {
		for _, p := range l.meetings[i] {
			_ = p.Leave(ctx) // the server removes a client that could not leave
			_ = p.Close()
		}
		return nil
	})
}

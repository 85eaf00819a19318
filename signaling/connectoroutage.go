package signaling

import (
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// connectorOutageDelay is how long the connector may lack the group's epoch before hosts are warned.
const connectorOutageDelay = 2 * time.Second

// connectorOutage is the time in which the connector does not follow the group, so that the media of
// a new epoch cannot be decrypted. The room's lock guards it.
type connectorOutage struct {
	timer    *time.Timer // nil: the connector is up to date
	reported bool
}

// beginOutage warns the hosts unless endOutage follows soon. It takes the room's lock.
func (c *roomConnector) beginOutage() {
	r := c.room
	r.mu.Lock()
	defer r.mu.Unlock()
	if c.outage.timer != nil || !c.recording {
		return
	}
	var timer *time.Timer
	timer = time.AfterFunc(connectorOutageDelay, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		if c.outage.timer == timer && r.recording.Active {
			c.outage.reported = true
			r.sendToHosts(r.encryption.describeUnrecorded())
		}
	})
	c.outage.timer = timer
}

// endOutage takes the room's lock.
func (c *roomConnector) endOutage() {
	r := c.room
	r.mu.Lock()
	defer r.mu.Unlock()
	was := c.outage
	if c.outage = (connectorOutage{}); was.timer != nil {
		was.timer.Stop()
	}
	if was.reported && r.recording.Active {
		r.sendToHosts(r.encryption.describeUnrecorded())
	}
}

// describeUnrecorded returns what the recording is missing now. The room's lock is held.
func (e *roomEncryption) describeUnrecorded() *wire.Unrecorded {
	if e.connector == nil || !e.connector.outage.reported {
		return &wire.Unrecorded{Tracks: append([]wire.UnrecordedTrack{}, e.unrecorded...)}
	}
	all := &wire.Unrecorded{Connector: true, Tracks: []wire.UnrecordedTrack{}}
	for _, publisher := range e.room.seated {
		for _, t := range publisher.media.tracks {
			if !t.Muted {
				all.Tracks = append(all.Tracks, wire.UnrecordedTrack{Track: t.ID, Participant: string(publisher.participant), Name: publisher.name, Source: t.Source})
			}
		}
	}
	return all
}

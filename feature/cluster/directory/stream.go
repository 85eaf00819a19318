package directory

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/system/cadence"
)

// The announcement stream runs from the node that accepts the connection to the one that dialled
// it. Each line is a JSON announcement or empty. The first empty line ends the snapshot; later ones
// show that the sender is alive.
const (
	keepaliveInterval = 500 * time.Millisecond
	streamTimeout     = 3 * time.Second // of silence, of a write and of a connection attempt
	redialInterval    = 250 * time.Millisecond
	maxLineBytes      = 4096
	maxRoomBytes      = 128
	maxSnapshot       = 1 << 20 // announcements
)

type state string

const (
	stateOwned state = "owned"
	stateMoved state = "moved" // the meeting continues on another node
	stateEnded state = "ended"
)

// announcement is a node's statement about one of its meetings.
type announcement struct {
	Room       string     `json:"room"`
	Instance   uint64     `json:"instance"`
	Generation uint64     `json:"generation"`
	State      state      `json:"state"`
	Attendance attendance `json:"attendance,omitempty"`
}

var errMalformed = errors.New("directory: malformed announcement")

// parseAnnouncement decodes one line. Unknown fields are ignored.
func parseAnnouncement(line []byte) (a announcement, err error) {
	switch err := json.Unmarshal(line, &a); {
	case err != nil:
		return a, fmt.Errorf("%w: %w", errMalformed, err)
	case a.Room == "" || len(a.Room) > maxRoomBytes:
		return a, fmt.Errorf("%w: invalid room", errMalformed)
	case a.State != stateOwned && a.State != stateMoved && a.State != stateEnded:
		return a, fmt.Errorf("%w: unknown state", errMalformed)
	}
	return a, nil
}

// acceptSubscribers publishes this node's announcements to every node that connects.
func (d *Directory) acceptSubscribers(ctx context.Context) {
	var streams sync.WaitGroup
	defer streams.Wait()
	defer context.AfterFunc(ctx, func() { _ = d.cfg.Listener.Close() })()
	for {
		conn, err := d.cfg.Listener.Accept()
		if err != nil {
			return
		}
		streams.Go(func() { d.publish(ctx, conn) })
	}
}

func (d *Directory) publish(ctx context.Context, conn net.Conn) {
	defer func() { _ = conn.Close() }()
	changes, unsubscribe := d.table.subscribe()
	defer unsubscribe()
	for {
		var lines []byte
		for _, a := range changes.drain() {
			line, _ := json.Marshal(a) // cannot fail
			lines = append(append(lines, line...), '\n')
		}
		_ = conn.SetWriteDeadline(time.Now().Add(streamTimeout))
		if _, err := conn.Write(append(lines, '\n')); err != nil {
			return
		}
		select {
		case <-changes.ready:
		case <-cadence.After(keepaliveInterval):
		case <-ctx.Done():
			return
		}
	}
}

// followMembers keeps a subscription to every other node that serves meetings. Failed nodes are
// included: a link recovers before gossip does.
func (d *Directory) followMembers(ctx context.Context) {
	var subscriptions sync.WaitGroup
	defer subscriptions.Wait()
	followed := map[node.ID]bool{d.self: true}
	for {
		changed := d.cfg.Members.Changed()
		for _, n := range d.cfg.Members.List() {
			if !followed[n.ID] {
				followed[n.ID] = true
				subscriptions.Go(func() { repeat(ctx, redialInterval, func(ctx context.Context) { d.follow(ctx, n.ID) }) })
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// follow receives the announcements of one node until the connection fails.
func (d *Directory) follow(ctx context.Context, id node.ID) {
	if changed := d.cfg.Members.Changed(); !d.servesMeetings(id) {
		select {
		case <-changed:
		case <-ctx.Done():
		}
		return
	}
	dialCtx, cancel := context.WithTimeout(ctx, streamTimeout)
	conn, err := d.cfg.Dial(dialCtx, id)
	cancel()
	if err != nil {
		return
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	err = d.receive(id, conn)
	if errors.Is(err, errMalformed) {
		d.malformed.Add(1)
	}
	if d.table.connected(id) {
		var silence time.Duration
		if errors.Is(err, os.ErrDeadlineExceeded) {
			silence = streamTimeout
		}
		d.table.disconnect(id, silence)
		if ctx.Err() == nil {
			d.cfg.Log.Warn("lost the directory stream of a node", "node", id, "err", err)
		}
	}
}

func (d *Directory) servesMeetings(id node.ID) bool {
	for _, n := range d.cfg.Members.List() {
		if n.ID == id {
			return !n.WitnessOnly && n.State != node.Left
		}
	}
	return false
}

func (d *Directory) receive(id node.ID, conn net.Conn) error {
	lines := bufio.NewReaderSize(conn, maxLineBytes)
	var batch []announcement
	for synced := false; ; {
		_ = conn.SetReadDeadline(time.Now().Add(streamTimeout))
		line, err := lines.ReadSlice('\n')
		switch {
		case errors.Is(err, bufio.ErrBufferFull), len(batch) >= maxSnapshot:
			return fmt.Errorf("%w: too large", errMalformed)
		case errors.Is(err, io.EOF):
			return io.ErrUnexpectedEOF
		case err != nil:
			return err
		case len(line) > 1:
			a, err := parseAnnouncement(line)
			if err != nil {
				return err
			}
			batch = append(batch, a)
			continue
		case synced:
			d.table.applyPeer(id, batch)
		default:
			d.table.connect(id, batch)
			synced = true
		}
		for _, a := range batch {
			d.resolveConflict(a.Room)
		}
		batch = nil
	}
}

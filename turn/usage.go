package turn

import (
	"context"
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/turn/records"
)

// An allocation costs a client almost nothing, so the lines of those that relayed less than smallUsageBytes
// are limited. Any other line is about half a percent of the traffic that it reports, or less.
const (
	smallUsageBytes                 = 1 << 16
	smallUsageRate, smallUsageBurst = 1, 1000 // lines per second, and at once
)

// endReason is why an allocation has ended, as the log says it.
type endReason string

const (
	endReleased     endReason = "released by the client"
	endExpired      endReason = "expired"
	endDisconnected endReason = "connection closed"
	endByOperator   endReason = "ended by the operator"
	endSourceDenied endReason = "source denied"
	endSocketClosed endReason = "socket closed"
	endStopped      endReason = "server stopped"
	endRelayFailed  endReason = "relayed socket failed"
	endAddressLost  endReason = "address lost"
	endSuperseded   endReason = "changed on another relay"
	endByOtherRelay endReason = "ended on another relay"
	endConflict     endReason = "replaced by a newer allocation"
)

// isInterruption reports whether an allocation over UDP goes on wherever its record is replayed.
func (r endReason) isInterruption() bool {
	return r == endStopped || r == endSocketClosed || r == endAddressLost || r == endSuperseded
}

// describeUsage returns what logUsage needs, after the allocation's flows have left the offloader.
func (a *allocation) describeUsage() *records.Record {
	a.mu.Lock()
	defer a.mu.Unlock()
	return &records.Record{
		ID: a.id, Realm: a.user.realm.name, User: a.user.name, MediaOnly: a.rel.mediaOnly, Path: records.Path{Client: a.at().client}, Relayed: a.rel.public,
		Created: a.created, Up: addUsage(a.up.read(), a.offUp), Down: addUsage(a.down.read(), a.offDown),
	}
}

// logUsage logs an allocation that has ended. It names neither the user nor the address of a participant,
// so that the log does not record who joined from where.
func (s *Server) logUsage(r *records.Record, over Transport, reason endReason) {
	if !s.log.Enabled(context.Background(), slog.LevelInfo) {
		return
	}
	if r.Up.Bytes+r.Down.Bytes < smallUsageBytes && reason != endByOperator && !s.smallUsage.Allow() {
		s.counters.usageOmitted.Add(1)
		return
	}
	attrs := append(make([]slog.Attr, 0, 12), slog.String("id", r.ID), slog.String("realm", r.Realm))
	if r.MediaOnly {
		attrs = append(attrs, slog.Bool("participant", true))
	} else {
		attrs = append(attrs, slog.String("user", truncateText(r.User)), slog.String("client", r.Path.Client.String()))
	}
	s.log.LogAttrs(context.Background(), slog.LevelInfo, "TURN allocation ended", append(attrs,
		slog.String("over", string(over)), slog.String("relayed", r.Relayed.String()),
		slog.Int64("seconds", int64(max(time.Since(r.Created), 0)/time.Second)),
		slog.Uint64("up_bytes", r.Up.Bytes), slog.Uint64("up_packets", r.Up.Packets),
		slog.Uint64("down_bytes", r.Down.Bytes), slog.Uint64("down_packets", r.Down.Packets),
		slog.String("reason", string(reason)))...)
}

package turn

import (
	"context"
	"log/slog"
	"time"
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
)

// logUsage logs an allocation that has ended, after its flows have left the offloader. It names neither
// the user nor the address of a participant, so that the log does not record who joined from where.
func (s *Server) logUsage(a *allocation, reason endReason) {
	if s.isClosing() { // which also closes the connections and the sockets
		reason = endStopped
	}
	a.mu.Lock()
	offUp, offDown := a.offUp, a.offDown
	a.mu.Unlock()
	at, up, down := a.at(), a.up.read(), a.down.read()
	attrs := append(make([]slog.Attr, 0, 12), slog.String("id", a.id), slog.String("realm", a.user.realm.name))
	if a.rel.mediaOnly {
		attrs = append(attrs, slog.Bool("participant", true))
	} else {
		attrs = append(attrs, slog.String("user", truncateText(a.user.name)), slog.String("client", at.client.String()))
	}
	s.log.LogAttrs(context.Background(), slog.LevelInfo, "TURN allocation ended", append(attrs,
		slog.String("over", string(at.transport)), slog.String("relayed", a.rel.public.String()),
		slog.Int64("seconds", int64(time.Since(a.created)/time.Second)),
		slog.Uint64("up_bytes", up.Bytes+offUp.Bytes), slog.Uint64("up_packets", up.Packets+offUp.Packets),
		slog.Uint64("down_bytes", down.Bytes+offDown.Bytes), slog.Uint64("down_packets", down.Packets+offDown.Packets),
		slog.String("reason", string(reason)))...)
}

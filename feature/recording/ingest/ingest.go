// Package ingest is the part of a streaming connector that takes the media of WHIP and RTMP encoders
// and publishes it in a meeting, encrypted end to end.
//
// Start with [Open]. One port number serves RTMP and RTMPS over TCP, and the media of WHIP over UDP.
//
// Guarantees:
//   - An encoder's session in a meeting subscribes to nothing.
//   - Media that arrives before a host has admitted the encoder is discarded without being decoded.
//   - No log entry or error contains a token.
package ingest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/net/rpc"
)

// The limits of encoders that no host has admitted. They are apart from Config.MaxEncoders, because
// any guest can bring such an encoder. For the same reason they neither count nor refuse an encoder
// with a stream key, which only an administrator creates.
const (
	maxWaiting        = 32
	maxWaitingPerRoom = 2
)

// maxWaitingPerKey bounds the waiting encoders of one stream key. All but the newest are being disconnected.
const maxWaitingPerKey = 4

var errFull = errors.New("the streaming connector has reached streaming.max_encoders")

// maxLoggedRefusals applies per minute, because anyone who reaches the port can cause them.
const maxLoggedRefusals = 30

// Config configures a Server.
type Config struct {
	Listen            string              // host and port
	Public            func() []netip.Addr // offered to WHIP encoders before the machine's own addresses
	CertFile, KeyFile string              // for RTMPS; read for each connection
	MaxEncoders       int                 // that hosts have admitted
	Account           *connectorauth.Account
	Link              *streamlink.Link
	Budget            *budget.Budget // has the RTMP connections that have shown no stream key
	Log               *slog.Logger
}

// Stats holds the metrics of a Server.
type Stats struct {
	Encoders int   `metric:"encoders" help:"WHIP and RTMP encoders at the connector, including those that wait for a host."`
	Refused  int64 `metric:"encoders_refused_total" help:"Encoders that were refused for their token, their protocol or a limit."`
	Failed   int64 `metric:"encoders_failed_total" help:"Encoders whose session ended with an error."`
}

// Server is safe for concurrent use.
type Server struct {
	cfg     Config
	ctx     context.Context // of the encoders
	stop    context.CancelFunc
	running sync.WaitGroup
	rtmp    *rtmpServer
	whip    *whipServer

	mu       sync.Mutex
	encoders []*encoder
	stats    Stats
	// logged counts the refusals since loggedSince.
	logged      int
	loggedSince time.Time
}

// Open binds the port. The caller must call Run.
func Open(cfg Config) (*Server, error) {
	tcp, err := hostaddr.ListenTCP(cfg.Listen)
	if err != nil {
		return nil, fmt.Errorf("streaming.ingest_listen: %w", err)
	}
	udp, err := hostaddr.ListenUDPBeside(tcp)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("streaming.ingest_listen: %w", err), tcp.Close())
	}
	s := &Server{cfg: cfg}
	s.ctx, s.stop = context.WithCancel(context.Background())
	s.rtmp, s.whip = &rtmpServer{owner: s, listener: cfg.Budget.Wrap(tcp)}, newWHIPServer(s, udp)
	return s, nil
}

// Mount adds the calls that the appliance makes.
func (s *Server) Mount(mux *http.ServeMux) {
	mux.Handle("POST "+streamlink.PublishPath, rpc.NewHandler(streamlink.NewServer(), s.whip.publish))
	mux.Handle("POST "+streamlink.SessionPath, rpc.NewHandler(streamlink.NewServer(), s.findSession))
}

// Run serves until the context ends, and then ends the encoders' sessions.
func (s *Server) Run(ctx context.Context) error {
	s.cfg.Log.Info("accepting encoders", slog.String("address", s.rtmp.listener.Addr().String()))
	s.running.Go(func() { s.rtmp.serve(s.ctx) })
	<-ctx.Done()
	s.mu.Lock()
	s.stop()
	s.mu.Unlock()
	err := s.rtmp.listener.Close()
	s.running.Wait()
	return errors.Join(err, s.whip.mux.Close())
}

// Stats returns the current metrics.
func (s *Server) Stats() (Stats, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	stats := s.stats
	stats.Encoders = len(s.encoders)
	return stats, nil
}

func (s *Server) noteRefusal(protocol string, reason error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stats.Refused++
	if now := time.Now(); now.Sub(s.loggedSince) >= time.Minute {
		s.loggedSince, s.logged = now, 0
	}
	if s.logged++; s.logged <= maxLoggedRefusals {
		s.cfg.Log.Warn("encoder refused", slog.String("protocol", protocol), slog.Any("reason", reason))
	}
}

// encoderCounts describes the encoders with which another one competes.
type encoderCounts struct {
	admitted               int // except those that it replaces
	waiting, waitingInRoom int // without a stream key
	waitingWithKey         int // with its stream key
}

// countEncoders is called with s.mu held.
func (s *Server) countEncoders(e *encoder) (n encoderCounts) {
	for _, other := range s.encoders {
		switch admitted := other.isAdmitted(); {
		case admitted && !e.replaces(other):
			n.admitted++
		case admitted:
		case e.replaces(other):
			n.waitingWithKey++
		case other.KeyID == "":
			if n.waiting++; other.Ticket.Room == e.Ticket.Room {
				n.waitingInRoom++
			}
		}
	}
	return n
}

// endReplaced ends the earlier encoders with e's stream key. One that is publishing continues until e
// is admitted. It is called with s.mu held.
func (s *Server) endReplaced(e *encoder) {
	for _, other := range s.encoders[:slices.Index(s.encoders, e)] {
		if e.replaces(other) && (e.isAdmitted() || !other.isAdmitted()) {
			other.end(client.ErrTakenOver)
		}
	}
}

// add lets an encoder wait for a host. The caller must call remove.
func (s *Server) add(e *encoder) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch n := s.countEncoders(e); {
	case s.ctx.Err() != nil:
		return errors.New("the streaming connector is stopping")
	case n.admitted >= s.cfg.MaxEncoders:
		return errFull
	case n.waitingWithKey >= maxWaitingPerKey:
		return errors.New("earlier connections with this stream key are still closing")
	case e.KeyID != "":
	case n.waitingInRoom >= maxWaitingPerRoom:
		return errors.New("other encoders are waiting for a host of this meeting")
	case n.waiting >= maxWaiting:
		return errors.New("too many encoders are waiting for hosts")
	}
	e.server, e.cfg, e.admitted = s, &s.cfg, make(chan struct{})
	e.ctx, e.end = context.WithCancelCause(s.ctx)
	s.encoders = append(s.encoders, e)
	s.endReplaced(e)
	s.running.Add(1)
	return nil
}

// admit lets an encoder publish, unless others have taken the capacity while it waited.
func (s *Server) admit(e *encoder) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.countEncoders(e).admitted >= s.cfg.MaxEncoders {
		return errFull
	}
	close(e.admitted)
	s.endReplaced(e)
	return nil
}

// remove ends an encoder, waits for its goroutines and logs why it has ended.
func (s *Server) remove(e *encoder) {
	defer s.running.Done()
	e.end(nil)
	e.tracks.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.encoders = slices.DeleteFunc(s.encoders, func(other *encoder) bool { return other == e })
	level, cause := slog.LevelInfo, context.Cause(e.ctx)
	if !isOrderly(cause) {
		level = slog.LevelWarn
		s.stats.Failed++
	}
	s.cfg.Log.Log(e.ctx, level, "encoder ended", slog.String("room", e.Ticket.Room), slog.String("protocol", e.protocol), slog.Any("reason", cause))
}

func (s *Server) findSession(_ context.Context, q streamlink.SessionQuery) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range s.encoders {
		if e.hasSession(q.Session) {
			if q.End {
				e.end(errDisconnected)
			}
			return true, nil
		}
	}
	return false, nil
}

package meetings

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/net/tcpmux"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/icetcp"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/sfu/transport"
	"github.com/sotto-edge/sotto/signaling"
)

// inheritedPrefix, followed by the index of a shard, names its sockets in the inheritance of a
// successor. It must stay the same across releases.
const inheritedPrefix = "media "

// Media is the SFU with its UDP sockets and its ICE-TCP listener.
type Media struct {
	Node *sfu.Node

	sockets  []*udp.Socket
	steering steering
	fanOut   fanOut
	iceTCP   *icetcp.Server // nil: no ICE-TCP
	serving  sync.WaitGroup // of iceTCP
	metrics  *obs.Metrics
}

// openMedia starts the SFU on a new group of sockets, or paused on the predecessor's.
func openMedia(cfg Config, service *signaling.Service, observer sfu.Observer, recorder *record.Recorder) (*Media, error) {
	m := &Media{metrics: cfg.Metrics, steering: steering{sessions: cfg.Settings.Media.MaxSessions}}
	node, err := newNodeConfig(cfg)
	if err != nil {
		return nil, err
	}
	node.Observer, node.Recorder, node.Steering = observer, recorder, m.steering.open
	node.ConcurrentEvents = true
	node.FindFirstJoin = func(room string) (time.Time, bool) {
		if info, _ := service.Room(room); len(info.Participants) > 0 {
			return info.Participants[0].Joined, true
		}
		return time.Time{}, false
	}
	if err = m.openSockets(cfg.Sockets, node); err == nil {
		m.fanOut = openFanOut(cfg.Settings.Media, m.sockets)
		m.Node, err = sfu.NewNodeOn(m.sockets, node, cfg.Log)
	}
	if err != nil {
		_ = m.fanOut.close()
		return nil, fmt.Errorf("media.port: %w (run `sotto doctor` for details)", err)
	}
	if granted := m.Node.Features(); granted.ReceiveBuffer > 0 && (granted.ReceiveBuffer < node.ReceiveBuffer || granted.SendBuffer < node.SendBuffer) {
		cfg.Log.Warn("UDP buffers are smaller than configured; raise net.core.rmem_max and net.core.wmem_max, and restart",
			"receive", granted.ReceiveBuffer, "send", granted.SendBuffer, "receive_buffer", node.ReceiveBuffer, "send_buffer", node.SendBuffer)
	}
	m.Node.StartLoadMonitor(cfg.Settings.Media.ShedLoad)
	sfu.FollowPublicAddresses(m.Node, cfg.Public.ListForMedia)
	m.steering.expose(m.metrics)
	m.fanOut.report(cfg.Edition, cfg.Log, m.metrics)
	if cfg.Settings.Media.TCP {
		m.serveICETCP(cfg.HTTPS, cfg.Log)
	}
	obs.Expose(m.metrics, "sotto_sfu", func() (sfu.Stats, error) {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		return m.Node.Stats(ctx)
	})
	exposeQualityScores(m.metrics, m.Node)
	return m, nil
}

func newNodeConfig(cfg Config) (sfu.Config, error) {
	media, turn, key := cfg.Settings.Media, cfg.Settings.TURN, cfg.Seed.Derive("media").Key()
	secret, err := transport.NewUfragKey(key[:])
	node := sfu.Config{
		Listen:        udp.ParseListenAddress(media.BindAddress, media.Port),
		Public:        cfg.Public.ListForMedia(),
		Secret:        secret,
		MaxSessions:   media.MaxSessions,
		MaxEndpoints:  media.MaxParticipants + signaling.HostReserve + media.MaxViewers,
		Loudest:       media.Loudest,
		Videos:        media.Videos,
		NoData:        !media.Data,
		Beside:        turn.Enabled || media.TCP,
		Relay:         turn.Enabled && turn.SharedPorts && turn.Serves("udp"),
		UplinkRate:    int64(media.UplinkMbps) * 1e6,
		Shards:        media.Shards,
		ReceiveBuffer: media.ReceiveBuffer, SendBuffer: media.SendBuffer,
	}
	node.PollInterval, _ = time.ParseDuration(os.Getenv("SOTTO_TEST_POLL_INTERVAL")) // 0 if it is not set
	if err := hostaddr.CheckNotBroadcast(node.Listen.Addr()); err != nil {
		return node, fmt.Errorf("media.bind_address: %w", err)
	}
	if media.TCP {
		node.StreamPort = cfg.PublicHTTPSPort
		if cfg.Routing != nil { // candidates lead to this node, and server.url to the load balancer
			node.StreamPort = cfg.HTTPS.Addr().(*net.TCPAddr).AddrPort().Port()
		}
	}
	return node, err
}

func (m *Media) openSockets(predecessor *upgrade.Sockets, node sfu.Config) (err error) {
	sockets := udp.Config{Listen: node.Listen, ReceiveBuffer: node.ReceiveBuffer, SendBuffer: node.SendBuffer}
	var inherited [][]int
	for i := 0; len(inherited) == i; i++ {
		var queues []int
		for _, f := range predecessor.Take(inheritedPrefix + strconv.Itoa(i)) {
			defer f.Close()
			queues = append(queues, int(f.Fd())) // stays non-blocking, because os did not make it so
		}
		if len(queues) > 0 {
			inherited = append(inherited, queues)
		}
	}
	if m.steering.suspended = len(inherited) > 0; m.steering.suspended {
		m.sockets, err = udp.AdoptGroup(sockets, inherited)
	} else {
		m.sockets, err = udp.ListenGroup(sockets, node.Threads())
		udp.SetAtomicDatagrams(m.sockets, true)
	}
	return err
}

// serveICETCP accepts media over TCP.
func (m *Media) serveICETCP(port *tcpmux.Mux, log *slog.Logger) {
	m.iceTCP = icetcp.New(icetcp.Config{Receiver: m.Node})
	m.Node.Carry(udp.Stream, m.iceTCP)
	m.serving.Go(func() {
		if err := m.iceTCP.Serve(port.ICE); err != nil {
			log.Error("ICE-TCP listener failed", "err", err)
		}
	})
	obs.Expose(m.metrics, "sotto_ice_tcp", func() (icetcp.Stats, error) { return m.iceTCP.Stats(), nil })
}

func exposeQualityScores(metrics *obs.Metrics, node *sfu.Node) {
	for i, s := range node.Scores() {
		direction := "publication"
		if s.Slot {
			direction = "slot"
		}
		metrics.HistogramFunc("sotto_sfu_quality_score", "Quality score of tracks, from 1 (bad) to 5, sampled every two seconds.",
			sfu.ScoreBounds[:], func() obs.Histogram {
				now := node.Scores()[i]
				return obs.Histogram{Counts: now.Counts[:], Sum: now.Sum}
			}, obs.Label{Name: "kind", Value: s.Kind.String()}, obs.Label{Name: "way", Value: direction})
	}
}

// DescribeSteering returns the steering that is in use.
func (m *Media) DescribeSteering() doctor.Steering { return m.steering.describe() }

// DescribeFanOut returns the line of `sotto doctor` that says how media is sent.
func (m *Media) DescribeFanOut() doctor.Line { return m.fanOut.describe() }

// ListSockets returns the descriptors that a successor inherits, by name.
func (m *Media) ListSockets() map[string][]int {
	descriptors := map[string][]int{}
	for i, s := range m.sockets {
		descriptors[inheritedPrefix+strconv.Itoa(i)] = s.Queues()
	}
	return descriptors
}

// SetPaused stops or resumes reading and steering the sockets.
func (m *Media) SetPaused(paused bool) {
	udp.SetPaused(m.sockets, paused)
	udp.SetAtomicDatagrams(m.sockets, !paused)
	m.steering.setSuspended(paused)
}

// StartReading reads the inherited sockets, which the predecessor still steers.
func (m *Media) StartReading() { udp.SetPaused(m.sockets, false) }

// ReleaseSteering leaves the steering of paused sockets to the successor.
func (m *Media) ReleaseSteering() error { return m.steering.close() }

// TakeSteering replaces the steering that the predecessor has released.
func (m *Media) TakeSteering(ctx context.Context) {
	udp.SetAtomicDatagrams(m.sockets, true)
	m.steering.reinstall(ctx)
	m.steering.expose(m.metrics)
}

func (m *Media) close() (err error) {
	if m.iceTCP != nil {
		err = m.iceTCP.Close()
		m.serving.Wait()
	}
	return errors.Join(err, m.Node.Close(), m.steering.close(), m.fanOut.close())
}

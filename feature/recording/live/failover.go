package live

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/json"
	"maps"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/proxy"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/system/cadence"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/credential"
)

const (
	announceInterval = 2 * time.Second
	// lossTimeout is how long a stream may go unannounced before another connector continues it.
	lossTimeout = 8 * time.Second
	// relinkTimeout replaces it for a separate connector while a node is down. That connector may still
	// be streaming, and takes up to 20 s to notice the loss of its node.
	relinkTimeout = 35 * time.Second
	// resumeWindow is how long a stream may be absent before a new start would surprise the meeting.
	resumeWindow = 2 * time.Minute
	// endedLifetime is that of a ticket, with which a connector that was frozen rejoins.
	endedLifetime = 24 * time.Hour
)

// failover moves the unencrypted streams of a lost connector. Each node announces the jobs of its
// connectors to all others, and the meeting's node restarts a job that is no longer announced. An
// encrypted stream needs its host's client instead, which alone can admit a connector.
type failover struct {
	connectors *Connectors
	aead       cipher.AEAD
	announce   proxy.Procedure[[]streamlink.Job, struct{}]

	mu   sync.Mutex
	jobs map[jobKey]trackedJob
}

// jobKey identifies one start of a stream: a client may use a stream's ID again.
type jobKey [sha256.Size]byte

type trackedJob struct {
	streamlink.Start
	seenAt   time.Time // when it was last announced as running
	separate bool      // see streamlink.Job
	ended    bool
	stale    bool // it has been announced as running after its end
}

func newFailover(c *Connectors) *failover {
	key := c.cfg.Seed.Derive("stream checkpoints").Key()
	block, _ := aes.NewCipher(key[:])              // the size is valid
	aead, _ := cipher.NewGCMWithRandomNonce(block) // it is AES
	f := &failover{connectors: c, aead: aead, jobs: map[jobKey]trackedJob{}}
	if r := c.cfg.Routing; r != nil {
		f.announce = proxy.NewProcedure(r.Proxy, "streaming-jobs", func(_ context.Context, jobs []streamlink.Job) (struct{}, error) {
			f.recordJobs(jobs)
			return struct{}{}, nil
		})
	}
	return f
}

func (f *failover) sealCheckpoint(start streamlink.Start) []byte {
	text, _ := json.Marshal(start) // cannot fail
	return f.aead.Seal(nil, nil, text, nil)
}

func (f *failover) recordJobs(jobs []streamlink.Job) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, job := range jobs {
		key := jobKey(sha256.Sum256(job.Checkpoint))
		j, known := f.jobs[key]
		if !known {
			text, err := f.aead.Open(nil, nil, job.Checkpoint, nil)
			if err != nil || json.Unmarshal(text, &j.Start) != nil {
				continue // of another installation
			}
			if j.Checkpoint, j.Resume = job.Checkpoint, true; !job.Ended { // it supersedes the room's lost streams
				maps.DeleteFunc(f.jobs, func(_ jobKey, old trackedJob) bool { return !old.ended && old.Ticket.Room == j.Ticket.Room })
			}
		}
		if j.seenAt, j.separate, j.stale = time.Now(), job.Separate, j.ended && !job.Ended; job.Ended {
			j.markEnded()
		}
		f.jobs[key] = j
	}
}

// markEnded also drops the job's secrets.
func (j *trackedJob) markEnded() {
	j.ended, j.Key, j.Ticket.Token, j.Checkpoint = true, "", "", nil
}

// endJobs keeps a room's stream from being continued. It returns the stream, or nil.
func (f *failover) endJobs(room string) (stream *admin.LiveStream) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for key, j := range f.jobs {
		if j.Ticket.Room == room && !j.ended {
			j.markEnded()
			f.jobs[key], stream = j, &admin.LiveStream{ID: j.ID, Destination: j.Destination, State: streamlink.Starting}
		}
	}
	return stream
}

// RunFailover continues the streams of lost connectors until the context ends.
func (m *Manager) RunFailover(ctx context.Context) error {
	f := m.Connectors.failover
	var resuming sync.WaitGroup
	defer resuming.Wait()
	resuming.Go(func() {
		for cadence.Await(ctx, announceInterval) {
			for key, j := range f.listDue() {
				f.reconcileJob(ctx, key, j)
			}
		}
	})
	for cadence.Await(ctx, announceInterval) {
		f.announceJobs(ctx, m.Hub.ListJobs(ctx))
		m.Connectors.marks.dropExpired()
	}
	return nil
}

func (f *failover) announceJobs(ctx context.Context, jobs []streamlink.Job) {
	f.recordJobs(jobs)
	if r := f.connectors.cfg.Routing; r != nil && len(jobs) > 0 {
		_, _ = member.Gather(ctx, r, f.announce, jobs) // the next announcement repeats it
	}
}

// listDue returns the jobs that are lost or stale, and forgets old ones.
func (f *failover) listDue() map[jobKey]trackedJob {
	f.mu.Lock()
	defer f.mu.Unlock()
	due := map[jobKey]trackedJob{}
	for key, j := range f.jobs {
		switch age := time.Since(j.seenAt); {
		case age > endedLifetime || !j.ended && age > resumeWindow:
			delete(f.jobs, key)
		case j.stale && age < lossTimeout || !j.ended && age > lossTimeout:
			due[key] = j
		}
	}
	return due
}

// endIfDeserted ends a lost stream when its connector would have, and reports whether it has.
func (f *failover) endIfDeserted(ctx context.Context, key jobKey, j trackedJob) bool {
	cfg := f.connectors.cfg
	ticket := credential.FromClaims(credential.ReadClaims(cfg.Tokens.Signer, j.Ticket.Token, token.Telephone))
	if !signaling.IsDeserted(ctx, cfg.Service, j.Ticket.Room, ticket.Meeting.Epoch, streamlink.EmptyTimeout) {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if current, known := f.jobs[key]; known {
		current.markEnded()
		f.jobs[key] = current
	}
	return true
}

// reconcileJob restarts a lost stream, or stops a stale one, if its meeting is on this node.
func (f *failover) reconcileJob(ctx context.Context, key jobKey, j trackedJob) {
	c, room := f.connectors, j.Ticket.Room
	if !j.ended && f.endIfDeserted(ctx, key, j) || !c.cfg.HasParticipants(ctx, room) {
		return
	}
	a := c.Ask(ctx, Query{Room: room})
	if j.stale {
		for _, connector := range a.Connectors {
			if connector.Stream.IsRunning() && connector.Stream.ID == j.ID {
				_ = c.Call(ctx, connector, streamlink.StatusPath, streamlink.Query{Room: room, Stop: true}, nil) // otherwise it stays due
			}
		}
		return
	}
	if j.separate && a.partial && time.Since(j.seenAt) < relinkTimeout {
		return
	}
	if current, due := f.listDue()[key]; !due || current.ended || a.Stream != nil && a.Stream.State != streamlink.Failed {
		return
	}
	connector, err := selectConnector(a.Connectors, request{Destination: j.Destination})
	if err == nil {
		err = c.Call(ctx, *connector, streamlink.StartPath, j.Start, nil)
	}
	if err != nil {
		c.cfg.Log.Debug("live stream not moved", "room", room, "err", err)
		return
	}
	c.cfg.Log.Info("live stream moved to another connector", "room", room, "connector", connector.Name)
}

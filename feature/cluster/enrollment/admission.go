package enrollment

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/net/httpserver"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/door"
)

const retryInterval = time.Second

// Await returns nil once the instance may serve or the context has ended. Its only change is to move
// an unused instance to a new domain. A refused instance that is supervised reports the reason on its
// readiness socket and keeps checking, so that it starts as soon as it has joined. Any other instance
// returns the reason.
func (in Instance) Await(ctx context.Context, readySocket string, log *slog.Logger) (err error) {
	if err := in.awaitDatabase(ctx, readySocket, log); err != nil || ctx.Err() != nil {
		return err
	}
	var refused refusal
	admit := func() error {
		if err := in.adoptDomain(ctx, log); err != nil {
			return err
		}
		return in.checkAdmission(ctx)
	}
	if err = admit(); !errors.As(err, &refused) || !in.Supervised {
		return err
	}
	listener, err := door.Unix(readySocket)
	if err != nil {
		return err
	}
	var reason atomic.Value
	reason.Store(refused)
	log.Error("the service does not start", "reason", refused)
	group := run.NewGroup(ctx)
	defer func() { err = errors.Join(err, group.Stop()) }()
	group.Go("readiness", httpserver.Service(listener, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, fmt.Sprint(health.WaitingPrefix, reason.Load()), http.StatusServiceUnavailable)
	}), log))
	tick := time.NewTicker(retryInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
		if err := admit(); !errors.As(err, &refused) {
			return err
		}
		if reason.Swap(refused) != refused {
			log.Error("the service does not start", "reason", refused)
		}
	}
}

// awaitDatabase waits out an outage of a database that the instance has used before, and reports it as
// a running instance does.
func (in Instance) awaitDatabase(ctx context.Context, readySocket string, log *slog.Logger) error {
	deferral := in.Schema.Describe(in.Dir, in.Database).LossMarker().Defer(ctx, log)
	if deferral == nil {
		return nil
	}
	listener, err := door.Unix(readySocket)
	if err != nil {
		return err
	}
	group := run.NewGroup(ctx)
	group.Go("readiness", httpserver.Service(listener, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, store.ErrNotWritable.Error(), http.StatusServiceUnavailable)
	}), log))
	return errors.Join(deferral.Run(ctx), group.Stop())
}

func (in Instance) checkAdmission(ctx context.Context) (err error) {
	marker := in.Schema.Describe(in.Dir, in.Database).LossMarker()
	if !store.Remote(in.Database) {
		switch in.Role {
		case FirstNode:
			return refusef("in a cluster, %s needs a PostgreSQL database of its own: set %s.database, stop this node and run `sotto migrate`; then add the other nodes with `sotto %[2]s join`", in.title(), in.Service)
		case JoinedNode:
			return refusef("in a cluster, %s needs PostgreSQL: set %s.database as on the first node, and %s", in.title(), in.Service, in.formatJoinHint())
		}
		if in.Supervised && !fileExists(in.sqliteFile()) && fileExists(in.sqliteFile()+datadir.MigratedSuffix) {
			return refusef("the data of %s was moved to PostgreSQL: set %s.database", in.title(), in.Service)
		}
		return refuseLoss(ctx, marker)
	}
	db, err := in.inspectDatabase(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	unmigrated := db.empty && in.Supervised && fileExists(in.sqliteFile())
	if local := in.readMembership(); db.empty && !unmigrated && local.ID != "" && !local.Marked {
		return refusal(marker.NewEmptyDatabaseError(filepath.Join(in.Dir, membershipFile)).Error())
	}
	switch err := refuseLoss(ctx, marker); {
	case err != nil:
		return err
	case db.record != nil:
		return in.checkSecrets(*db.record)
	case in.Role == JoinedNode:
		return refusef("the database does not hold %s of %s: check %s.database and %[3]s.domain, start the first node, and %s", in.title(), in.Domain, in.Service, in.formatJoinHint())
	case unmigrated:
		return refusef("the database is empty, and the data of %s is in %s: stop this node and run `sotto migrate`", in.title(), in.sqliteFile())
	}
	return nil
}

// refuseLoss is [lossmarker.Marker.Check] with a loss as a refusal.
func refuseLoss(ctx context.Context, marker lossmarker.Marker) error {
	err := marker.Check(ctx)
	if errors.Is(err, lossmarker.ErrLost) {
		return refusal(err.Error())
	}
	return err
}

// checkSecrets compares the instance's secrets with those of the registered service.
func (in Instance) checkSecrets(service record) error {
	own, err := in.readFingerprints()
	if err != nil {
		return err
	}
	local := in.readMembership()
	member := local.ID == service.ID
	if member && !local.Cluster && in.Role == JoinedNode {
		return refusef("this node created %s before it joined the cluster, so the cluster may have another: check %s.database, and %s", in.title(), in.Service, in.formatJoinHint())
	}
	for _, name := range in.pinnedFiles() {
		switch want := service.Fingerprints[name]; {
		case want == "" && member:
		case want == "":
			return refusef("the secrets of %s were replaced on another node: %s with --force", in.title(), in.formatJoinHint())
		case want == own[name]:
		case own[name] != "" && local.ID != "" && !member:
			return refusef("%v: %s differs from that of %s in this database, which another node has set up anew: if the database was lost, "+
				"stop all nodes and restore a backup; only if the change was intended, %s with --force", lossmarker.ErrLost, name, in.title(), in.formatJoinHint())
		case own[name] != "":
			return refusef("%s differs from that of %s in this database: %s with --force", name, in.title(), in.formatJoinHint())
		case member && in.Role == Unclustered: // deleting the file is the way to replace it
		default:
			return refusef("this node lacks the secrets of %s of %s: %s", in.title(), in.Domain, in.formatJoinHint())
		}
	}
	return nil
}

func (in Instance) formatJoinHint() string {
	return fmt.Sprintf("run `sotto %s invite` on a node that serves it, and give the output to this node's `sotto %[1]s join`", in.Service)
}

// Register records the fingerprints of the instance's secrets, which must exist by now. It fails if
// another instance has registered different ones since Await. On SQLite it does nothing.
func (in Instance) Register(ctx context.Context, db *store.Store) error {
	if !store.Remote(in.Database) {
		return nil
	}
	own, err := in.readFingerprints()
	if err != nil {
		return err
	}
	next := in.readMembership()
	local, newID := next, id.New("s_")
	if err := db.Update(ctx, func(tx *store.Tx) error {
		service, err := in.readRecord(tx)
		switch {
		case err != nil:
			return err
		case service == nil:
			service, next = &record{ID: newID}, membership{ID: newID}
		case local.ID != service.ID: // the operator copied or restored the secrets
			next = membership{ID: service.ID, Cluster: true}
		}
		for name, fingerprint := range own {
			// A member has passed Await, so it differs only in a file that it has just replaced.
			if want := service.Fingerprints[name]; want != "" && want != fingerprint && local.ID != service.ID {
				return refusef("another node has created %s meanwhile: %s with --force", in.title(), in.formatJoinHint())
			}
		}
		if maps.Equal(service.Fingerprints, own) && service.ID != newID {
			return nil
		}
		service.Fingerprints = own
		return sharedstate.Put(tx, in.recordName(), service, time.Time{})
	}); err != nil {
		return err
	}
	next.Cluster = next.Cluster || in.Role == FirstNode
	return in.writeMembership(next)
}

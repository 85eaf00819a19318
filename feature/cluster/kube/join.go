package kube

import (
	"context"
	"crypto/hmac"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	pinRecordName  = "cluster/pin"
	undefinedTable = "42P01" // SQLSTATE
	// databaseTimeout limits how long an outage of the database delays the start of a member.
	databaseTimeout = 10 * time.Second
)

var errRestoring = errors.New("a restore is unfinished: if it has stopped, repeat `sotto restore` in this container")

var errEarlierKey = errors.New("the join key is refused, because an earlier cluster has used it: put a new one into the Secret, and restart this pod")

// pinRecord tells new pods which cluster uses the database. Its MAC is under the join key, so write
// access to the database does not suffice to lead a pod into another cluster.
type pinRecord struct {
	Pin pki.Pin `json:"pin"`
	MAC []byte  `json:"mac"`
}

// Joiner makes a pod a member of its cluster.
type Joiner struct {
	member.Setup
	KeyFile string // has the join key; without the file, an operator must join the pod
	Peers   string // DNS name with the addresses of all core pods
	Founder string // name of the one node that may create the cluster
	Out     io.Writer
}

// Await returns once the data directory belongs to a cluster, whether through the join key or through
// an operator's command. It waits for a restore to finish, which would otherwise end with the container.
func (j Joiner) Await(ctx context.Context) error {
	backoff, reported, isNew := run.Backoff{Shortest: pollInterval, Longest: 10 * time.Second}, "", false
	report := func(err error) {
		if err != nil && err.Error() != reported {
			reported = err.Error()
			fmt.Fprintln(j.Out, "Waiting:", reported)
		}
	}
	// A restore creates its marker before the cluster's files, so the order of these checks matters.
	for ; !pki.Exists(datadir.Cluster(j.DataDir)) || j.isRestoring(); isNew = true {
		err := errRestoring
		if !j.isRestoring() {
			err = j.tryJoin(ctx)
		}
		if report(err); err != nil && !backoff.Wait(ctx, 0) {
			return ctx.Err()
		}
	}
	if isNew { // the end of the container also ends an operator's command that has just joined
		run.Sleep(ctx, pollInterval)
	}
	for {
		err := j.admitOthers(ctx)
		if err != nil && !isNew || errors.Is(err, errEarlierKey) {
			fmt.Fprintln(j.Out, "Warning: new pods may be unable to join by themselves:", err)
			return nil
		}
		if report(err); err == nil || !backoff.Wait(ctx, 0) {
			return ctx.Err()
		}
	}
}

func (j Joiner) isRestoring() bool {
	_, err := os.Lstat(lossmarker.Marker{Dir: j.DataDir}.LocateRestore())
	return err == nil
}

func (j Joiner) storeConfig() store.Config {
	return store.Config{Database: j.Config.Store.Database, Domains: []*store.Domain{sharedstate.Domain}, Connections: 4}
}

// tryJoin creates a cluster only on a database without a pin or data. A founder that has lost its
// volume thus never starts a second cluster, nor serves existing data with a new seed.
func (j Joiner) tryJoin(ctx context.Context) error {
	const manually = "run `sotto ctl cluster init` or `sotto ctl cluster join` in this container"
	key, err := join.LoadSharedKey(j.KeyFile)
	if err != nil {
		return err
	} else if key == nil {
		return errors.New("there is no join key: " + manually)
	}
	record, empty, err := j.readPin(ctx)
	switch {
	case err != nil:
		return err
	case empty && j.Config.Cluster.Name == j.Founder:
		return j.WhileStopped(func() error { _, err := j.Init(); return err })
	case empty:
		return fmt.Errorf("%s has not created the cluster yet", j.Founder)
	case !hmac.Equal(record.MAC, key.AuthenticatePin(record.Pin)):
		return errors.New("the database is in use, but no member has started with this join key: restart one, or " + manually)
	}
	listen, err := net.ResolveTCPAddr("tcp", j.Config.Cluster.Listen)
	if err != nil {
		return err
	}
	addrs, err := net.DefaultResolver.LookupNetIP(ctx, "ip", j.Peers)
	slices.SortFunc(addrs, netip.Addr.Compare)
	for _, addr := range addrs {
		token := key.DeriveToken(netip.AddrPortFrom(addr.Unmap(), uint16(listen.Port)), record.Pin)
		refusal := j.WhileStopped(func() error { _, err := j.Join(ctx, token.Expose()); return err })
		if refusal == nil {
			return nil
		}
		err = errors.Join(err, refusal)
	}
	return fmt.Errorf("no member has admitted this pod (a cluster that was created again needs a new join key):\n%w", err)
}

// readPin does not change the database.
func (j Joiner) readPin(ctx context.Context) (record pinRecord, empty bool, err error) {
	db, err := store.Inspect(ctx, j.storeConfig())
	if err != nil {
		return record, false, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	domains, err := db.PostgresDomains(ctx)
	published := false
	if slices.Contains(domains, sharedstate.Domain.Name()) {
		err = db.View(ctx, func(tx *store.Tx) (err error) {
			published, err = sharedstate.Get(tx, pinRecordName, time.Time{}, &record)
			return err
		})
	}
	if failure, ok := errors.AsType[*pgconn.PgError](err); ok && failure.Code == undefinedTable {
		err = nil // the first migration was interrupted
	}
	// An interrupted admitOthers leaves only these two domains.
	hasData := slices.ContainsFunc(domains, func(name string) bool { return name != "store" && name != sharedstate.Domain.Name() })
	return record, !published && !hasData, err
}

// admitOthers makes this member accept the present join key, or none, and publishes the pin. It refuses
// the key of the cluster that had the database before, because a cluster is created again after a theft of
// its secrets, and the Secret outlasts it.
func (j Joiner) admitOthers(ctx context.Context) error {
	dir := datadir.Cluster(j.DataDir)
	identity, err := pki.Load(dir)
	if err != nil {
		return err
	}
	pin := identity.Authority().Pin()
	key, err := join.LoadSharedKey(j.KeyFile)
	isAccepted := join.AcceptsSharedKey(dir, key, pin)
	if !isAccepted { // the previous key ends even during an outage of the database
		if err := errors.Join(err, join.AcceptSharedKey(dir, nil, pin)); err != nil || key == nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, databaseTimeout)
	defer cancel()
	if err := store.CheckReachable(ctx, j.Config.Store.Database); err != nil { // a member starts without it
		return err
	}
	db, err := store.Open(ctx, j.storeConfig())
	if err != nil {
		return err
	}
	err = db.Update(ctx, func(tx *store.Tx) error {
		var last pinRecord
		if _, err := sharedstate.Get(tx, pinRecordName, time.Time{}, &last); err != nil {
			return err
		} else if !isAccepted && last.Pin != pin && hmac.Equal(last.MAC, key.AuthenticatePin(last.Pin)) {
			return errEarlierKey
		}
		return sharedstate.Put(tx, pinRecordName, pinRecord{pin, key.AuthenticatePin(pin)}, time.Time{})
	})
	if err := errors.Join(err, db.Close()); err != nil {
		return err
	}
	return join.AcceptSharedKey(dir, key, pin)
}

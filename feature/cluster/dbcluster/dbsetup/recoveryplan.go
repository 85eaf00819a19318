package dbsetup

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const (
	// startTimeout is how long servers that are on may take to answer.
	startTimeout = 30 * time.Second
	// electionTimeout exceeds the lifetime of Patroni's leader key, and raceTime several of its cycles.
	electionTimeout = 50 * time.Second
	raceTime        = 8 * time.Second
)

// ErrHasPrimary means that the database needs no recovery.
var ErrHasPrimary = errors.New("the database still has a primary, so it needs no recovery; `sotto ctl cluster status` names any other repair")

// ErrRecovered is an [ErrHasPrimary] for a database that has got its primary during the examination.
var ErrRecovered = fmt.Errorf("%w", ErrHasPrimary)

// Request is what the operator and the roster say about the servers.
type Request struct {
	Off     []netip.Addr          // confirmed to be off
	Removed []netip.Addr          // of former members, which need no confirmation
	Names   map[netip.Addr]string // of the nodes
}

// GetName returns the name of a server's node, or else its address.
func (r Request) GetName(addr netip.Addr) string {
	if name, ok := r.Names[addr]; ok {
		return name
	}
	return addr.String()
}

// Recovery is a checked plan to give the database a primary, or new keys.
type Recovery struct {
	// Alone means that the database continues on this machine, with a new etcd and new keys. Otherwise
	// Patroni promotes Source within the present cluster.
	Alone   bool
	Source  netip.Addr   // has the most advanced copy
	System  string       // its system identifier
	GivenUp []netip.Addr // the servers that are off
	// FormerData is the directory of that copy if its server had set it aside. Such a recovery is Alone.
	FormerData string
	// Left are the other servers that were on when a recovery that is Alone began.
	Left []netip.Addr
	// MayLose means that a copy could not be compared, which may have writes after LastWrite.
	MayLose   bool
	LastWrite time.Time // zero: unknown

	isLive bool // the database works, and only its keys are replaced
}

// IsEquivalent reports whether consent to another plan also covers this one.
func (r Recovery) IsEquivalent(other Recovery) bool {
	return r.Alone == other.Alone && r.Source == other.Source && r.FormerData == other.FormerData && r.MayLose == other.MayLose &&
		slices.Equal(r.GivenUp, other.GivenUp)
}

// survey is the state of all servers.
type survey struct {
	hasQuorum bool
	hasPeer   bool // a server on another machine is on
	// isStranded means that this machine is the primary, and its commits wait for servers that are all off.
	// No other can join then.
	isStranded bool
	system     string // the identifier of the database that etcd names, if that is known
	servers    []serverState
	formerData string // the newest directory that this machine has set aside, if it has no other copy
}

// isLockedOut reports whether etcd names another database than a copy's, as it does between the upgrade
// of the primary and that of a standby. Patroni exits on such a server.
func (s survey) isLockedOut(system string) bool {
	return s.system != "" && system != "" && system != s.system
}

// isIneligible reports whether Patroni cannot promote a copy within the present etcd.
func (s survey) isIneligible(server serverState) bool {
	return s.isLockedOut(server.System) || server.FormerData != ""
}

func (s survey) find(matches func(serverState) bool) (serverState, bool) {
	if i := slices.IndexFunc(s.servers, matches); i >= 0 {
		return s.servers[i], true
	}
	return serverState{}, false
}

func (s survey) findPrimary() (serverState, bool) {
	return s.find(func(server serverState) bool { return s.hasQuorum && !s.isStranded && server.isLeader })
}

// surveyCluster adds the members of etcd to the known hosts, which are outdated on a node that was down.
func (m Machine) surveyCluster(ctx context.Context, etcd *etcdClient) (s survey) {
	hosts := append(slices.Clone(etcd.hosts), m.Addr)
	if s.hasQuorum = etcd.checkQuorum(ctx) == nil; s.hasQuorum {
		s.system, _ = etcd.readLastingSystemID(ctx) // it stays unknown
		members, _ := etcd.listMembers(ctx)         // the known hosts remain
		for _, member := range members {
			hosts = append(hosts, member.addr)
		}
	}
	slices.SortFunc(hosts, netip.Addr.Compare)
	s.servers = etcd.surveyServers(ctx, slices.Compact(hosts))
	own := &s.servers[slices.IndexFunc(s.servers, func(server serverState) bool { return server.addr == m.Addr })]
	if own.listens, own.isEmpty = true, !hasPostgresData() && !own.hasCopy(); own.isEmpty {
		s.formerData = findFormerData(dbcluster.DataDir)
	}
	_, s.hasPeer = s.find(func(server serverState) bool { return server.listens && server.addr != m.Addr })
	if s.hasQuorum && !s.hasPeer && own.isLeader && len(s.servers) > 1 {
		row, err := etcd.queryServer(ctx, m.Addr, "postgres", "SHOW synchronous_standby_names")
		s.isStranded = err == nil && row[0] != ""
	}
	return s
}

// PlanRecovery compares the copies that it can reach. It changes no data, but starts this machine's
// servers. It returns [ErrHasPrimary] or [ErrRecovered] if the database needs no recovery.
func (m Machine) PlanRecovery(ctx context.Context, c Cluster, request Request) (r Recovery, _ error) {
	etcd, err := newEtcdClient(c)
	if err != nil {
		return r, err
	}
	s := m.surveyCluster(ctx, etcd)
	if _, ok := s.findPrimary(); ok {
		return r, ErrHasPrimary
	}
	if !exists(systemd.UnitDir + "/" + patroniUnit) {
		return r, errors.New("this node runs no server of the database: run this command on one that does")
	}
	if err := m.startOwnServers(ctx, c, s); err != nil {
		return r, err
	}
	s, r, err = m.compareCopies(ctx, etcd, request)
	if _, isPending := errors.AsType[pendingError](err); isPending && s.needsFormerData() { // the other servers have had time to start
		if err := m.openFormerData(ctx, c, s.formerData); err != nil {
			return r, err
		}
		s, r, err = m.compareCopies(ctx, etcd, request)
	}
	if s.hasQuorum && !s.isStranded && !errors.Is(err, ErrHasPrimary) {
		// The plan, and any demand to give a server up, are void if Patroni still elects a primary.
		if outcome := m.awaitElection(ctx, etcd); err == nil || errors.Is(outcome, ErrHasPrimary) {
			err = outcome
		}
	}
	if errors.Is(err, ErrHasPrimary) {
		return r, ErrRecovered
	} else if err == nil {
		r.LastWrite = etcd.readLastWrite(ctx, r.Source)
	}
	if err == nil && s.hasQuorum { // the server that an interrupted recovery has given up may be unknown by now
		err = etcd.addUnreportedLoss(ctx, &r)
	}
	if err == nil && r.Alone {
		_ = r.addMarkedLoss(readCachedSettings()) // the new etcd gets these settings, unless they are damaged
	}
	return r, errors.Join(err, ctx.Err())
}

// compareCopies gives machines that have just started time to answer, and to form a quorum.
func (m Machine) compareCopies(ctx context.Context, etcd *etcdClient, request Request) (survey, Recovery, error) {
	for began := time.Now(); ; {
		s := m.surveyCluster(ctx, etcd)
		r, err := selectCopy(s, m.Addr, request)
		_, isPending := errors.AsType[pendingError](err)
		mayFormQuorum := !s.hasQuorum && s.hasPeer && time.Since(began) < startTimeout/2
		if !mayFormQuorum && (!isPending || time.Since(began) > startTimeout) || !run.Sleep(ctx, time.Second) {
			return s, r, err
		}
	}
}

// startOwnServers makes this machine's copy readable.
func (m Machine) startOwnServers(ctx context.Context, c Cluster, s survey) error {
	own, _ := s.find(func(server serverState) bool { return server.addr == m.Addr })
	if hasEtcdData() {
		if err := systemd.Control(ctx, "start", etcdUnit); err != nil {
			return err
		}
	}
	if own.System == "" && readDataVersion() == c.Version { // they differ while setup cluster can still undo an upgrade
		own.System, _ = readSystemID(ctx, c.Version, postgresDataDir) // the comparison reports data that cannot be read
	}
	switch {
	case s.isIneligible(own) && own.hasCopy():
	case s.isLockedOut(own.System):
		return m.openCopy(ctx, c.Version, formatStartWithoutPatroni(c.Version))
	case s.hasQuorum && !own.hasPatroni:
		return systemd.EnableUnit(ctx, patroniUnit, true)
	case !s.hasQuorum && !own.hasCopy() && !own.isEmpty:
		return m.openCopy(ctx, c.Version, startBesidePatroni)
	}
	return nil
}

// pendingError is a refusal that may end while a server starts or stops.
type pendingError struct{ error }

// selectCopy plans the recovery from the most advanced copy. Every server must have answered, or be off.
func selectCopy(s survey, self netip.Addr, request Request) (r Recovery, _ error) {
	if _, ok := s.findPrimary(); ok {
		return r, ErrHasPrimary
	}
	for _, addr := range request.Off {
		if _, ok := s.find(func(server serverState) bool { return server.addr == addr }); !ok {
			return r, fmt.Errorf("node %s runs no server of the database: leave it out of --off", request.GetName(addr))
		}
	}
	own, _ := s.find(func(server serverState) bool { return server.addr == self })
	canElect := s.hasQuorum && !s.isIneligible(own)
	var best serverState
	var silent []string
	var pending error
	command := "sotto setup recover"
	for _, server := range s.servers {
		name, isOff := request.GetName(server.addr), slices.Contains(request.Off, server.addr)
		switch {
		case server.hasNewKeys:
			return r, fmt.Errorf("node %s already has the database with new keys: %s", name, FormatRejoinAdvice(name))
		case server.listens && isOff:
			return r, fmt.Errorf("node %s is not off: switch it off, or leave it out of --off", name)
		case !server.listens:
			r.GivenUp, r.MayLose = append(r.GivenUp, server.addr), !s.isStranded
			if slices.Contains(request.Removed, server.addr) {
				break
			}
			if command += " --off " + name; !isOff {
				silent = append(silent, name)
			}
		case canElect && !server.hasPatroni && server.hasCopy() && !s.isIneligible(server), server.isWritable && server.addr != self:
			pending = fmt.Errorf("the server on node %s is not under the control of Patroni: run `systemctl restart sotto-patroni` there, or else `sotto setup cluster`", name)
		case server.addr == self && s.needsFormerData():
			pending = fmt.Errorf("the former data in %s cannot be read: see `journalctl -u sotto-patroni`; to give it up, move it out of %s", s.formerData, dbcluster.DataDir)
		case server.isEmpty && s.isIneligible(own):
			pending = fmt.Errorf("node %s has no copy in use, but may have newer former data: run this command there too; "+
				"if you have already done so, switch that machine off, and name it with --off", name)
		case server.isEmpty:
			r.MayLose = true
		case !server.hasCopy():
			pending = fmt.Errorf("the copy on node %s cannot be read, and may be the newest: run this command there too, and see `journalctl -u sotto-patroni`; "+
				"to give that copy up, switch the machine off, and name it with --off on another server", name)
		case server.compare(best.position) > 0, server.compare(best.position) == 0 && server.addr == self:
			best = server
		}
	}
	switch {
	case pending != nil:
		return r, pendingError{pending}
	case len(silent) > 0:
		return r, fmt.Errorf("these servers do not answer, and may have the newest copy: %s. Start each that you can, and run this command there too. "+
			"Make sure that the others are off, and then run `%s`", strings.Join(silent, ", "), command)
	case !best.hasCopy():
		return r, explainMissingCopy(s)
	case (!canElect || s.isIneligible(best)) && best.addr != self:
		return r, fmt.Errorf("the newest copy is on node %s: run this command there", request.GetName(best.addr))
	}
	_, isForked := s.find(func(server serverState) bool { return server.hasCopy() && server.System != best.System })
	r.MayLose = r.MayLose || isForked || best.FormerData != ""
	r.Alone, r.Source, r.System, r.FormerData = !canElect || !s.hasPeer, best.addr, best.System, best.FormerData
	for _, server := range s.servers {
		if r.Alone && server.listens && server.addr != self {
			r.Left = append(r.Left, server.addr)
		}
	}
	return r, nil
}

// FormatRejoinAdvice returns the remedy for a machine with former keys.
func FormatRejoinAdvice(member string) string {
	return fmt.Sprintf("join this machine again with `ssh %s sotto setup invite | sotto setup join`", member)
}

// awaitElection returns nil once Patroni has left the leader key vacant for raceTime.
func (m Machine) awaitElection(ctx context.Context, etcd *etcdClient) error {
	var holder string
	for began, heldAt := time.Now(), time.Now(); time.Since(began) < electionTimeout && run.Sleep(ctx, time.Second); {
		name, err := etcd.readKey(ctx, patroniKeys+"leader")
		if err == nil && name == "" {
			if time.Since(heldAt) > raceTime {
				return nil
			}
			continue
		}
		if _, ok := m.surveyCluster(ctx, etcd).findPrimary(); ok {
			return ErrHasPrimary
		}
		holder, heldAt = name, time.Now()
	}
	if holder == "" {
		return errors.New("the quorum of etcd is not stable: run this command again")
	}
	return fmt.Errorf("the server %s holds Patroni's leader key, but is no working primary: see `journalctl -u sotto-patroni` there, or switch it off", holder)
}

// PlanKeyReplacement returns the recovery that gives a working database new keys. It loses nothing,
// but reports the loss of an interrupted recovery.
func (m Machine) PlanKeyReplacement(ctx context.Context, c Cluster, request Request) (Recovery, error) {
	etcd, err := newEtcdClient(c)
	if err != nil {
		return Recovery{}, err
	}
	primary, ok := m.surveyCluster(ctx, etcd).findPrimary()
	switch {
	case !ok || !primary.hasCopy():
		return Recovery{}, errors.New("the database has no primary: run `sotto setup recover` first")
	case primary.addr != m.Addr:
		return Recovery{}, fmt.Errorf("the primary is on node %s: run this command there", request.GetName(primary.addr))
	}
	r := Recovery{Alone: true, Source: m.Addr, System: primary.System, isLive: true}
	err = etcd.addUnreportedLoss(ctx, &r)
	return r, err
}

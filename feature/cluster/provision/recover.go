package provision

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/control/servicesecrets"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster/dbsetup"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/roster"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/dirowner"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// planLifetime is how long the operator may take to answer before the plan is checked again.
const planLifetime = 2 * time.Second

// RecoveryConfig configures [Node.RecoverDatabase].
type RecoveryConfig struct {
	Off []string // names or addresses of the servers that the operator has confirmed to be off
	// ReplaceKeys asks for new keys for a database that works, instead of a recovery.
	ReplaceKeys bool
	// Confirm returns an error unless the operator accepts the plan that has been printed.
	Confirm func() error
}

// recovery is the work of RecoverDatabase.
type recovery struct {
	machinePlan
	layout  Layout
	request dbsetup.Request
	others  []roster.Member // the other nodes that use the database
	plan    dbsetup.Recovery
}

// RecoverDatabase gives the built-in database a primary, or new keys. It changes no data until the
// operator has confirmed its plan. After an interruption, the next call finishes that plan.
func (n Node) RecoverDatabase(ctx context.Context, cfg RecoveryConfig) error {
	clearPostgresEnvironment()
	r, err := n.loadRecovery(ctx, cfg.Off)
	if err != nil {
		return err
	}
	lock, err := os.Open(dbcluster.ConfigDir)
	if err != nil {
		return err
	}
	defer lock.Close()
	if syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) != nil {
		return errors.New("another recovery is running on this machine")
	}
	if err := r.checkNodes(ctx); err != nil {
		return err
	}
	isResumed, err := r.selectPlan(ctx, cfg)
	if errors.Is(err, dbsetup.ErrHasPrimary) {
		if isReported, err := r.machine.ReportEarlierLoss(ctx, *r.Database); isReported || err != nil {
			return err
		}
	}
	if errors.Is(err, dbsetup.ErrRecovered) {
		fmt.Fprintln(n.Out, "Patroni has elected a primary by itself, so no server was given up.")
		return nil
	} else if err != nil {
		return err
	}
	signal.Ignore(syscall.SIGHUP, syscall.SIGPIPE) // the loss of a terminal must not end the work
	if r.plan.Alone {
		err = r.continueAlone(ctx, isResumed)
	} else {
		err = r.promoteCopy(ctx)
	}
	if err != nil {
		return fmt.Errorf("%w\nThe command has not finished. Fix the cause and run it again to continue", err)
	}
	r.printNextSteps()
	return nil
}

func (n Node) loadRecovery(ctx context.Context, off []string) (_ *recovery, err error) {
	if err := n.requireUnit(ctx); err != nil {
		return nil, err
	}
	const noDatabase = "this machine is no member of a cluster with the built-in database"
	if !dbsetup.IsInstalled() {
		return nil, errors.New(noDatabase)
	}
	r := &recovery{machinePlan: machinePlan{node: n, machine: dbsetup.Machine{Out: n.Out}}}
	if r.layout, err = n.Load(); err != nil {
		return nil, err
	}
	if !r.layout.isMember() || !dbcluster.IsConfigured(r.layout.Config.Store.Database) {
		return nil, errors.New(noDatabase)
	}
	r.adoptProtection(r.layout)
	if r.machine.Addr, r.request.Removed, err = r.layout.readRoster(); err != nil {
		return nil, err
	}
	if err := r.readNodes(off); err != nil {
		return nil, err
	}
	c, err := dbsetup.Load(ctx, r.machine.Addr)
	r.Database = &c
	return r, err
}

// readNodes names the nodes, and resolves those that are off.
func (r *recovery) readNodes(off []string) error {
	var state roster.State
	if err := dirowner.Run(r.layout.DataDir, func() error {
		file, err := roster.Open(datadir.Cluster(r.layout.DataDir))
		if err == nil {
			state = file.State()
		}
		return err
	}); err != nil {
		return err
	}
	r.request.Names = map[netip.Addr]string{}
	for _, m := range state.Active() {
		if r.request.Names[m.Addr.Addr()] = string(m.Name); m.Addr.Addr() != r.machine.Addr && !m.WitnessOnly {
			r.others = append(r.others, m)
		}
	}
	for _, name := range off {
		addr, err := netip.ParseAddr(name)
		if m, ok := state.Named(node.ID(name)); ok {
			addr = m.Addr.Addr()
		} else if slices.ContainsFunc(state.Members, func(m roster.Member) bool { return string(m.Name) == name }) {
			continue // a removed node needs no confirmation
		} else if err != nil {
			return fmt.Errorf("--off %q: the cluster has no node of that name", name)
		}
		r.request.Off = append(r.request.Off, addr.Unmap())
	}
	return nil
}

// checkNodes asks the other nodes themselves. After a recovery, their port filter hides their database
// from a node that has been removed.
func (r *recovery) checkNodes(ctx context.Context) error {
	if (member.Setup{Config: r.layout.Config, DataDir: r.layout.DataDir}).IsRemoved(ctx) {
		return errors.New("another node has removed this one from the cluster: " + dbsetup.FormatRejoinAdvice("THAT-NODE"))
	}
	for _, m := range r.others {
		if !slices.Contains(r.request.Off, m.Addr.Addr()) {
			continue
		}
		if conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", m.Addr.String()); err == nil {
			_ = conn.Close() // nothing was sent
			return fmt.Errorf("node %s is not off: switch it off, or leave it out of --off", m.Name)
		}
	}
	return nil
}

// selectPlan finds the plan of an interrupted call, or has the operator confirm a new one.
func (r *recovery) selectPlan(ctx context.Context, cfg RecoveryConfig) (isResumed bool, _ error) {
	saved, isInterrupted, err := dbsetup.ReadUnfinishedRecovery()
	if err != nil {
		return false, err
	}
	if isInterrupted {
		fmt.Fprintln(r.node.Out, "Finishing the work that was interrupted.")
		r.plan = saved
		r.plan.MayLose = saved.MayLose || len(saved.Left) > 1 // they may have formed a quorum since
		fmt.Fprint(r.node.Out, r.describePlan(false))
		if err := cfg.Confirm(); err != nil {
			return true, err
		}
		return true, saved.CheckOff(ctx, r.request)
	}
	makePlan := r.machine.PlanRecovery
	if cfg.ReplaceKeys {
		makePlan = r.machine.PlanKeyReplacement
	}
	fmt.Fprintln(r.node.Out, "Examining the servers of the database, which can take a minute.")
	if r.plan, err = makePlan(ctx, *r.Database, r.request); err != nil {
		return false, err
	}
	fmt.Fprint(r.node.Out, r.describePlan(cfg.ReplaceKeys))
	askedAt := time.Now()
	if err := cfg.Confirm(); err != nil || time.Since(askedAt) < planLifetime {
		return false, err
	}
	current, err := makePlan(ctx, *r.Database, r.request)
	if err == nil && !current.IsEquivalent(r.plan) {
		err = errors.New("the state of the servers has changed, so nothing was done: run the command again")
	}
	return false, err
}

func (r *recovery) describePlan(isWorking bool) string {
	var text strings.Builder
	source := r.request.GetName(r.plan.Source)
	if !isWorking {
		fmt.Fprintf(&text, "Node %s has the newest copy that can be reached, and becomes the primary.\n", source)
	}
	if r.plan.FormerData != "" {
		fmt.Fprintf(&text, "That copy is the former data in %s, which is moved back. If your last backup is newer, restore that instead.\n", r.plan.FormerData)
	}
	switch {
	case !r.plan.MayLose:
		text.WriteString("No acknowledged write is lost.\n")
	case r.plan.LastWrite.IsZero():
		text.WriteString("WRITES MAY BE LOST, because not every copy could be compared.\n")
	default:
		fmt.Fprintf(&text, "WRITES MAY BE LOST, because not every copy could be compared. This one ends at %s.\n", r.plan.LastWrite.Format(time.RFC3339))
	}
	for _, addr := range r.plan.GivenUp {
		fmt.Fprintf(&text, "The server on node %s is given up. Its machine must be off, and not just unreachable.\n", r.request.GetName(addr))
	}
	if r.plan.Alone {
		fmt.Fprintf(&text, "The database gets a new CA and new passwords, and runs on node %s alone, which restarts.\n", source)
	}
	if r.plan.Alone && len(r.others) > 0 {
		var names []string
		for _, m := range r.others {
			names = append(names, string(m.Name))
		}
		slices.Sort(names)
		fmt.Fprintf(&text, "These nodes are removed until you join them again, and their meetings are interrupted: %s.\n", strings.Join(names, ", "))
	}
	return text.String()
}

func (r *recovery) promoteCopy(ctx context.Context) error {
	if err := r.machine.PromoteCopy(ctx, *r.Database, r.plan); err != nil {
		return err
	}
	return r.machine.ReportLoss(ctx, *r.Database, r.plan)
}

// continueAlone replaces the passfiles first and the roles' passwords last, so that no process uses the
// database before it has the report of a loss, even if the machine restarts in between.
func (r *recovery) continueAlone(ctx context.Context, isResumed bool) error {
	if !isResumed {
		if err := r.machine.Detach(ctx, *r.Database, r.plan); err != nil {
			return err
		}
	}
	if err := r.node.stopUnits(ctx); err != nil {
		return err
	}
	var passwords map[string]string
	c, err := r.machine.StartAlone(ctx, *r.Database, r.plan, func() (err error) {
		passwords, err = r.replacePassfiles()
		return err
	})
	if err != nil {
		return err
	}
	if err := r.machine.ReportLoss(ctx, c, r.plan); err != nil {
		return err
	}
	server, err := connectBuiltin(ctx, c)
	if err != nil {
		return err
	}
	defer server.Close(ctx)
	if err := r.removeOtherNodes(); err != nil { // late, because it takes effect even if the recovery is abandoned
		return err
	}
	if err := server.replacePasswords(ctx, passwords); err != nil {
		return err
	}
	if err := systemd.EnableUnit(ctx, r.node.formatUnit(), true); err != nil {
		return err
	}
	return dbsetup.FinishRecovery()
}

func (n Node) stopUnits(ctx context.Context) error {
	return systemd.Control(ctx, "stop", n.formatUnit(), "sotto@*.service")
}

// replacePassfiles returns the new passwords by role. It includes the services that are disabled.
func (r *recovery) replacePassfiles() (map[string]string, error) {
	passwords := map[string]string{}
	for _, f := range servicesecrets.ListAllDatabaseFiles() {
		service, isPassfile := strings.CutSuffix(filepath.Base(f.Path), ".pgpass")
		if _, err := r.layout.readFile(f.Path); !isPassfile || errors.Is(err, fs.ErrNotExist) {
			continue
		}
		role := builtinPrefix + "_" + service
		passwords[role] = rand.Text()
		content := fmt.Sprintf("*:*:%s:%[1]s:%s\n", role, passwords[role])
		if err := r.layout.installFile(newPrivateFile(f.Path, r.layout.findUser(service), content), r.node.Out); err != nil {
			return nil, err
		}
	}
	return passwords, nil
}

// replacePasswords sets the passwords of some roles, and removes those of all others, which a thief
// of the former keys may have created.
func (s *Server) replacePasswords(ctx context.Context, passwords map[string]string) error {
	var roles []string
	if err := s.conn.QueryRow(ctx, `SELECT array_agg(quote_ident(rolname)) FROM pg_authid WHERE rolcanlogin`).Scan(&roles); err != nil {
		return err
	}
	for _, role := range roles {
		value := "NULL"
		if password, ok := passwords[role]; ok {
			verifier, err := deriveVerifier(password)
			if err != nil {
				return err
			}
			value = "'" + verifier + "'"
		}
		if _, err := s.conn.Exec(ctx, "ALTER ROLE "+role+" PASSWORD "+value); err != nil {
			return fmt.Errorf("replace the password of %s: %w", role, err)
		}
	}
	return nil
}

// removeOtherNodes makes each node with the former keys stop when it reaches this one. Two former
// servers can still elect a primary, which such a node would use.
func (r *recovery) removeOtherNodes() error {
	return member.Setup{Config: r.layout.Config, DataDir: r.layout.DataDir}.WhileStopped(func() error {
		file, err := roster.Open(datadir.Cluster(r.layout.DataDir))
		if err != nil {
			return err
		}
		return file.Update(func(state roster.State) (roster.State, error) {
			for _, m := range r.others {
				m.Removed = true
				state = state.With(m)
			}
			return state, nil
		})
	})
}

func (r *recovery) printNextSteps() {
	say := func(format string, args ...any) {
		fmt.Fprintln(r.node.Out, r.node.Edition.RenameCommands(fmt.Sprintf(format, args...)))
	}
	if r.plan.Alone {
		say("The database works, but on one disk until a second node has joined.")
		say("On each other node, or a new machine, run `ssh %s %s setup invite | %[2]s setup join`.", r.request.GetName(r.machine.Addr), r.node.Edition)
	} else {
		say("The database has a primary again.")
		for _, addr := range r.plan.GivenUp {
			say("If node %s returns, run `sotto setup cluster` there. Otherwise run `sotto ctl node remove %[1]s`, and join a new machine.", r.request.GetName(addr))
		}
	}
	if r.plan.MayLose {
		say("Repeat any closing of a room and any revocation since the end of the copy, and then run `sotto ctl acknowledge-rewind`.")
	}
}

// leaveFormerCluster ends the membership that a stopped node has lost when the database got new keys.
func (p *machinePlan) leaveFormerCluster(ctx context.Context, l Layout) error {
	if err := p.machine.LeaveFormerCluster(ctx); err != nil || !l.isMember() {
		return err
	}
	setup := member.Setup{Config: l.Config, DataDir: l.DataDir}
	return setup.WhileStopped(func() error {
		_, err := setup.Leave(ctx, true)
		return err
	})
}

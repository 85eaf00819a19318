package relaysetup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/keepalived"
	"github.com/sotto-edge/sotto/feature/turnserver/relaycluster"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/dirowner"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// Join makes this machine a relay of an invitation's cluster, and starts it. On a member, it updates the
// settings. It uses Set, CanStartEngine and Stderr of the Config.
func Join(ctx context.Context, cfg Config, in Invitation) error {
	if err := checkUnit(ctx); err != nil {
		return fmt.Errorf("%w, after joining with --file and --data", err)
	}
	// A join never removes keepalived: the inviting relay may lack it only because its own setup was interrupted.
	p := &plan{Config: cfg, wasRunning: isActive(ctx, systemd.RelayUnit), usesKeepalived: in.Keepalived || keepalived.IsInstalledForRelay()}
	if err := p.planJoin(ctx, in, systemd.RelayConfigFile, dataDir); err != nil {
		return err
	}
	if p.previous == nil && p.Set["server.admin_listen"] == "" {
		p.setValue("server.admin_listen", findLoopbackAddress(8444))
	}
	if err := errors.Join(p.selectEngine(ctx), p.validate(), p.checkKeepalived(), createDataDir()); err != nil {
		return err
	}
	if err := p.joinCluster(ctx, in, dataDir); err != nil {
		return err
	}
	if err := p.installChange(ctx); err != nil {
		return err
	}
	p.report("Relay", "running with %s; %s", systemd.RelayConfigFile, describeEngine(ctx))
	p.report("Firewall", "open %s\n%s", describePorts(p.relay), p.describeClusterPorts())
	p.report("Status", "`sotto-turn ctl turn status` says whether a loss would be survived")
	return nil
}

// JoinUnpackaged is [Join] for a relay that runs without the package. It writes the configuration file and the
// data directory, and starts nothing.
func JoinUnpackaged(ctx context.Context, cfg Config, in Invitation, file, dir string) error {
	p := &plan{Config: cfg}
	if err := p.planJoin(ctx, in, file, dir); err != nil {
		return err
	}
	if err := errors.Join(atomicfile.Folder(dir), atomicfile.Folder(filepath.Dir(file))); err != nil {
		return err
	}
	if err := p.joinCluster(ctx, in, dir); err != nil {
		return err
	}
	// The relay must be able to read the file, and its user owns the data directory.
	info, err := os.Stat(dir)
	if err == nil && os.Geteuid() == 0 {
		err = atomicfile.PutForGroup(file, p.file.Bytes(), int(info.Sys().(*syscall.Stat_t).Gid))
	} else if err == nil {
		err = atomicfile.Put(file, p.file.Bytes(), 0o600)
	}
	if err != nil {
		return err
	}
	switch running, isRunning := dirlock.ReadInstance(dir); {
	case !isRunning:
		p.report("Relay", "start it with `sotto-turn serve --admin --config %s`, or restart it if it is running", file)
	case p.isMember && !dirlock.IsEditedSinceStart(dir, datadir.Seed(dir)) && p.changesOnlyReloadedKeys(running):
		p.report("Relay", "reload it with `kill -HUP %d`, which keeps its calls", running.PID)
	default:
		p.report("Relay", "restart it with `sotto-turn serve --admin --config %s`", file)
	}
	p.report("Firewall", "open %s\n%s", describePorts(p.relay), p.describeClusterPorts())
	return nil
}

// planJoin prepares the configuration, and changes nothing.
func (p *plan) planJoin(ctx context.Context, in Invitation, file, dir string) (err error) {
	if p.previous, err = os.ReadFile(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	text := p.previous
	if p.isNew = text == nil; p.isNew {
		text = []byte(header)
	}
	if p.file, err = tomledit.Parse(text); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	t, err := join.ParseToken(in.Token)
	if err == nil {
		err = dirowner.Run(dir, func() (err error) {
			p.isMember, err = relaycluster.IsMember(ctx, dir, t)
			return err
		})
	}
	p.setValue("server.data_dir", dir)
	if err := errors.Join(err, edition.TURN.CheckDirectory(dir), p.validate()); err != nil {
		return err
	}
	if err := p.applyInvitation(in); err != nil {
		return err
	}
	p.applyOverrides()
	return p.validate()
}

// joinCluster uses up the token, and selects the cluster's certificate if the relay has none.
func (p *plan) joinCluster(ctx context.Context, in Invitation, dir string) error {
	t, err := join.ParseToken(in.Token)
	if err == nil && p.isMember {
		err = dirowner.Run(dir, func() error { return relaycluster.SpendToken(ctx, dir, t) })
	} else if err == nil {
		err = dirowner.Run(dir, func() error { return relaycluster.Join(ctx, p.relay, dir, t) })
	}
	if err != nil {
		return err
	}
	shared := relaycluster.CertificateFile(dir)
	if own := p.relay.TLS.CertFile; own != "" && own != shared || usesACME(p.relay) {
		return p.validate()
	}
	if p.isMember {
		if err := dirowner.Run(dir, func() error { return relaycluster.TakeCertificate(ctx, dir, t) }); err != nil {
			return fmt.Errorf("copy the certificate: %w", err)
		}
	}
	if exists(shared) {
		p.setValue("tls.cert_file", shared)
		p.setValue("tls.key_file", shared)
		p.reportCopy(dir)
	} else {
		p.setValue("tls.cert_file", nil)
		p.setValue("tls.key_file", nil)
		p.report("Certificate", "none, because the other relay has none; join again when it has one")
	}
	return p.validate()
}

// StandBy makes the packaged relay the standby for a floating address. It finishes a run that was killed.
func StandBy(ctx context.Context, cfg Config, floating hostaddr.Floating) (err error) {
	if err := checkUnit(ctx); err != nil {
		return err
	}
	p := &plan{Config: cfg, wasRunning: isActive(ctx, systemd.RelayUnit), usesKeepalived: keepalived.IsInstalledForRelay(), isMember: true}
	if p.previous, err = os.ReadFile(systemd.RelayConfigFile); err != nil {
		return err
	}
	if p.file, err = tomledit.Parse(p.previous); err == nil {
		err = p.validate()
	}
	if err != nil {
		return err
	}
	if len(p.relay.TURN.ListFloating()) == 0 {
		return errors.New("this relay is no standby: first run `ssh RELAY sotto-turn setup invite | sotto-turn setup join` here")
	}
	if !slices.Contains(p.relay.TURN.ListFloating(), floating) {
		p.setStandbyFor(append(config.TURNFloating{StandbyFor: p.relay.TURN.StandbyFor}.ListFloating(), floating))
	}
	if err := p.validate(); err != nil {
		return err
	}
	if err := p.checkKeepalived(); err != nil {
		return err
	}
	return p.installChange(ctx)
}

// installChange is install for a plan that leaves the relay's own certificate as it is.
func (p *plan) installChange(ctx context.Context) error {
	if p.relay.TLS.CertFile == certificateCopy {
		p.Certificate = readLinks()
	}
	if err := p.install(ctx); err != nil {
		return err
	}
	return p.installKeepalived(ctx)
}

// createDataDir creates the directory as the unit would, which has not run yet on a new machine.
func createDataDir() error {
	if exists(dataDir) {
		return nil
	}
	owner, err := user.Lookup(unitGroup)
	if err != nil {
		return err
	}
	uid, uidErr := strconv.Atoi(owner.Uid)
	gid, gidErr := strconv.Atoi(owner.Gid)
	if err := errors.Join(uidErr, gidErr, os.Mkdir(dataDir, 0o700)); err != nil {
		return err
	}
	return os.Chown(dataDir, uid, gid)
}

// leaveCluster ends the membership of the stopped relay.
func (c Config) leaveCluster(ctx context.Context) error {
	return dirowner.Run(dataDir, func() error {
		untold, err := relaycluster.Leave(ctx, dataDir)
		if untold != "" {
			c.report("Cluster", "no other relay was reached; on one of them, run `sotto-turn ctl turn remove-relay %s`", untold)
		}
		return err
	})
}

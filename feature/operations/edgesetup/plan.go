package edgesetup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"slices"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/hostsetup"
	"github.com/sotto-edge/sotto/control/settings"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/feature/operations/preflight"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const addressRemedy = "pass --set media.public_addresses=ADDRESS with this machine's public address, or with stun:HOST"

// plan is a checked configuration that a run will install.
type plan struct {
	Config
	file   *hostsetup.File
	server hostsetup.Server // as of the last validation

	previous  []byte              // the installed file
	running   *config.Config      // nil: the server is stopped
	backupKey *age.X25519Identity // nil unless this run adds it to the configuration
}

// makePlan examines the machine, and changes nothing.
func makePlan(ctx context.Context, cfg Config) (_ *plan, err error) {
	public, err := hostsetup.ParseHost(cfg.Host)
	if err != nil {
		return nil, err
	}
	p := &plan{Config: cfg, server: hostsetup.Server{BehindProxy: cfg.BehindProxy, Out: cfg.Stderr}}
	if err := p.readFile(ctx); err != nil {
		return nil, err
	}
	if err := p.editFile(ctx, public); err != nil {
		return nil, err
	}
	if err := errors.Join(p.server.CheckTLSFiles(unitUser), p.selectAddress(ctx)); err != nil {
		return nil, err
	}
	return p, p.checkPorts()
}

func checkUnit(ctx context.Context) error {
	switch {
	case os.Geteuid() != 0:
		return errors.New("run it as root")
	case !unit.Manages(systemd.ConfigFile):
		return fmt.Errorf("it needs systemd, and a %s that reads %s: install the package sotto-edge, or run `sotto-edge serve --config FILE` yourself",
			unit.Unit(), systemd.ConfigFile)
	case systemd.Control(ctx, "is-enabled", systemd.Appliance.Unit()) == nil || systemd.Appliance.IsActive(ctx):
		return errors.New("this machine runs sotto, which has the same configuration and data, and includes all of sotto-edge")
	}
	return nil
}

func (p *plan) readFile(ctx context.Context) (err error) {
	if err := checkUnit(ctx); err != nil {
		return err
	}
	if p.previous, err = os.ReadFile(systemd.ConfigFile); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if systemd.IsPlaceholder(p.previous) {
		return fmt.Errorf("%s belongs to the package sotto; set that up instead, or run `apt purge sotto`", systemd.ConfigFile)
	}
	if p.file, err = hostsetup.ReadFile(systemd.ConfigFile, edition.Edge); err != nil || !unit.IsActive(ctx) {
		return err
	}
	report, err := p.file.ReadReport(systemd.ConfigFile)
	if report == nil {
		return err
	}
	p.running = &report.Config // a flag may yet correct an invalid key
	return nil
}

func (p *plan) editFile(ctx context.Context, public *url.URL) error {
	earlier := p.file.GetString("server.url")
	if earlier != public.String() {
		p.file.SetURL(public)
	}
	if before, err := hostsetup.ParseHost(earlier); err == nil && before.Host != public.Host {
		p.report("Name", "changes from %s, so links with that name stop working", before.Host)
		p.renameMediaAddress(before.Hostname(), public.Hostname())
	}
	for _, key := range slices.Sorted(maps.Keys(p.Set)) {
		if key == "server.data_dir" {
			return fmt.Errorf("server.data_dir: the unit keeps its data in %s; mount another disk there instead", dataDir)
		}
		p.file.SetText(key, p.Set[key])
	}
	if err := p.planBackups(); err != nil {
		return err
	}
	if err := p.validate(ctx); err != nil || !p.BehindProxy {
		return err
	}
	if err := p.server.MoveBehindProxy(p.file, p.Set); err != nil {
		return err
	}
	return p.validate(ctx)
}

// renameMediaAddress keeps an earlier name, whose record may disappear, out of media.public_addresses.
func (p *plan) renameMediaAddress(from, to string) {
	list, _ := p.file.Get("media.public_addresses").([]any)
	if i := slices.Index(list, any(from)); i >= 0 {
		p.file.SetValue("media.public_addresses", slices.Replace(slices.Clone(list), i, i+1, any(to)))
	}
}

func (p *plan) validate(ctx context.Context) error {
	report, err := p.file.ReadReport(systemd.ConfigFile)
	if err != nil {
		return err
	}
	dir := cmp.Or(report.Config.Server.DataDir, dataDir)
	report = settings.Load(report, dir)
	p.Preflight(ctx, report, dir)
	p.server.Config, p.server.DataDir = report.Config, dir
	return report.Err()
}

// selectAddress makes the name the address for media if DNS shows a NAT, and refuses an entry of
// media.public_addresses that gives no address.
func (p *plan) selectAddress(ctx context.Context) error {
	if p.NoDNSCheck {
		return nil
	}
	if !pki.Exists(datadir.Cluster(p.server.DataDir)) { // a cluster's name does not lead to this node
		if err := errors.Join(p.server.CheckDNS(ctx, p.file), p.validate(ctx)); err != nil {
			return err
		}
	}
	for _, host := range hostaddr.ListHosts(p.server.Config.Media.PublicAddresses) {
		if _, err := hostaddr.LookUpHost(ctx, host); err != nil {
			return fmt.Errorf("media.public_addresses: %s: %w; %s", host, err, addressRemedy)
		}
	}
	return nil
}

func (p *plan) checkPorts() (err error) {
	if p.running == nil && p.server.IsPublicPortTaken() {
		return p.server.CheckPorts() // offers --behind-proxy
	}
	for _, problem := range preflight.FindTakenPorts(p.server.Config, p.running, p.server.DataDir) {
		err = errors.Join(err, fmt.Errorf("%s: %s", problem.Key, problem.What))
	}
	if err != nil {
		return err
	}
	return p.server.CheckPorts()
}

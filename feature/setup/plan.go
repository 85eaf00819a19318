package setup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/hostsetup"
	"github.com/sotto-edge/sotto/internal/storage/datadir/datamarker"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const defaultBackupDir = destination.DefaultDirectory

// makePlan completes the answers and checks them. It changes nothing on the machine.
func makePlan(ctx context.Context, cfg Config) (_ *plan, err error) {
	if err := cfg.normalizeNames(); err != nil {
		return nil, err
	}
	p := &plan{Config: cfg, managed: systemd.Manages(cfg.ConfigFile)}
	if !p.managed && cfg.KernelForwarding != nil {
		return nil, hostsetup.ErrForwardingUnmanaged
	}
	if p.state, err = loadState(ctx, cfg.ConfigFile, p.managed); err != nil {
		return nil, err
	}
	file, err := hostsetup.ReadFile(cfg.ConfigFile, edition.Full)
	if err != nil {
		return nil, err
	}
	if earlier := p.state.Answers; p.Domain == "" && getMailDomain(earlier.Email) == getMailDomain(p.Email) {
		p.Domain = earlier.Domain
	}
	if err := p.locateData(file, p.resolveDomain()); err != nil {
		return nil, err
	}
	p.inherit(p.state.Answers)
	ask := newPrompter(cfg)
	if err := p.confirmDomain(ask, file); err != nil {
		return nil, err
	}
	if err := p.askQuestions(ask, file); err != nil {
		return nil, err
	}
	if err := p.editConfig(file, p.Domain); err != nil {
		return nil, err
	}
	if err := p.validateConfig(file); err != nil {
		return nil, err
	}
	if err := p.offerProxy(ask, file); err != nil {
		return nil, err
	}
	p.report("Domain", "%s, which cannot be changed later", p.appliance.Identity.Domain)
	if err := errors.Join(p.checkPaths(), p.checkBuckets(ctx), p.checkMachine(ctx, file)); err != nil {
		return nil, err
	}
	p.state.Answers, p.state.DataDir = p.Answers, p.dataDir
	return p, p.validateConfig(file) // the DNS check may have added a key
}

// locateData sets the data directory, and refuses an existing installation.
func (p *plan) locateData(file *hostsetup.File, domain string) error {
	current, err := config.Read("", systemd.AddEnvironment(p.ConfigFile, os.Environ()))
	if err != nil {
		return err
	}
	p.Data = cmp.Or(p.Data, p.Set["server.data_dir"], current.Config.Server.DataDir)
	if dir := current.Config.Server.DataDir; dir != "" && dir != p.Data {
		return errors.New("SOTTO_SERVER_DATA_DIR names another data directory; unset it")
	}
	configured := file.GetString("server.data_dir")
	if p.dataDir, err = config.ResolveDataDir(cmp.Or(p.Data, configured), os.Getenv, os.Getuid()); err != nil {
		return err
	}
	dirs := []string{p.dataDir}
	if dir, err := config.ResolveDataDir(configured, os.Getenv, os.Getuid()); err == nil && file.Exists {
		dirs = append(dirs, dir)
	}
	for _, dir := range dirs {
		if err := datamarker.Check(p.ConfigFile, dir); err != nil && dir != p.state.DataDir {
			return err
		}
		if dir != p.state.DataDir && hasData(dir) {
			return fmt.Errorf("%s already holds an installation, which was left unchanged; "+
				"check it with `sotto doctor`, and change it in the console or in %s; `sotto setup --help` lists further changes", dir, p.ConfigFile)
		}
	}
	if p.state.loaded == nil || !hasData(p.state.DataDir) {
		p.state.OfficerKey = ""
		return nil
	}
	if earlier := p.state.Answers.resolveDomain(); earlier != domain || p.dataDir != p.state.DataDir {
		return fmt.Errorf("an unfinished setup has created %s in %s; continue with those, or %s", earlier, p.state.DataDir, describeReset(p.state.DataDir))
	}
	p.report("Setup", "continuing the unfinished run")
	return nil
}

func describeReset(dataDir string) string {
	return fmt.Sprintf("stop Sotto and delete %s and %[1]s-services to start again", dataDir)
}

// askQuestions skips what a flag or the configuration file answers.
func (p *plan) askQuestions(ask *prompter, file *hostsetup.File) (err error) {
	host, backups := "meet."+p.Domain, defaultBackupDir
	if os.Geteuid() != 0 {
		host, backups = host+":8443", p.dataDir+"-backups"
	}
	if p.Host == "" && file.GetString("server.url") == "" && p.Set["server.url"] == "" {
		ask.explain("\nFor a public name, Sotto gets a certificate from Let's Encrypt, whose terms you accept.")
		p.Host = ask.askText("DNS name of this machine", host, func(host string) error { _, err := hostsetup.ParseHost(host); return err })
	}
	if p.BackupTo == "" && file.Get("backup.to") == nil && p.Set["backup.to"] == "" {
		ask.explain("\nBackups are encrypted. Choose a mounted share or an S3 URL, so that they outlive this machine.")
		p.BackupTo = ask.askText("Backup destination", backups, checkDestination)
	}
	if p.Search == nil {
		ask.explain("\nSearch runs a separate service on this machine that can decrypt every message.")
		p.Search = ask.askYesNo("Turn on search?")
	}
	if p.PublicConsole == nil && file.Get("console.public") == nil {
		ask.explain("\nAt the public name, the admin console needs a second factor. Otherwise it needs an SSH tunnel.")
		p.PublicConsole = ask.askYesNo("Serve the console at the public name?")
	}
	p.Name = cmp.Or(p.Name, p.Email[:strings.LastIndex(p.Email, "@")])
	check := func(password string) error { return p.CheckPassword(password, p.Email, p.Name) }
	if p.PasswordFile == "" {
		ask.explain("")
		p.password = ask.askPassword(check)
	} else if p.password, err = config.ReadSecret(p.PasswordFile); err == nil {
		err = check(p.password)
	}
	ask.explain("")
	return errors.Join(err, ask.err)
}

// editConfig divides the answers between the file and the console's settings.
func (p *plan) editConfig(file *hostsetup.File, domain string) error {
	if p.Host != "" {
		u, err := hostsetup.ParseHost(p.Host)
		if err != nil {
			return err
		}
		file.SetURL(u)
	}
	if p.Data != "" {
		file.SetValue("server.data_dir", p.dataDir)
	}
	for _, key := range []string{"identity.domain", "kms.domain"} {
		if set := file.GetString(key); p.state.loaded == nil && set != "" && set != "localhost" && !strings.EqualFold(set, domain) {
			return fmt.Errorf("%s sets %s to %s; pass that as --domain, or remove the key", p.ConfigFile, key, set)
		}
		file.SetValue(key, domain)
	}
	if p.PublicConsole != nil {
		file.SetValue("console.public", *p.PublicConsole)
	}
	for _, key := range slices.Sorted(maps.Keys(p.Set)) {
		file.SetText(key, p.Set[key])
	}
	p.stored = map[string]any{"recording.enabled": true, "backup.recordings": true, "messaging.content_services": *p.Search}
	return errors.Join(p.configureBackups(file), file.Err)
}

func (p *plan) configureBackups(file *hostsetup.File) error {
	key, err := age.ParseX25519Identity(p.state.BackupKey)
	if err != nil {
		return err
	}
	file.AddItem("backup.keys", key.Recipient().String())
	if p.BackupCredentials != "" {
		if p.stored["backup.bucket_credentials"], err = config.ReadSecret(p.BackupCredentials); err != nil {
			return err
		}
	}
	switch {
	case p.BackupTo == "":
		return nil
	case file.Get("backup.to") != nil:
		return fmt.Errorf("%s sets backup.to; remove that key, or omit --backup-to", p.ConfigFile)
	case filepath.IsAbs(p.BackupTo):
		p.BackupTo = filepath.Clean(p.BackupTo)
		file.AddItem("console.backup_directories", p.BackupTo)
	case checkDestination(p.BackupTo) != nil:
		return checkDestination(p.BackupTo)
	case p.BackupCredentials == "" && file.Get("backup.credentials_file") == nil:
		return errors.New("a bucket needs --backup-credentials-file, a file with the ID:SECRET of an access key")
	}
	p.stored["backup.to"] = []string{p.BackupTo}
	return nil
}

// validateConfig sets the text of the file and the configuration that the appliance will have.
func (p *plan) validateConfig(file *hostsetup.File) error {
	p.text = file.Bytes()
	report, err := file.ReadReport(p.ConfigFile)
	if err != nil {
		return err
	}
	values := map[string]json.RawMessage{}
	for _, setting := range report.ListSettings() {
		if setting.Source != "default" {
			delete(p.stored, setting.Key)
		}
	}
	for key, value := range p.stored {
		if values[key], err = json.Marshal(value); err != nil {
			return err
		}
	}
	report = report.WithStored(values)
	report.CheckFiles()
	c := report.Config
	p.appliance = c
	switch {
	case report.Err() != nil:
		return report.Err()
	case c.Server.URL == "" || len(c.Backup.To) == 0:
		return fmt.Errorf("%s sets an empty server.url or backup.to; remove that line", p.ConfigFile)
	case cmp.Or(c.Store.Database, c.KMS.Database, c.Identity.Database) != "":
		return errors.New("the configuration names a database, which may hold an installation; " +
			"remove those keys, and run `sotto setup databases` afterwards")
	case c.KMS.Sealed || c.Cluster.WitnessOnly || cmp.Or(c.KMS.Socket, c.KMS.RelayTokenFile, c.Identity.RelayTokenFile) != "":
		return errors.New("a witness, a sealed KMS and services on other machines are set up by hand; see docs/operate/install.md")
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}

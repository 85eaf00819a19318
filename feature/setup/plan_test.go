package setup

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/hostsetup"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// newConfigIn returns valid answers for the package's configuration file.
func newConfigIn(t *testing.T, dir string) Config {
	must.Succeed(t, os.WriteFile(dir+"/sotto.toml", must.Get(os.ReadFile("../../deploy/debian/sotto.toml"))(t), 0o600))
	return Config{ConfigFile: dir + "/sotto.toml", Stderr: io.Discard, Answers: Answers{
		Email: "ann@Example.org", BackupTo: dir + "/backups", NoDNSCheck: true, Host: "https://Meet.example.org/",
		Set: map[string]string{"server.listen": "127.0.0.1:0", "server.admin_listen": "127.0.0.1:0", "media.port": "0"},
	}}
}

func planIn(t *testing.T, dir string, cfg Config) (*plan, error) {
	text := strings.Replace(string(must.Get(os.ReadFile(cfg.ConfigFile))(t)), "[server]", "[server]\ndata_dir = '"+dir+"/data'", 1)
	must.Succeed(t, os.WriteFile(cfg.ConfigFile, []byte(text), 0o600))
	return makePlan(t.Context(), cfg)
}

func TestFileLeavesConsoleSettingsOpen(t *testing.T) {
	dir := t.TempDir()
	cfg := newConfigIn(t, dir)
	cfg.Search = new(true)
	p := must.Get(planIn(t, dir, cfg))(t)
	c := p.appliance
	if c.Server.URL != "https://meet.example.org" || c.KMS.Domain != "example.org" || !c.Recording.Connector ||
		!slices.Equal(c.Backup.To, []string{cfg.BackupTo}) || c.Console.Public || strings.Contains(string(p.text), "<") {
		t.Errorf("file:\n%s\nsettings: %v", p.text, p.stored)
	}
	must.Succeed(t, os.WriteFile(cfg.ConfigFile, p.text, 0o600))
	for _, s := range must.Get(must.Get(hostsetup.ReadFile(cfg.ConfigFile, edition.Full))(t).ReadReport("f"))(t).ListSettings() {
		if s.Source == "file" {
			t.Errorf("the file pins %s", s.Key)
		}
	}
}

func TestPlanRefusals(t *testing.T) {
	taken := must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer taken.Close()
	for _, c := range []struct {
		want, existing string
		change         func(*Config)
	}{
		{"neither an email address nor a subcommand", "", func(c *Config) { c.Email = "databses" }},
		{"belongs to a mail provider", "", func(c *Config) { c.Email = "me@GMail.com" }},
		{"not a domain name", "", func(c *Config) { c.Domain = "https://example.org" }},
		{"not a domain name", "", func(c *Config) { c.Domain = "example..org" }},
		{"add --behind-proxy", "", func(c *Config) { c.Host = taken.Addr().String(); delete(c.Set, "server.listen") }},
		{"needs a loopback address", "", func(c *Config) { c.BehindProxy, c.Set["server.listen"] = true, ":9" }},
		{"not a host name", "", func(c *Config) { c.Host = "example.org/meet" }},
		{"neither an absolute path", "", func(c *Config) { c.BackupTo = "backups" }},
		{"--backup-credentials-file", "", func(c *Config) { c.BackupTo = "https://s3.example/b" }},
		{"mount it", "", func(c *Config) { c.BackupTo += "/nas/sotto" }},
		{"which it decrypts", "backups/other", func(c *Config) { c.KitFile = c.BackupTo + "/kit" }},
		{"want a new file", "", func(c *Config) { c.KitFile = c.ConfigFile }},
		{"server.lisen", "", func(c *Config) { c.Set["server.lisen"] = ":1" }},
		{"setup databases", "", func(c *Config) { c.Set["store.database"] = "postgres:///sotto" }},
		{"address already in use", "", func(c *Config) { c.Set["server.listen"] = taken.Addr().String() }},
		{"already holds an installation", "data/seed", func(*Config) {}},
		{"already holds an installation", "data/kms/kms.db", func(c *Config) { c.Data = t.TempDir() }},
		{"is not empty", "data/photos/a.jpg", func(*Config) {}},
		{"restore --kit", "backups/core/1.age", func(*Config) {}},
	} {
		dir := t.TempDir()
		if file := filepath.Join(dir, c.existing); c.existing != "" {
			must.Succeed(t, os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, nil, 0o600))
		}
		cfg := newConfigIn(t, dir)
		c.change(&cfg)
		if _, err := planIn(t, dir, cfg); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}

func TestConcurrentRunIsRefused(t *testing.T) {
	dir := t.TempDir()
	first, second := must.Get(loadState(t.Context(), dir+"/f", false))(t), must.Get(loadState(t.Context(), dir+"/f", false))(t)
	must.Succeed(t, first.acquire(t.Context()))
	resumed := must.Get(loadState(t.Context(), dir+"/f", false))(t)
	if resumed.BackupKey != first.BackupKey || resumed.acquire(t.Context()) == nil {
		t.Error("a run must keep the backup key, and wait for the end of the first")
	}
	if first.release(); second.acquire(t.Context()) == nil {
		t.Error("a run has replaced the backup key of another")
	}
}

func TestDomains(t *testing.T) {
	for _, c := range []struct{ email, flag, host, want string }{
		{"admin@Müller.example", "", "", "xn--mller-kva.example"},
		{"me@gmail.com", "straße.example", "meet.straße.example:9443", "xn--strae-oqa.example"},
		{"me@gmail.com", "gmail.com", "", "gmail.com"},
	} {
		dir := t.TempDir()
		cfg := newConfigIn(t, dir)
		cfg.Email, cfg.Domain, cfg.Host = c.email, c.flag, c.host
		p := must.Get(planIn(t, dir, cfg))(t)
		if got := p.appliance; got.Identity.Domain != c.want || got.KMS.Domain != c.want || !strings.HasPrefix(got.Server.URL, "https://meet."+c.want) {
			t.Errorf("%+v:\n%s", c, p.text)
		}
		must.Succeed(t, p.state.save(t.Context()))
		cfg.Domain = ""
		if resumed := must.Get(makePlan(t.Context(), cfg))(t); resumed.Domain != c.want {
			t.Errorf("%+v: a repeated run takes %s", c, resumed.Domain)
		}
	}
}

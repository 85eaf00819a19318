package service_test

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/cmd/internal/apiclient"
	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/cmd/internal/features"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/cmd/internal/units"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// TestMain makes the test binary the process of the example service when an appliance starts it.
func TestMain(m *testing.M) {
	if !run.Supervised() {
		os.Exit(m.Run())
	}
	if err := runExample(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "sotto:", err)
		os.Exit(1)
	}
}

func describeExampleData(dir string) *supervisor.Data {
	return &supervisor.Data{Name: "example", Dir: dir, Files: []string{"secret"}, Domains: []*store.Domain{sharedstate.Domain}}
}

// describeExample and runExample are all that the tests write for a new service.
func describeExample(_ config.Config, data string) supervisor.Descriptor {
	dir := datadir.OfService(data, "example")
	socket := filepath.Join(dir, "ops.sock")
	return supervisor.Descriptor{
		Service: supervisor.Service{
			Name: "example", FallbackUID: 60999, Args: []string{"--data=" + dir}, Dirs: []string{dir}, ReadySocket: socket, SharedSockets: []string{socket},
		},
		Configured: true, Data: describeExampleData(dir), MetricsPrefix: "sotto_example_", Remedy: "delete the file named broken",
	}
}

// runExample is ready unless its directory has a file named broken.
func runExample(args []string) error {
	var schedule backups.Schedule
	flags := flag.NewFlagSet("example", flag.ExitOnError)
	dir := flags.String("data", "", "")
	flags.Func("backup-key", "", func(key string) error { schedule.Keys = append(schedule.Keys, key); return nil })
	flags.Func("backup-to", "", func(to string) error { schedule.To = append(schedule.To, to); return nil })
	flags.DurationVar(&schedule.Every, "backup-every", 0, "")
	flags.DurationVar(&schedule.Full, "backup-full", 0, "")
	flags.DurationVar(&schedule.Keep, "backup-keep", 0, "")
	if err := flags.Parse(args); err != nil {
		return err
	}
	cfg := service.Config{Dir: *dir, ReadySocket: filepath.Join(*dir, "ops.sock"), Stderr: os.Stderr}
	return service.Run(context.Background(), cfg, func(ctx context.Context, p *service.Process) error {
		data := describeExampleData(*dir)
		database, err := store.Open(ctx, data.Store())
		if err != nil {
			return err
		}
		p.OnClose(database.Close)
		if err := os.WriteFile(filepath.Join(*dir, "secret"), []byte("key"), 0o600); err != nil {
			return err
		}
		if err := schedule.Start(p.Group, backups.TargetOf(data), "test", p.Log); err != nil {
			return err
		}
		metrics := obs.NewMetrics("test")
		metrics.GaugeFunc("sotto_example_answer", "A constant.", func() float64 { return 42 })
		return p.ServeStatus(func() error {
			if _, err := os.Stat(filepath.Join(*dir, "broken")); err == nil {
				return errors.New("broken on purpose")
			}
			return nil
		}, metrics.Handler())
	})
}

// startAppliance serves in this process, and returns a function that reads a path of the admin API.
func startAppliance(t *testing.T, cfg config.Config, dir string) (get func(path string) string, stop func()) {
	group := run.NewGroup(t.Context())
	group.Go("appliance", func(ctx context.Context) error {
		return appliance.Run(ctx, appliance.Options{Plugins: features.All{}, Options: daemon.Options{
			Config: cfg, Base: func() *config.Report { return &config.Report{Config: cfg} }, DataDir: dir, Version: "test", Stdout: io.Discard, Stderr: t.Output(),
		}})
	})
	stop = func() { must.Succeed(t, group.Stop()) }
	t.Cleanup(stop)
	var instance dirlock.Instance
	must.WaitFor(t, "the appliance", func() (running bool) {
		instance, running = dirlock.ReadInstance(dir)
		return running
	})
	client := must.Get(apiclient.Admin(instance.Admin, datadir.AdminToken(dir), tlscert.CertFile(datadir.Admin(dir))))(t)
	return func(path string) string {
		return string(must.Get(client.Do(http.MethodGet, path, nil))(t))
	}, stop
}

func TestDescriptorReachesServeUnitsBackupsHealthAndDoctor(t *testing.T) {
	t.Cleanup(service.AddDescriptor(describeExample))
	root := must.Get(os.MkdirTemp("", "sotto-"))(t) // short, for the paths of sockets
	t.Cleanup(func() { _ = os.RemoveAll(root) })
	dir, destination, key := filepath.Join(root, "data"), t.TempDir(), must.Get(age.GenerateX25519Identity())(t)
	cfg := config.Default()
	cfg.Server.Listen, cfg.Server.AdminListen, cfg.Media.Port = "127.0.0.1:0", "127.0.0.1:0", 0
	cfg.TURN.Enabled, cfg.KMS.Domain, cfg.Identity.Domain = false, "", ""
	cfg.Backup.To, cfg.Backup.Keys = []string{destination}, []string{key.Recipient().String()}

	get, stop := startAppliance(t, cfg, dir)
	expect := func(path, pattern string) {
		t.Helper()
		must.Eventually(t, func() error {
			if body := get(path); !regexp.MustCompile(pattern).MatchString(body) {
				return fmt.Errorf("%s does not match %s:\n%s", path, pattern, body)
			}
			return nil
		})
	}
	expect("/readyz", "example: ready")
	expect("/metrics", `(?s)sotto_service_ready\{service="example"\} 1.*sotto_example_answer 42`)
	expect("/metrics", `sotto_backup_bytes\{place="1",service="example"\} [1-9]`)
	expect("/admin/v1/backups", `"service":"example"[^}]*"bytes":[1-9]`)
	expect("/admin/v1/health", `"name":"example","ready":true`)
	expect("/admin/v1/doctor", `"check":"example","found":"ready"`)
	expect("/admin/v1/doctor", `"check":"backup of example","found":"last backup`)

	must.Succeed(t, os.WriteFile(filepath.Join(dir, "example", "broken"), nil, 0o600))
	for _, path := range []string{"/readyz", "/admin/v1/health", "/admin/v1/doctor"} {
		expect(path, "broken on purpose")
	}
	expect("/metrics", `sotto_service_ready\{service="example"\} 0`)
	stop()

	restored, keyFile := filepath.Join(root, "restored"), filepath.Join(root, "key")
	must.Succeed(t, os.WriteFile(keyFile, []byte(key.String()+"\n"), 0o600))
	restore := backups.RestoreConfig{Secret: backups.Secret{KeyFile: keyFile}, From: destination}
	must.Succeed(t, backups.Restore(t.Context(), restore, service.DescribeNode(cfg, "", restored, "test").ListTargets(), io.Discard))
	if secret, err := os.ReadFile(filepath.Join(restored, "example", "secret")); string(secret) != "key" {
		t.Errorf("restored secret: %q, %v", secret, err)
	}

	specs := must.Get(units.Config{Appliance: cfg, DataDir: dir, Log: slog.New(slog.DiscardHandler)}.ListSpecs())(t)
	if len(specs) != 1 || specs[0].Name != "example" || !specs[0].Backups || !slices.Contains(specs[0].Args, "--backup-to="+destination) || len(specs[0].SharedSockets) != 1 {
		t.Errorf("the specs of the units: %+v", specs)
	}
}

// systemd's own files cannot be derived from the descriptors at run time, so they must list each.
func TestDescriptorsMatchSystemdFiles(t *testing.T) {
	users := string(must.Get(os.ReadFile("../../../deploy/systemd/sysusers.conf"))(t))
	owners := map[int]string{}
	for _, d := range service.Describe(config.Default(), "/data") {
		if !strings.Contains(users, "u sotto-"+d.Name+" ") {
			t.Errorf("sysusers.conf lacks the user sotto-%s", d.Name)
		}
		for _, name := range []string{"sotto.service", "sotto-apply@.service"} {
			unit := strings.Fields(strings.ReplaceAll(string(must.Get(os.ReadFile("../../../deploy/systemd/"+name))(t)), "Wants=", ""))
			if !slices.Contains(unit, "sotto@"+d.Name+".service") {
				t.Errorf("%s does not want sotto@%s.service", name, d.Name)
			}
		}
		if other, taken := owners[d.FallbackUID]; taken || d.FallbackUID == 0 {
			t.Errorf("%s needs a FallbackUID of its own: %d is that of %s", d.Name, d.FallbackUID, cmp.Or(other, "root"))
		}
		owners[d.FallbackUID] = d.Name
		if d.Dirs[0] != datadir.OfService("/data", d.Name) || d.Data != nil && (d.Data.Name != d.Name || d.Data.Dir != d.Dirs[0]) {
			t.Errorf("%s: the data directory and the backup must have the service's name: %v, %+v", d.Name, d.Dirs, d.Data)
		}
	}
}

func TestRunStopsTasksBeforeClosing(t *testing.T) {
	cfg := service.Config{Dir: t.TempDir(), Log: slog.New(slog.DiscardHandler)}
	var order []string
	failure := errors.New("cannot start")
	err := service.Run(t.Context(), cfg, func(_ context.Context, p *service.Process) error {
		if _, err := dirlock.Lock(cfg.Dir); err == nil {
			t.Error("the data directory is not locked")
		}
		for _, name := range []string{"database", "keyring"} {
			p.OnClose(func() error { order = append(order, name); return nil })
		}
		p.Group.Go("task", func(ctx context.Context) error {
			<-ctx.Done()
			order = append(order, "task")
			return nil
		})
		return failure
	})
	if want := []string{"task", "keyring", "database"}; !errors.Is(err, failure) || !slices.Equal(order, want) {
		t.Errorf("error %v, order %v; want %v", err, order, want)
	}
	must.Succeed(t, must.Get(dirlock.Lock(cfg.Dir))(t).Release())
}

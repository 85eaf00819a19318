package killtest

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// createBackupKey returns the public key.
func (in *installation) createBackupKey(t *testing.T) string {
	key := must.Get(age.GenerateX25519Identity())(t)
	lab.WriteFile(t, in.locate("backup-key"), key.String())
	return key.Recipient().String()
}

// prepareBackup populates the installation, and keeps a copy of its seal key.
func prepareBackup(t *testing.T, in *installation) {
	in.populate(t)
	if in.createBackupKey(t); in.program == full {
		runTool(t, "cp", datadir.KMSSealKey(datadir.KMS(in.DataDir)), in.locate("seal-key"))
	}
}

func (in *installation) formatBackup() []string {
	if in.program == edge {
		return []string{"backup", "--key-file", in.locate("backup-key"), "--output", in.locate("backup")}
	}
	return []string{"backup", "--key-file", in.locate("backup-key"), "--directory", in.locate("backup")}
}

func (in *installation) formatRestore(flags ...string) []string {
	if in.program == full {
		flags = append(flags, "--seal-key", in.locate("seal-key"))
	}
	return append([]string{"restore", "--key-file", in.locate("backup-key"), "--from", in.locate("backup")}, flags...)
}

// repeat runs a command again. It may only refuse with a text that says that its work is done, which the
// caller then checks.
func (in *installation) repeat(t *testing.T, args []string, done ...string) {
	t.Helper()
	if err := in.run(t, args...); err != nil && !slices.ContainsFunc(done, func(text string) bool { return strings.Contains(err.Error(), text) }) {
		t.Fatal(err)
	}
}

func TestBackup(t *testing.T) {
	t.Parallel()
	for program, shortPoints := range map[string]int{edge: 6, full: 0} {
		t.Run(program, scenario{
			program: program, shortPoints: shortPoints, prepare: prepareBackup,
			run: func(t *testing.T, in *installation, tr *tracer) { in.trace(t, tr, in.formatBackup()...) },
			recover: func(t *testing.T, in *installation) {
				in.repeat(t, in.formatBackup(), "file exists", "is not empty")
				must.Succeed(t, in.run(t, in.formatRestore("--verify")...))
				in.checkServer(t)
			},
		}.sweep)
	}
}

func TestScheduledBackup(t *testing.T) {
	scenario{
		program: full,
		prepare: func(t *testing.T, in *installation) {
			prepareBackup(t, in)
			must.Succeed(t, os.Mkdir(in.locate("backup"), 0o700), os.Chmod(in.locate("backup"), 0o777), // the services run as other users
				in.Configure(fmt.Sprintf("backup = {keys = [%q], to = [%q]}", in.createBackupKey(t), in.locate("backup"))))
		},
		run: func(t *testing.T, in *installation, tr *tracer) {
			in.serve(t, tr, func(ctx context.Context) error {
				_, err := in.Run(ctx, "backup", "--config", in.ConfigFile)
				return err
			})
		},
		recover: func(t *testing.T, in *installation) {
			in.start(t)
			in.checkData(t)
			must.Succeed(t, in.run(t, "backup"), in.Shutdown(), in.run(t, in.formatRestore("--verify")...))
		},
	}.sweep(t)
}

func prepareRestore(t *testing.T, in *installation) {
	prepareBackup(t, in)
	must.Succeed(t, in.run(t, in.formatBackup()...), os.RemoveAll(in.DataDir))
}

func TestRestore(t *testing.T) {
	t.Parallel()
	for program, shortPoints := range map[string]int{edge: 9, full: 0} {
		t.Run(program, scenario{
			program: program, shortPoints: shortPoints, prepare: prepareRestore,
			run: func(t *testing.T, in *installation, tr *tracer) { in.trace(t, tr, in.formatRestore()...) },
			recover: func(t *testing.T, in *installation) {
				in.repeat(t, in.formatRestore(), "already exists")
				in.checkServer(t)
			},
		}.sweep)
	}
}

// The machine restarts before the operator repeats the command. The server must not start on a mixture.
func TestRestoreOverOtherData(t *testing.T) {
	t.Parallel()
	for _, program := range []string{edge, full} {
		var other installation
		t.Run(program, scenario{
			program: program,
			prepare: func(t *testing.T, in *installation) {
				prepareRestore(t, in)
				other = *in
				other.acknowledged = acknowledged{}
				other.populate(t)
			},
			run: func(t *testing.T, in *installation, tr *tracer) { in.trace(t, tr, in.formatRestore("--force")...) },
			recover: func(t *testing.T, in *installation) {
				if err := in.Start(must.Context(t)); err == nil {
					must.Succeed(t, in.awaitReady(must.Context(t)))
					if other.hasAdminToken() {
						other.checkData(t)
					} else {
						in.checkData(t)
					}
					must.Succeed(t, in.Shutdown())
				} else if !strings.Contains(err.Error(), "repeat the restore") {
					t.Fatal(err)
				}
				in.repeat(t, in.formatRestore("--force"))
				in.checkServer(t)
			},
		}.sweep)
	}
}

func (in *installation) execute(t *testing.T, statement string) {
	must.Get(in.database.Query(must.Context(t), statement))(t)
}

// usePostgres gives each database of the program a PostgreSQL database, and returns their names.
func (in *installation) usePostgres(t *testing.T) []string {
	sections := []string{"store"}
	if in.program == full {
		sections = append(sections, "kms", "identity")
	}
	for _, name := range sections {
		must.Succeed(t, in.Configure(fmt.Sprintf("%s.database = %q", name, must.Get(in.database.Create(must.Context(t), name))(t))))
	}
	return sections
}

func (in *installation) emptyDatabases(t *testing.T, names []string) {
	for _, name := range names {
		in.execute(t, "DROP DATABASE "+name+" WITH (FORCE)")
		in.execute(t, "CREATE DATABASE "+name)
	}
}

func TestRestoreOntoPostgres(t *testing.T) {
	storetest.Need(t)
	t.Parallel()
	for _, program := range []string{edge, full} {
		var databases []string
		t.Run(program, scenario{
			program: program, postgres: true,
			prepare: func(t *testing.T, in *installation) {
				prepareRestore(t, in)
				databases = in.usePostgres(t)
			},
			run: func(t *testing.T, in *installation, tr *tracer) {
				in.emptyDatabases(t, databases)
				in.trace(t, tr, in.formatRestore()...)
			},
			recover: func(t *testing.T, in *installation) {
				in.repeat(t, in.formatRestore(), "is not empty")
				in.checkServer(t)
			},
		}.sweep)
	}
}

func TestMoveToPostgres(t *testing.T) {
	storetest.Need(t)
	t.Parallel()
	var databases []string
	t.Run(edge, scenario{
		program: edge, postgres: true,
		prepare: func(t *testing.T, in *installation) {
			in.populate(t)
			databases = in.usePostgres(t)
		},
		run: func(t *testing.T, in *installation, tr *tracer) {
			in.emptyDatabases(t, databases)
			in.trace(t, tr, "migrate")
		},
		recover: func(t *testing.T, in *installation) {
			in.repeat(t, []string{"migrate"})
			in.checkServer(t)
		},
	}.sweep)

	var setup []string
	t.Run(full, scenario{
		program: full, postgres: true,
		prepare: func(t *testing.T, in *installation) {
			in.populate(t)
			admin := must.Get(url.Parse(in.database.URL()))(t)
			password, _ := admin.User.Password()
			admin.User = url.User(admin.User.Username())
			admin.RawQuery += "&passfile=" + lab.WriteFile(t, in.locate("admin.pgpass"), "*:*:*:*:"+password)
			setup = []string{"setup", "databases", admin.String()}
		},
		run: func(t *testing.T, in *installation, tr *tracer) {
			for _, name := range []string{"sotto_core", "sotto_kms", "sotto_identity"} {
				in.execute(t, "DROP DATABASE IF EXISTS "+name+" WITH (FORCE)")
				in.execute(t, "DROP ROLE IF EXISTS "+name)
			}
			in.trace(t, tr, setup...)
		},
		recover: func(t *testing.T, in *installation) {
			in.repeat(t, setup)
			in.checkNothingIsLeft(t)
			in.checkServer(t)
		},
	}.sweep)
}

func (in *installation) formatSetup() []string {
	return []string{
		"setup", "ada@example.org", "--host", in.HTTPS().String(), "--data", in.DataDir, "--backup-to", in.locate("backup"), "--kit-file", in.locate("kit"),
		"--set", fmt.Sprint("server.admin_listen=127.0.0.1:", in.Ports.Admin), "--set", "media.kernel_fan_out=false",
	}
}

func TestSetup(t *testing.T) {
	scenario{
		program: full,
		prepare: func(t *testing.T, in *installation) { must.Succeed(t, os.Remove(in.ConfigFile)) },
		run:     func(t *testing.T, in *installation, tr *tracer) { in.trace(t, tr, in.formatSetup()...) },
		recover: func(t *testing.T, in *installation) {
			in.repeat(t, in.formatSetup(), "already holds an installation")
			in.start(t)
			in.checkData(t)
			must.Succeed(t, in.Shutdown(), in.run(t, "restore", "--verify", "--kit", in.locate("kit")))
		},
	}.sweep(t)
}

// The machine is new: it has neither the configuration nor the data.
func TestRestoreWithKit(t *testing.T) {
	scenario{
		program: full,
		prepare: func(t *testing.T, in *installation) {
			must.Succeed(t, os.Remove(in.ConfigFile), in.run(t, in.formatSetup()...))
			in.start(t)
			must.Succeed(t, in.write(must.Context(t)), in.run(t, "backup"), in.Shutdown(), os.Remove(in.ConfigFile), os.RemoveAll(in.DataDir))
		},
		run: func(t *testing.T, in *installation, tr *tracer) {
			in.trace(t, tr, "restore", "--kit", in.locate("kit"))
		},
		recover: func(t *testing.T, in *installation) {
			in.repeat(t, []string{"restore", "--kit", in.locate("kit")}, "already exists")
			in.checkServer(t)
		},
	}.sweep(t)
}

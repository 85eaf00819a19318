package appliancetest

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	// baseConfig starts the files of the tests that write their own. It ends in the [server] table.
	baseConfig = "[media]\nport = 0\n[server]\nlisten = \"127.0.0.1:0\"\nadmin_listen = \"127.0.0.1:0\"\n"
	noServices = "[kms]\ndomain = \"\"\n[identity]\ndomain = \"\"\n"
)

func wantText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %q in:\n%s", part, text)
		}
	}
}

// parseRecords returns the records of a JSON log by message. It fails on any other line.
func parseRecords(t *testing.T, log string) map[string]map[string]any {
	t.Helper()
	records := map[string]map[string]any{}
	for line := range strings.Lines(log) {
		var record map[string]any
		if err := json.Unmarshal([]byte(line), &record); err != nil || record["time"] == nil || record["level"] == nil {
			t.Fatalf("not a JSON record: %q", line)
		}
		records[record["msg"].(string)] = record
	}
	return records
}

func TestConfigCheckFindsWhatServeRefuses(t *testing.T) {
	suite.Require(t, suite.Appliance)
	t.Parallel()
	dir := lab.TempDir(t)
	junk := lab.WriteFile(t, filepath.Join(dir, "junk"), "junk\n")
	public := must.Get(age.GenerateX25519Identity())(t).Recipient().String()
	address := lab.ReserveAddress(t)
	for config, want := range map[string]string{
		baseConfig + "[tls]\ncert_file = '/nope/fullchain.pem'\nkey_file = '/nope/privkey.pem'":                                                                              ":7: tls.cert_file: open /nope/fullchain.pem",
		baseConfig + "[tls]\ncert_file = '" + junk + "'\nkey_file = '" + junk + "'":                                                                                          ":7: tls.cert_file: tls: failed to find any PEM",
		baseConfig + "[kms]\nrelay_token_file = '" + junk + "'":                                                                                                              ":7: kms.relay_token_file: " + junk + " has 4 characters",
		baseConfig + "[backup]\nkeys = '" + public + "'\nto = 'http://127.0.0.1:1/b'\ncredentials_file = '" + junk + "'":                                                     ":9: backup.credentials_file: place: credentials",
		baseConfig + "[recording]\nenabled = true\ndirectory = '" + junk + "'":                                                                                               ":8: recording.directory: " + junk + " is not a directory",
		"media = { port = 0, tcp = false, bind_address = '127.255.255.255' }\nserver.listen = 0\nserver.admin_listen = 0":                                                    "is the broadcast address of 127.0.0.0/8",
		"media.port = 0\nserver.listen = '198.18.255.254:0'\nserver.admin_listen = 0":                                                                                        ":2: server.listen: 198.18.255.254 is not an address of this machine",
		"media.port = 0\nserver.listen = '" + address + "'\nserver.admin_listen = '" + address + "'":                                                                         "is also that of server.admin_listen",
		"media.port = 0\nserver.listen = '" + address + "'\nserver.admin_listen = 0\nturn = { enabled = true, engine = 'off', tls_listen = '', listen = '" + address + "' }": "is also that of server.listen",
	} {
		file, data := lab.WriteFile(t, "sotto.toml", config), lab.TempDir(t)
		if out, err := lab.RunCombined(t, "config", "check", "-data", data, file); err == nil || !strings.Contains(out, want) {
			t.Fatalf("check: %v, want %q:\n%s", err, want, out)
		}
		if out, err := lab.RunCombined(t, "config", "check", "-offline", file); err != nil {
			t.Errorf("check -offline: %v\n%s", err, out)
		}
		serve := lab.StartProcess(t, nil, lab.Command(t, "serve", "-data", data, "-config", file))
		must.WaitFor(t, "serve to refuse "+want, func() bool { return strings.Contains("\n"+serve.Output(), "\nsotto: ") })
	}
}

// One data directory goes through a first start configured by the environment alone, a change of
// domain, and a third start.
func TestEnvironmentJSONLogAndDomainChange(t *testing.T) {
	t.Parallel()
	dir := lab.TempDir(t)
	const secret = "hunter2-hunter2-hunter2"
	environ := append(os.Environ(), "SOTTO_SERVER_DATA_DIR="+dir, "SOTTO_SERVER_LISTEN=127.0.0.1:0", "SOTTO_SERVER_ADMIN_LISTEN=0", "SOTTO_MEDIA_PORT=0",
		"SOTTO_LOG_FORMAT=JSON", "SOTTO_LOG_LEVEL=debug", "SOTTO_MEDIA_VIDEO=3", "SOTTO_TURN_SECRETS_FILE="+lab.WriteFile(t, "secret", secret+"\n"))
	command := func(args ...string) *exec.Cmd {
		cmd := lab.Command(t, args...)
		cmd.Env = environ
		return cmd
	}
	code, effective, errs := lab.RunCommand(t, nil, command("config", "check", "-effective"))
	if code != 0 {
		t.Fatal(errs)
	}
	wantText(t, effective, `format = "json" # SOTTO_LOG_FORMAT`, `secrets = ["********"] # SOTTO_TURN_SECRETS_FILE`, `admin_listen = "127.0.0.1:0"`)

	first := lab.StartProcess(t, nil, command("serve"))
	must.WaitFor(t, "the first start", func() bool {
		_, err := os.Stat(filepath.Join(dir, "kms-certificate.pem"))
		return err == nil && strings.Contains(first.Output(), "no account exists yet") && strings.Contains(first.Output(), `"msg":"serving"`)
	})
	for _, args := range [][]string{{"serve"}, {"turn"}, {"kms", "serve"}, {"identity", "serve"}} { // the directory is locked
		code, out, errs := lab.RunCommand(t, nil, command(args...))
		if record := parseRecords(t, out+errs)["exiting"]; code == 0 || record["level"] != "ERROR" {
			t.Errorf("%v: exit code %d\n%s%s", args, code, out, errs)
		}
	}
	firstClaim := appliancelab.ClaimCode.FindString(must.Get(lab.RunCombined(t, "ctl", "-data", dir, "organisations", "list"))(t))
	must.Succeed(t, first.Stop())
	records := parseRecords(t, first.Output())
	owner := strings.TrimSpace(string(must.Get(os.ReadFile(datadir.OwnerToken(dir)))(t)))
	if strings.Contains(first.Output(), owner) || records["configuration warning"] == nil || strings.Contains(first.Output()+effective, secret) {
		t.Errorf("first start:\n%s", first.Output())
	}

	config := "[identity]\ndomain = 'example.org'\n[kms]\ndomain = 'example.org'\n"
	second := appliancelab.Start(t, lab.Config{Services: true, DataDir: dir, TOML: config})
	second.AwaitServices(t)
	claim := second.AwaitClaimCode(t)
	must.Succeed(t, second.Shutdown())

	third := appliancelab.Start(t, lab.Config{Services: true, DataDir: dir, TOML: config})
	third.AwaitServices(t)
	must.WaitFor(t, "the hint at the claim code", func() bool { return strings.Contains(third.Log(), "organisations list") })
	organisations := must.Get(lab.RunCombined(t, "ctl", "-data", dir, "organisations", "list"))(t)
	wantText(t, organisations, "example.org", claim)
	if strings.Contains(organisations, firstClaim) || strings.Contains(second.Log(), "child exited") {
		t.Errorf("after the change of domain:\n%s\n%s", organisations, second.Log())
	}
	if later := second.Log() + third.Log(); strings.Contains(later, owner) || strings.Contains(later, claim) || strings.Contains(first.Output(), firstClaim) {
		t.Errorf("a secret is logged:\n%s", first.Output()+later)
	}
	if records["no officer exists yet"] == nil || strings.Contains(first.Output(), "setup_code") {
		t.Errorf("want the command for the setup code, and not the code:\n%s", first.Output())
	}
	wantText(t, third.Log(), filepath.Join(dir, "owner-token"))
}

func TestServiceDatabaseFromFile(t *testing.T) {
	suite.Require(t, suite.Appliance)
	t.Parallel()
	for _, service := range []string{"kms", "identity"} {
		for _, byFlag := range []bool{true, false} {
			dir := lab.TempDir(t)
			database := filepath.Join(dir, "elsewhere.db")
			file := lab.WriteFile(t, filepath.Join(dir, "database"), database+"\n")
			cmd := lab.Command(t, service, "serve", "-data", filepath.Join(dir, service))
			cmd.Env = append(os.Environ(), "SOTTO_LOG_FORMAT=json")
			if byFlag {
				cmd.Args = append(cmd.Args, "-database-file", file)
			} else {
				cmd.Env = append(cmd.Env, "SOTTO_"+strings.ToUpper(service)+"_DATABASE_FILE="+file)
			}
			p := lab.StartProcess(t, nil, cmd)
			must.WaitFor(t, service+" to start", func() bool { return strings.Contains(p.Output(), `"msg":"serving"`) })
			must.Succeed(t, p.Stop())
			parseRecords(t, p.Output())
			must.Get(os.Stat(database))(t)
		}
	}
}

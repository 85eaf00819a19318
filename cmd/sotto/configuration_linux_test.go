package main_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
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
	t.Parallel()
	sotto, dir := newBinary(t), tempDir(t)
	junk := writeFile(t, filepath.Join(dir, "junk"), "junk\n")
	public, _ := newBackupKey(t)
	address := freeAddress(t)
	for config, want := range map[string]string{
		baseConfig + "[tls]\ncert_file = '/nope/fullchain.pem'\nkey_file = '/nope/privkey.pem'":                                                                              ":7: tls.cert_file: open /nope/fullchain.pem",
		baseConfig + "[tls]\ncert_file = '" + junk + "'\nkey_file = '" + junk + "'":                                                                                          ":7: tls.cert_file: tls: failed to find any PEM",
		baseConfig + "[kms]\nrelay_token_file = '" + junk + "'":                                                                                                              ":7: kms.relay_token_file: " + junk + " has 4 characters",
		baseConfig + "[backup]\nkeys = '" + public + "'\nto = 'http://127.0.0.1:1/b'\ncredentials_file = '" + junk + "'":                                                     ":9: backup.credentials_file: place: credentials",
		baseConfig + "[recording]\nenabled = true\ndirectory = '" + junk + "'":                                                                                               ":8: recording.directory: " + junk + " is not a directory",
		"media.port = 0\nserver.listen = '198.18.255.254:0'\nserver.admin_listen = 0":                                                                                        ":2: server.listen: 198.18.255.254 is not an address of this machine",
		"media.port = 0\nserver.listen = '" + address + "'\nserver.admin_listen = '" + address + "'":                                                                         "is also that of server.admin_listen",
		"media.port = 0\nserver.listen = '" + address + "'\nserver.admin_listen = 0\nturn = { enabled = true, engine = 'off', tls_listen = '', listen = '" + address + "' }": "is also that of server.listen",
	} {
		file, data := writeFile(t, filepath.Join(t.TempDir(), "sotto.toml"), config), tempDir(t)
		if out, err := sotto.run("config", "check", "-data", data, file); err == nil || !strings.Contains(out, want) {
			t.Fatalf("check: %v, want %q:\n%s", err, want, out)
		}
		if out, err := sotto.run("config", "check", "-offline", file); err != nil {
			t.Errorf("check -offline: %v\n%s", err, out)
		}
		serve := startProcess(t, sotto.serveCommand(t, data, config), nil)
		waitFor(t, "serve to refuse "+want, func() bool { return strings.Contains("\n"+serve.output(), "\nsotto: ") })
	}
}

// One data directory goes through a first start configured by the environment alone, a change of
// domain, and a third start.
func TestEnvironmentJSONLogAndDomainChange(t *testing.T) {
	t.Parallel()
	sotto, dir := newBinary(t), tempDir(t)
	const secret = "hunter2-hunter2-hunter2"
	environ := append(os.Environ(), "SOTTO_SERVER_DATA_DIR="+dir, "SOTTO_SERVER_LISTEN=127.0.0.1:0", "SOTTO_SERVER_ADMIN_LISTEN=0", "SOTTO_MEDIA_PORT=0",
		"SOTTO_LOG_FORMAT=JSON", "SOTTO_LOG_LEVEL=debug", "SOTTO_MEDIA_VIDEO=3", "SOTTO_TURN_SECRETS_FILE="+writeFile(t, filepath.Join(t.TempDir(), "secret"), secret+"\n"))
	command := func(args ...string) *exec.Cmd {
		cmd := exec.Command(string(sotto), args...)
		cmd.Env = environ
		return cmd
	}
	effective := string(must(command("config", "check", "-effective").Output())(t))
	wantText(t, effective, `format = "json" # SOTTO_LOG_FORMAT`, `secrets = ["********"] # SOTTO_TURN_SECRETS_FILE`, `admin_listen = "127.0.0.1:0"`)

	first := startProcess(t, command("serve"), nil)
	waitFor(t, "the first start", func() bool {
		_, err := os.Stat(filepath.Join(dir, "kms-certificate.pem"))
		return err == nil && strings.Contains(first.output(), "claim_code") && strings.Contains(first.output(), `"msg":"serving"`)
	})
	for _, args := range [][]string{{"serve"}, {"turn"}, {"kms", "serve"}, {"identity", "serve"}} { // the directory is locked
		out, err := command(args...).CombinedOutput()
		if record := parseRecords(t, string(out))["exiting"]; err == nil || record["level"] != "ERROR" {
			t.Errorf("%v: %v\n%s", args, err, out)
		}
	}
	first.stop()
	records := parseRecords(t, first.output())
	owner, firstClaim := records["owner token created"]["owner_token"].(string), records["claim code created"]["claim_code"].(string)
	if "Bearer "+owner != ownerAuthorization(t, dir)[1] || records["configuration warning"] == nil || strings.Contains(first.output()+effective, secret) {
		t.Errorf("first start:\n%s", first.output())
	}

	config := baseConfig + "[identity]\ndomain = 'example.org'\n[kms]\ndomain = 'example.org'\n"
	second := sotto.serve(t, dir, config)
	second.awaitServices(t)
	waitFor(t, "the new claim code", func() bool { return strings.Contains(second.output(), "Claim code") })
	_, claim, _ := strings.Cut(second.output(), "Claim code")
	claim = strings.Fields(claim)[0]
	second.stop()

	third := sotto.serve(t, dir, config)
	third.awaitServices(t)
	waitFor(t, "the hint at the claim code", func() bool { return strings.Contains(third.output(), "organisations list") })
	organisations := must(sotto.run("ctl", "-data", dir, "organisations", "list"))(t)
	wantText(t, organisations, "example.org", claim)
	if strings.Contains(organisations, firstClaim) || strings.Contains(second.output(), "child exited") {
		t.Errorf("after the change of domain:\n%s\n%s", organisations, second.output())
	}
	if later := second.output() + third.output(); strings.Contains(later, owner) || strings.Contains(third.output(), claim) {
		t.Errorf("a secret is printed again:\n%s", later)
	}
	wantText(t, third.output(), filepath.Join(dir, "owner-token"))
}

func TestServiceDatabaseFromFile(t *testing.T) {
	t.Parallel()
	sotto := newBinary(t)
	for _, service := range []string{"kms", "identity"} {
		for _, byFlag := range []bool{true, false} {
			dir := tempDir(t)
			database := filepath.Join(dir, "elsewhere.db")
			file := writeFile(t, filepath.Join(dir, "database"), database+"\n")
			cmd := exec.Command(string(sotto), service, "serve", "-data", filepath.Join(dir, service))
			cmd.Env = append(os.Environ(), "SOTTO_LOG_FORMAT=json")
			if byFlag {
				cmd.Args = append(cmd.Args, "-database-file", file)
			} else {
				cmd.Env = append(cmd.Env, "SOTTO_"+strings.ToUpper(service)+"_DATABASE_FILE="+file)
			}
			p := startProcess(t, cmd, nil)
			waitFor(t, service+" to start", func() bool { return strings.Contains(p.output(), `"msg":"serving"`) })
			p.stop()
			parseRecords(t, p.output())
			must(os.Stat(database))(t)
		}
	}
}

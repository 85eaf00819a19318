package edition

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/system/capability"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func readRestricted(t *testing.T, e Edition, document string, environ ...string) *config.Report {
	file := filepath.Join(t.TempDir(), "sotto.toml")
	must.Succeed(t, os.WriteFile(file, []byte(document), 0o600))
	report := must.Get(config.Read(file, environ))(t)
	must.Succeed(t, report.Err())
	e.Restrict(report)
	return report
}

func TestKeysOfMissingFeaturesAreRefused(t *testing.T) {
	for document, smallest := range map[string]Edition{
		"": TURN,
		"kms.domain = ''\nidentity.domain = ''\nmessaging.enabled = false": TURN,
		"kms = {domain = '', sealed = true}":                               TURN,
		"sip = {enabled = false, listen = ':5070'}":                        TURN,
		"media.port = 9000\nturn.enabled = true":                           TURN,
		"messaging.egress_networks = ['10.0.0.0/8']":                       TURN,

		"store.database = 'postgres://localhost/sotto'": Edge,
		"cluster.witness_only = true":                   Edge,
		"webhooks.urls = ['https://example.org/hook']":  Edge,
		"tracing.endpoint = 'http://localhost:4318'":    Edge,

		"identity.domain = 'example.org'":                   Full,
		"identity.listen = ':8446'":                         Full,
		"kms.domain = 'localhost'":                          Full,
		"kms.socket = '/run/kms.sock'":                      Full,
		"kms.database = 'postgres://localhost/kms'":         Full,
		"console.public = true":                             Full,
		"messaging.enabled = true":                          Full,
		"messaging.content_services = true":                 Full,
		"sip.enabled = true":                                Full,
		"recording.enabled = true":                          Full,
		"recording.connector = true":                        Full,
		"streaming.destinations = ['a=rtmp://localhost/a']": Full,
		"streaming.ingest_listen = ':1935'":                 Full,
		"captions.connector = true":                         Full,
	} {
		for _, e := range []Edition{Full, Edge, TURN} {
			problems := readRestricted(t, e, document).Problems
			if e <= smallest {
				if len(problems) > 0 {
					t.Errorf("%s refuses %q: %v", e, document, problems)
				}
				continue
			}
			key, _, _ := strings.Cut(document, " ")
			if len(problems) != 1 || problems[0].Key != key || problems[0].Line != 1 || !strings.Contains(problems[0].What, "use the program "+smallest.String()+",") {
				t.Errorf("%s, %q: got %v, want a refusal of the key that names %s", e, document, problems, smallest)
			}
		}
	}
}

func TestRefusalNamesTheProgramForAllKeys(t *testing.T) {
	problems := readRestricted(t, TURN, "cluster.witness_only = true", "SOTTO_SIP_ENABLED=true").Problems
	if len(problems) != 2 || !strings.Contains(problems[0].What, "SOTTO_SIP_ENABLED") {
		t.Fatalf("got %v, want the variable and the key", problems)
	}
	for _, p := range problems {
		if !strings.Contains(p.What, "use the program sotto,") {
			t.Errorf("%s: %s", p.Key, p.What)
		}
	}
}

func TestServicesAreOffByDefault(t *testing.T) {
	for _, e := range []Edition{Edge, TURN} {
		if cfg := readRestricted(t, e, "").Config; cfg.KMS.Domain != "" || cfg.Identity.Domain != "" || cfg.Messaging.Enabled {
			t.Errorf("%s runs services: %+v", e, cfg)
		}
		if err := readRestricted(t, e, e.FormatDefaults()).Err(); err != nil {
			t.Errorf("%s refuses its own default file: %v", e, err)
		}
	}
	if Full.FormatDefaults() != config.Document(config.Default()) {
		t.Error("the defaults of sotto have changed")
	}
}

// A new section of the configuration must be given to an edition.
func TestEverySectionIsReadOrHasASwitch(t *testing.T) {
	for line := range strings.Lines(config.Document(config.Default())) {
		section, isHeader := strings.CutPrefix(strings.TrimSuffix(line, "]\n"), "[")
		if !isHeader {
			continue
		}
		hasSwitch := false
		for _, s := range switches {
			hasSwitch = hasSwitch || strings.HasPrefix(s.key, section+".")
		}
		if !hasSwitch && !Edge.Reads(section) {
			t.Errorf("sotto-edge neither reads nor refuses [%s]", section)
		}
		for _, e := range []Edition{Edge, TURN} {
			if isPrinted := strings.Contains(e.FormatDefaults(), "\n"+line); isPrinted != e.Reads(section) {
				t.Errorf("%s prints [%s]: %t", e, section, isPrinted)
			}
		}
	}
}

func TestRenameCommands(t *testing.T) {
	const message = "is `sotto serve` running? Try `sotto ctl turn`, or `sotto restore`"
	for e, want := range map[Edition]string{
		Full: message,
		Edge: "is `sotto-edge serve` running? Try `sotto-edge ctl turn`, or `sotto-edge restore`",
		TURN: "is `sotto-turn serve --admin` running? Try `sotto-turn ctl turn`, or `sotto restore`",
	} {
		if got := e.RenameCommands(message); got != want {
			t.Errorf("%s: %s", e, got)
		}
	}
}

func TestEdgeRestoresWithoutKit(t *testing.T) {
	if got := Edge.RenameCommands("run `sotto restore --force --kit FILE`"); got != "run `sotto-edge restore --force --from SOURCE --key-file FILE`" {
		t.Error(got)
	}
}

func TestSmallProgramsHaveTheirOwnForwardingRemedy(t *testing.T) {
	for _, e := range []Edition{Edge, TURN} {
		if got := e.RenameCommands(capability.KernelForwardingRemedy); strings.Contains(got, "`sotto ") || strings.Contains(got, "core.") != (e == Edge) {
			t.Error(got)
		}
	}
}

func TestDataOfMissingFeaturesIsRefused(t *testing.T) {
	for file, smallest := range map[string]Edition{
		"seed": TURN, "admin/token": TURN, "tls/acme/cert.pem": TURN, "recordings/": TURN,
		"core.db": Edge, "owner-token": Edge, "cluster/node.pem": Edge,
		"kms/kms.db": Full, "identity/seed": Full, "sip/sip.db": Full, "files/ab/cd": Full, "recordings/r/manifest.json": Full,
		"recorder/service.key": Full, "content/enabled": Full, "kms.db": Full, "identity.db": Full,
	} {
		dir := t.TempDir()
		parent, name := filepath.Split(file)
		must.Succeed(t, os.MkdirAll(filepath.Join(dir, parent), 0o700))
		if name != "" {
			must.Succeed(t, os.WriteFile(filepath.Join(dir, file), nil, 0o600))
		}
		for _, e := range []Edition{Full, Edge, TURN} {
			err := e.CheckDirectory(dir)
			if isRefused := err != nil && strings.Contains(err.Error(), "use the program "+smallest.String()); isRefused != (e > smallest) || err != nil && !isRefused {
				t.Errorf("%s with %s: %v", e, file, err)
			}
		}
	}
	must.Succeed(t, TURN.CheckDirectory(filepath.Join(t.TempDir(), "new")))
}

func TestSchemasOfMissingFeaturesAreRefused(t *testing.T) {
	for schemas, isRefused := range map[string]bool{
		"": false, "store signaling activity": false, "signaling future": false,
		"signaling messaging": true, "kms_keyring": true, "identity shared": true, "sip": true,
	} {
		must.Succeed(t, Full.CheckSchemas("db", strings.Fields(schemas)))
		if err := Edge.CheckSchemas("db", strings.Fields(schemas)); (err != nil) != isRefused {
			t.Errorf("%q: %v", schemas, err)
		}
	}
}

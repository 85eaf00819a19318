package config

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/pelletier/go-toml/v2"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"

	"github.com/sotto-edge/sotto/internal/format/tomledit"
)

// decodeStrictly is the reference for documents that need no leniency.
func decodeStrictly(document []byte) (Config, error) {
	c := Default()
	return c, toml.NewDecoder(bytes.NewReader(document)).DisallowUnknownFields().Decode(&c)
}

func wantConfig(t *testing.T, r *Report, clean string) {
	t.Helper()
	if err := r.Err(); err != nil {
		t.Fatal(err)
	}
	want, err := decodeStrictly([]byte(clean))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, r.Config, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// wantProblems compares each problem with the start of a line, in order.
func wantProblems(t *testing.T, got []Problem, want ...string) {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("got %d problems, want %d:\n%v", len(got), len(want), &Invalid{"f", got})
	}
	for i, p := range got {
		if line := p.format("f", ""); !strings.HasPrefix(line, want[i]) {
			t.Errorf("got\n %s, want\n %s", line, want[i])
		}
	}
}

func writeFile(t *testing.T, content string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestFilesAsWritten(t *testing.T) {
	for file, tt := range map[string]struct {
		clean              string
		problems, warnings []string
	}{
		"bom":        {clean: `log.level = "info"`},
		"level-case": {clean: `log.level = "info"`},
		"urlslash":   {clean: `server.url = "https://meet.example.org"`},
		"listenport": {clean: `server.listen = ":443"`},
		"size":       {clean: `recording.max_bytes = 53687091200`},
		"dur":        {problems: []string{`f:2: backup.every_hours: "30m": want a whole number of hours, such as 1, "6h"`}},
		"tilde":      {clean: `server.data_dir = "~/sotto"`, warnings: []string{"f:2: server.data_dir: ~ is not expanded"}},
		"envv": {clean: "server.data_dir = '$HOME/sotto'\nturn.secrets = ['${TURN_SECRET_FROM_ENV}']", warnings: []string{
			"f:2: server.data_dir: variables such as $HOME and ${NAME} are not expanded; write the value itself, or set the environment variable SOTTO_SERVER_DATA_DIR",
			"f:4: turn.secrets: variables such as ${NAME} are not expanded, so the placeholder itself is the secret",
		}},
		"key-case-overrides": {clean: `server.listen = ":9443"`, warnings: []string{"f:3: server.listen: Listen on line 3 overrides listen on line 2"}},
		"two":                {problems: []string{"f:2: media.port: want a number without quotes: port = 1", "f:3: media.videos: want a number", `f:5: log.level: "x"`}},
	} {
		t.Run(file, func(t *testing.T) {
			r, err := Read("testdata/written/"+file+".toml", nil)
			if err != nil {
				t.Fatal(err)
			}
			wantProblems(t, r.Problems, tt.problems...)
			wantProblems(t, r.Warnings, tt.warnings...)
			if tt.problems == nil {
				wantConfig(t, r, tt.clean)
			}
		})
	}
}

func TestEncodings(t *testing.T) {
	const clean = "# 会議\n[server]\ndata_dir = \"/srv/会議\"\n[media]\nport = 1\n"
	for name, e := range map[string]encoding.Encoding{
		"UTF-8": unicode.UTF8, "UTF-8 BOM": unicode.UTF8BOM,
		"UTF-16LE BOM": unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), "UTF-16BE BOM": unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	} {
		t.Run(name, func(t *testing.T) {
			for _, ending := range []string{"\n", "\r\n"} {
				document, err := e.NewEncoder().Bytes([]byte(strings.ReplaceAll(clean, "\n", ending)))
				if err != nil {
					t.Fatal(err)
				}
				r := newReport("f", document, nil)
				wantConfig(t, r, clean)
				wantProblems(t, r.Warnings)
				if d, err := tomledit.Parse(document); err != nil || d.Get("server.data_dir") != "/srv/会議" {
					t.Errorf("the file cannot be edited: %v", err)
				}
			}
		})
	}
}

func TestReplacedCharactersAreNamed(t *testing.T) {
	for written, want := range map[string]string{
		"log.level = “debug”":          "“ is a typographic quote",
		"log.level = \"debug” # “why”": "” is a typographic quote",
		"log.level\u00a0= 'a “b”'":     "remove the invisible character U+00A0",
		"media.port ＝ 1":               "＝ is not ASCII",
		"media.port = ４４３":             "write numbers with ASCII digits",
		"# caf\xe9":                    "the line is not UTF-8",
		"a\x00=\x001\x00":              "the line is not UTF-8",
		"[log]\rlevel = 'info'\r":      "the line has a carriage return",
	} {
		wantProblems(t, newReport("f", []byte(written), nil).Problems, "f:1: "+want)
		if _, err := tomledit.Parse([]byte(written)); err == nil || !strings.HasPrefix(err.Error(), "line 1: "+want) {
			t.Errorf("editing %q: %v", written, err)
		}
	}
}

func TestEquivalentForms(t *testing.T) {
	for written, clean := range map[string]string{
		"[Server]\nData-Dir = '/x'":                                                    "server.data_dir = '/x'",
		"log.level = ' Warning\u200b'":                                                 "log.level = 'warn'",
		"encryption = { default = 'Zero–Trust', guard = true }":                        "encryption.default = 'zero-trust'",
		"kms.domain = 'Example.org'":                                                   "kms.domain = 'example.org'",
		"server.listen = '*:443'":                                                      "server.listen = ':443'",
		"server.admin_listen = 9444":                                                   "server.admin_listen = '127.0.0.1:9444'",
		"server.embedders = 'HTTPS://A.example:443/'":                                  "server.embedders = ['https://a.example']",
		"media.public_addresses = '198.51.100.7, a.test'":                              "media.public_addresses = ['198.51.100.7', 'a.test']",
		"media.public_addresses = ''":                                                  "",
		"turn.users = 'ann:Secret'":                                                    "turn.users = ['ann:Secret']",
		"turn.deny_peers = ['10.0.0.1', '2001:db8::1']":                                "turn.deny_peers = ['10.0.0.1/32', '2001:db8::1/128']",
		"turn.realms = { name = 'a', serves = 'a.test' }":                              "turn.realms = [{ name = 'a', serves = ['a.test'] }]",
		"recording.max_bytes = '1.5 GB'":                                               "recording.max_bytes = 1500000000",
		"recording.max_bytes = 2e9":                                                    "recording.max_bytes = 2000000000",
		"media.send_buffer = '8Mi'":                                                    "media.send_buffer = 8388608",
		"turn.user_bytes_per_second = '16 Mbit/s'":                                     "turn.user_bytes_per_second = 2000000",
		"turn.user_bytes_per_second = '8Mbps'":                                         "turn.user_bytes_per_second = 1000000",
		"turn.total_bytes_per_second = '2MiB/s'":                                       "turn.total_bytes_per_second = 2097152",
		"backup = { every_hours = '1h 60m', full_hours = '2 days', keep_days = '2w' }": "backup = { every_hours = 2, full_hours = 48, keep_days = 14 }",
		"cluster.max_rtt_ms = '0.25s'":                                                 "cluster.max_rtt_ms = 250",
	} {
		t.Run(written, func(t *testing.T) { wantConfig(t, newReport("f", []byte(written), nil), clean) })
	}
}

func TestAmbiguousFormsAreRefused(t *testing.T) {
	for written, want := range map[string]string{
		"recording.max_bytes = '50G'":           `f:1: recording.max_bytes: "50G": want a whole number of bytes, or a size such as`,
		"recording.max_bytes = '1.500 MB'":      "f:1: recording.max_bytes: ",
		"recording.max_bytes = '1,5 GB'":        "f:1: recording.max_bytes: ",
		"recording.max_bytes = '99999PB'":       "f:1: recording.max_bytes: ",
		"turn.user_bytes_per_second = '2 Mb/s'": "f:1: turn.user_bytes_per_second: ",
		"backup.every_hours = '60M'":            "f:1: backup.every_hours: ",
		"backup.every_hours = 0.5":              "f:1: backup.every_hours: want a whole number of hours",
		"turn.users = 'a:b,c:d'":                "f:1: turn.users: a comma may",
		"turn.enabled = 'yes'":                  "f:1: turn.enabled: want true or false, without quotes: enabled = true",
		"server.url = ['https://a.test']":       "f:1: server.url: want a string",
		"turn.deny_peers = '0.0.0.0'":           `f:1: turn.deny_peers: "0.0.0.0": want a network`,
		"server.data_dir = '/caf\xe9'":          "f:1: the line is not UTF-8",
		"[[server]]\nlisten = ':1'":             "f:1: server: write the section with single brackets",
		"server = 1":                            "f:1: server: want a section",
	} {
		t.Run(written, func(t *testing.T) { wantProblems(t, newReport("f", []byte(written), nil).Problems, want) })
	}
}

func TestAllFaultsAtOnce(t *testing.T) {
	r := newReport("f", []byte(`; comment
[server]
url = https://meet.example.org
embedders = [
  "https://a.example",
listn = ":1"
[turn]
enabled = True
secrets = [
  hunter2hunter2hunter2,
  "b",
]
first_port = "x"
realm: a
[log
level = "debug"
[media]
port = 70000
port = 1
`), nil)
	wantProblems(t, r.Problems, "f:1: a comment starts with #", "f:3: text, and a number with a unit, need quotes", "f:4: ",
		"f:6: server.listn: unknown key", "f:8: write true or false", "f:10: ", "f:13: turn.first_port", "f:14: the file must be TOML",
		"f:15: ", "f:18: media.port: 70000", "f:19: key port is already defined")
	if strings.Contains(r.Err().Error(), "hunter2") {
		t.Errorf("a secret is repeated:\n%v", r.Err())
	}
}

// Every key is set through its variable to a value that differs from its default.
func TestEveryKeyHasAVariable(t *testing.T) {
	seen, defaults := map[string]bool{}, slices.Collect(entries(Default()))
	for _, e := range defaults {
		name := variableName(e.key)
		if seen[name] {
			t.Errorf("%s names two keys", name)
		}
		seen[name] = true
		text := "12345"
		if e.value.Kind() == reflect.Bool {
			text = map[bool]string{true: "No", false: "1"}[e.value.Bool()]
		} else if isTableList(e.value.Type()) {
			text = "[{}]"
		}
		r := newReport("", nil, []string{name + "=" + text})
		var changed []string
		for i, got := range slices.Collect(entries(r.Config)) {
			if !reflect.DeepEqual(got.value.Interface(), defaults[i].value.Interface()) {
				changed = append(changed, got.key)
			}
		}
		want := []string{e.key}
		if e.key == "recording.enabled" {
			want = append(want, connectorKey) // its default follows
		}
		if !slices.Equal(changed, want) {
			t.Errorf("%s changes %v", name, changed)
		}
	}
}

func TestOnlyItsOwnKeyTurnsTheGuardOff(t *testing.T) {
	for document, want := range map[string]bool{
		"":                                 true,
		Document(Default()):                true,
		"encryption.default = 'preferred'": true,
		"encryption.guard = false":         false,
		"[encryption]\ndefault = 'preferred'\nguard = true": true,
	} {
		if c, err := Load("f", []byte(document)); err != nil || c.Encryption.Guard != want {
			t.Errorf("%.60q: guard = %t, %v; want %t", document, c.Encryption.Guard, err, want)
		}
	}
}

func TestEnvironment(t *testing.T) {
	r := newReport("f", []byte("[server]\nurl = 'https://a.test'\nlisten = ':1'\n[turn]\ntls_listen = ':2'\nusers = ['a:b']"), []string{
		"SOTTO_SERVER_URL=https://b.test/\r", "SOTTO_TURN_ADDITIONAL_LISTEN=[::]:3, 127.0.0.1:4", `SOTTO_TURN_USERS=["c:d,e"]`,
		"SOTTO_TURN_REALMS=[{ name = 'r' }]", "SOTTO_TURN_TLS_LISTEN=", "SOTTO_RECORDING_MAX_BYTES=1kB", "SOTTO_SERVER_LISTN=:2",
		"SOTTO_MEDIA_PORT=tcp://10.0.0.1:8443", "SOTTO_MEDIA_SERVICE_HOST=10.0.0.1", "SOTTO_OWNER_TOKEN=x",
	})
	wantConfig(t, r, `server = { url = "https://b.test", listen = ":1" }
turn = { additional_listen = ["[::]:3", "127.0.0.1:4"], users = ["c:d,e"], realms = [{ name = "r" }], tls_listen = "" }
recording.max_bytes = 1000`)
	wantProblems(t, r.Warnings, "f: SOTTO_SERVER_LISTN is ignored, because it names no key; did you mean server.listen?",
		"f:5: turn.tls_listen: SOTTO_TURN_TLS_LISTEN is set but empty")

	r = newReport("f", []byte("log.level = 'info'"), []string{"SOTTO_MEDIA_PORT=x", "SOTTO_LOG_LEVEL=loud", `SOTTO_TURN_USERS=["a:b`})
	wantProblems(t, r.Problems, `f: media.port: "x": want a whole number (set by SOTTO_MEDIA_PORT)`, "f: turn.users: not valid TOML",
		`f: log.level: "loud": want debug, info, warn or error (set by SOTTO_LOG_LEVEL)`)
}

func TestSecretFiles(t *testing.T) {
	secrets := writeFile(t, "\ufeffhunter2,hunter2,hunter2\r\n\r\nhunter3-hunter3-hunter3\r\n")
	database := writeFile(t, "postgres://u:hunter4@localhost/d\n")
	r := newReport("f", []byte("[turn]\nsecrets_file = '"+secrets+"'\nusers = 'ann:hunter5'\n[[turn.realms]]\nname = 'r'\nsecrets_file = '"+secrets+"'"),
		[]string{"SOTTO_STORE_DATABASE_FILE=" + database})
	const list = `["hunter2,hunter2,hunter2", "hunter3-hunter3-hunter3"]`
	wantConfig(t, r, "store.database = 'postgres://u:hunter4@localhost/d'\nturn = { users = ['ann:hunter5'], secrets = "+list+", realms = [{ name = 'r', secrets = "+list+" }] }")

	effective := r.Effective()
	if _, err := decodeStrictly([]byte(effective)); err != nil || strings.Contains(effective, "hunter") {
		t.Errorf("%v:\n%s", err, effective)
	}
	for _, line := range []string{
		`secrets = ["********", "********"] # f:2, read from ` + secrets, `database = "********" # SOTTO_STORE_DATABASE_FILE, read from ` + database,
		`realm = "sotto" # default`,
	} {
		if !strings.Contains(effective, "\n"+line+"\n") {
			t.Errorf("no line %s in:\n%s", line, effective)
		}
	}

	r = newReport("f", []byte("[turn]\nsecrets = []\nsecrets_file = '"+secrets+"'\nusers_file = '/nonexistent'\nrealm_file = 'x'\n[kms]\ndatabase_file = '"+writeFile(t, "\n")+"'"),
		[]string{"SOTTO_STORE_DATABASE_FILE=" + database, "SOTTO_STORE_DATABASE=x", "SOTTO_IDENTITY_DATABASE_FILE=/"})
	wantProblems(t, r.Problems, "f: store.database: SOTTO_STORE_DATABASE is also set", "f: identity.database: / is not a regular file",
		"f:3: turn.secrets: secrets_file and secrets on line 2 are both set", "f:4: turn.users_file: open /nonexistent", "f:5: turn.realm_file: unknown key", "f:7: kms.database_file: ")
}

func TestLiteralValueWarnings(t *testing.T) {
	for value, warns := range map[string]bool{
		"~": true, "~ann/x": true, "%APPDATA%/x": true, "/srv/$USER": true, "{{ dir }}": true, "/srv/x ": true, "/srv/\u200bx": true, `"/srv"`: true,
		"/srv/a~b": false, "/srv/a$b": false, "/srv/my data": false, "/srv/会議": false,
	} {
		r := newReport("f", []byte("server.data_dir = '"+value+"'"), nil)
		if r.Config.Server.DataDir != value || (len(r.Warnings) == 1) != warns {
			t.Errorf("%q is read as %q, with the warnings %v", value, r.Config.Server.DataDir, r.Warnings)
		}
	}
}

// A document that a strict TOML decoder and validation accept has exactly that meaning.
func FuzzStrictDocumentsKeepTheirMeaning(f *testing.F) {
	for _, seed := range []string{
		Document(Default()), "[turn.realms]\nname = 'a'", "turn.realms.name = 'a'", "[[turn.realms]]\nname = 'a'\n[[turn.Realms]]\nname = 'b'",
		"[turn]\nrealms = [{ name = 'a' }]\n[[turn.Realms]]\nname = 'b'", "[turn]\nrealms = [{ name = 'a' }]\nRealms = [{ NAME = 'b' }]",
		"[server]\nlisten = ':1'\n[Server]\nListen = ':2'", "media.port = 0x1_F # “x\nmedia.videos = +1_0", "turn.realm = \"\"\"a“\r\n#b\"\"\"\nlog = {}",
		"server.data_dir = '''“a'''''\nturn.realm = \"\\u0041’\"", "turn.users = ['a:b', 'c:d']\nturn.Users = ['e:f']",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, document []byte) {
		got, err := Load("f", document)
		want, strictErr := decodeStrictly(document)
		if strictErr != nil || len(want.validate()) > 0 {
			return
		}
		if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); err != nil || diff != "" {
			t.Fatalf("%v (-want +got):\n%s", err, diff)
		}
	})
}

func TestLoadStagedValidatesUnwrittenSecrets(t *testing.T) {
	path := t.TempDir() + "/users"
	for content, valid := range map[string]bool{"ann:hunter5\n": true, "no password": false, "\n": false} {
		c, err := LoadStaged("f", []byte("turn.users_file = '"+path+"'"), map[string][]byte{path: []byte(content)})
		if (err == nil) != valid || valid && len(c.TURN.Users) != 1 {
			t.Errorf("%q: users %q, error %v", content, c.TURN.Users, err)
		}
	}
}

package archtest

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
)

const root = "../.."

var parseRepository = sync.OnceValues(func() ([]*File, error) { return Load(os.DirFS(root)) })

// loadRepository parses the real tree once for all tests that look at it.
func loadRepository(t *testing.T) (fs.FS, []*File) {
	t.Helper()
	files, err := parseRepository()
	if err != nil {
		t.Fatal(err)
	}
	if len(files) == 0 {
		t.Fatal("no Go files found")
	}
	return os.DirFS(root), slices.Clone(files)
}

func report(t *testing.T, findings []Finding) {
	t.Helper()
	for _, f := range findings {
		t.Error(f)
	}
}

func TestDirectionOfRepository(t *testing.T) {
	_, files := loadRepository(t)
	report(t, Direction(files))
}

func TestPacketPathOfRepository(t *testing.T) {
	_, files := loadRepository(t)
	report(t, PacketPath(files))
}

func TestHabitsOfRepository(t *testing.T) {
	_, files := loadRepository(t)
	report(t, Habits(files))
}

func TestFeaturesOfRepository(t *testing.T) {
	tree, files := loadRepository(t)
	findings, err := Features(tree, "test/requirements.md", files)
	if err != nil {
		t.Fatal(err)
	}
	report(t, findings)
}

// parse loads a tree of one line of path and the rest as source, per entry.
func parse(t *testing.T, sources map[string]string) []*File {
	t.Helper()
	tree := fstest.MapFS{}
	for name, text := range sources {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	files, err := Load(tree)
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func importing(pkgs ...string) string {
	var b strings.Builder
	b.WriteString("package p\n")
	for _, p := range pkgs {
		b.WriteString("import _ \"" + p + "\"\n")
	}
	return b.String()
}

func TestDirection(t *testing.T) {
	const m = Module + "/"
	tests := []struct {
		name, file, imports string
		want                string // part of the finding; "" allowed
	}{
		{"anyone may import internal", "turn/relay/a.go", m + "internal/net/udp", ""},
		{"internal may import internal", "internal/media/rtp/a.go", m + "internal/net/pktbuf", ""},
		{"internal knows no domain", "internal/media/rtp/a.go", m + "sfu", "only libraries and perc"},
		{"subpackage imports its domain", "kms/access/a.go", m + "kms/keyring", ""},
		{"subpackage imports another domain", "kms/access/a.go", m + "signaling/wire", "no such edge"},
		{"subpackage from cmd", "cmd/internal/kmsserver/a.go", m + "kms/access", ""},
		{"subpackage from another domain", "signaling/a.go", m + "kms/access", "no such edge"},
		{"subpackage from a leaf", "internal/media/rtp/a.go", m + "kms/access", "only libraries and perc"},
		{"cmd wires", "cmd/sotto/a.go", m + "signaling/ws", ""},
		{"cmd embeds the web client", "cmd/sotto/a.go", m + "web", ""},
		{"cmd runs benches", "cmd/sotto/a.go", m + "bench", ""},
		{"bench may import anyone", "bench/a.go", m + "sfu", ""},
		{"bench uses the client", "bench/sfu/a.go", m + "client", ""},
		{"client may import anyone", "client/a.go", m + "signaling/wire", ""},
		{"nobody imports cmd", "bench/a.go", m + "cmd/sotto", "only cmd may"},
		{"web only from cmd", "signaling/ws/a.go", m + "web", "only cmd may"},
		{"web not even from bench", "bench/a.go", m + "web", "only cmd may"},
		{"bench only from cmd", "sfu/a.go", m + "bench", "only cmd may"},
		{"client not from a domain", "sfu/a.go", m + "client", "no such edge"},
		{"client from a test", "sfu/a_test.go", m + "client", ""},
		{"transport to perc", "sfu/transport/a.go", m + "perc/srtp", ""},
		{"handshake to perc", "sfu/transport/handshake/a.go", m + "perc/srtp", ""},
		{"forward to perc", "sfu/forward/a.go", m + "perc/srtp", ""},
		{"perc not to sfu", "perc/srtp/a.go", m + "sfu", "no such edge"},
		{"library to perc", "internal/media/rtpframe/a.go", m + "perc/frame", ""},
		{"library not to a feature", "internal/media/rtp/a.go", m + "feature/sip/ua", "only libraries and perc"},
		{"feature to a domain", "feature/sip/gateway/a.go", m + "client", ""},
		{"feature to its root", "feature/recording/live/a.go", m + "feature/recording", ""},
		{"feature to the cluster", "feature/sip/dialin/a.go", m + "feature/cluster/proxy", ""},
		{"feature not to another", "feature/sip/a.go", m + "feature/messaging/spaces", "cmd connects features"},
		{"cluster not to a feature", "feature/cluster/member/a.go", m + "feature/sip", "cmd connects features"},
		{"feature not to cmd", "feature/sip/a.go", m + "cmd/internal/service", "only cmd may"},
		{"feature to the identity wire types", "feature/sip/a.go", m + "control/identity/wire", ""},
		{"domain not to a feature", "control/health/a.go", m + "feature/cluster/node", "may not import a feature"},
		{"messaging client not to the server", "client/messaging/a.go", m + "feature/messaging/spaces", "may not import a feature"},
		{"lab to anything", "test/lab/clusterlab/a.go", m + "feature/sip", ""},
		{"lab from a test", "internal/media/rtp/a_test.go", m + "test/lab/suite", ""},
		{"lab from bench", "bench/sfu/a.go", m + "test/lab/netns", ""},
		{"lab not from cmd", "cmd/sotto/a.go", m + "test/lab/netns", "only tests and bench"},
		{"relay to the kernel", "turn/relay/a.go", m + "bpf", ""},
		{"sfu not to bpf", "sfu/a.go", m + "bpf", "no such edge"},
		{"signaling to sfu", "signaling/sdp/a.go", m + "sfu", ""},
		{"signaling to a subpackage of sfu", "signaling/a.go", m + "sfu/rtcp", ""},
		{"sfu not to signaling", "sfu/a.go", m + "signaling", "no such edge"},
		{"signaling not to kms", "signaling/ws/a.go", m + "kms/wire", "no such edge"},
		{"kms verifies tokens", "kms/a.go", m + "internal/auth/token", ""},
		{"kms not to who makes tokens", "kms/a.go", m + "feature/identity", "may not import a feature"},
		{"not in tests of the kms either", "kms/keyring/a_test.go", m + "feature/identity", "may not import a feature"},
		{"control not to the kms", "control/admin/a.go", m + "kms/wire", "no such edge"},
		{"the client speaks to the kms", "client/kms/a.go", m + "kms/channel", ""},
		{"control not to signaling", "control/admin/a.go", m + "signaling", "no such edge"},
		{"not in tests either", "control/admin/a_test.go", m + "signaling", "no such edge"},
		{"root to part", "sfu/a.go", m + "sfu/forward", ""},
		{"part to part", "sfu/forward/a.go", m + "sfu/history", ""},
		{"part to root", "sfu/forward/a.go", m + "sfu", "imports its root"},
		{"front door to its use-cases", "signaling/ws/a.go", m + "signaling", ""},
		{"other part of signaling to root", "signaling/sdp/a.go", m + "signaling", "imports its root"},
		{"deep part to root", "sfu/transport/handshake/a.go", m + "sfu", "imports its root"},
		{"deep part to its parent", "sfu/transport/handshake/a.go", m + "sfu/transport", ""},
		{"library without a subject", "internal/util/a.go", "os", "belongs to no layer"},
		{"unknown domain", "util/a.go", "os", "belongs to no layer"},
		{"browser stack in the server", "sfu/a.go", "github.com/pion/webrtc/v4", "only clients, bench and tests"},
		{"browser stack in a test", "sfu/a_test.go", "github.com/pion/webrtc/v4", ""},
		{"browser stack in the client", "client/a.go", "github.com/pion/webrtc/v4", ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			expect(t, Direction(parse(t, map[string]string{tt.file: importing(tt.imports)})), tt.want)
		})
	}
}

// expect wants one finding with the given part, or none when it is empty.
func expect(t *testing.T, got []Finding, want string) {
	t.Helper()
	switch {
	case want == "" && len(got) > 0:
		t.Errorf("found %v, want nothing", got)
	case want != "" && (len(got) != 1 || !strings.Contains(got[0].String(), want)):
		t.Errorf("found %v, want one finding with %q", got, want)
	}
}

func TestPacketPath(t *testing.T) {
	tests := []struct {
		name, file, source string
		want               string
	}{
		{"clean", "sfu/forward/a.go", "package p\nimport \"net/netip\"\nvar a netip.AddrPort", ""},
		{"slog", "sfu/forward/a.go", importing("log/slog"), "a.go:2: imports log/slog"},
		{"log", "internal/net/udp/a.go", importing("log"), "imports log"},
		{"fmt", "perc/srtp/a.go", importing("fmt"), "imports fmt"},
		{"fmt under a build tag", "internal/net/udp/a_darwin.go", "//go:build darwin\n\n" + importing("fmt"), "imports fmt"},
		{"fmt in a test", "perc/srtp/a_test.go", importing("fmt"), ""},
		{"fmt off the path", "sfu/transport/handshake/a.go", importing("fmt"), ""},
		{"net.Addr", "internal/net/stun/a.go", "package p\nimport \"net\"\nfunc f(a net.Addr) {}", "a.go:3: net.Addr"},
		{"net.Addr renamed", "internal/net/stun/a.go", "package p\nimport n \"net\"\nvar a n.Addr", "net.Addr"},
		{"net by a dot", "internal/net/stun/a.go", "package p\nimport . \"net\"\nvar a Addr", "dot import"},
		{"another field Addr", "internal/net/stun/a.go", "package p\nimport \"net\"\nvar _ net.Conn\ntype c struct{ Addr int }\nvar x = c{}.Addr", ""},
		{"time.Now", "sfu/history/a.go", "package p\nimport \"time\"\nvar t = time.Now()", "time.Now"},
		{"time.Now as a value", "sfu/history/a.go", "package p\nimport \"time\"\nvar clock = time.Now", "time.Now"},
		{"time.Since", "sfu/rtcp/a.go", "package p\nimport \"time\"\nvar d = time.Since(time.Time{})", "time.Since"},
		{"time.Until", "sfu/rtcp/a.go", "package p\nimport \"time\"\nvar d = time.Until(time.Time{})", "time.Until"},
		{"a duration", "sfu/rtcp/a.go", "package p\nimport \"time\"\nconst d = time.Second", ""},
		{"go statement", "sfu/speaker/a.go", "package p\nfunc f() {\n\tgo f()\n}", "a.go:3: go statement"},
		{"go statement off the path", "sfu/a.go", "package p\nfunc f() { go f() }", ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			expect(t, PacketPath(parse(t, map[string]string{tt.file: tt.source})), tt.want)
		})
	}
}

func TestHabits(t *testing.T) {
	tests := []struct {
		name, file, source string
		want               string
	}{
		{"clean", "sfu/a.go", "package p // RFC 8656 §12.4 and RFC 3550\n", ""},
		{"work put off", "sfu/a.go", "package p // TO" + "DO: later\n", "comment has TO"},
		{"linter told off", "sfu/a.go", "package p\nvar x = 1 //no" + "lint\n", "comment has //no"},
		{"citation", "sfu/a.go", "package p // see RFC 8656, sec" + "tion 12.4\n", "citation"},
		{"citation with a gap", "sfu/a.go", "package p // see RFC" + "8656\n", "citation"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			expect(t, Habits(parse(t, map[string]string{tt.file: tt.source})), tt.want)
		})
	}
}

func TestOneAPIConstructor(t *testing.T) {
	source := importing(humaAdapter) + "var api = humago.New(nil, config)"
	expect(t, Habits(parse(t, map[string]string{"feature/mail/a.go": source})), "use httpapi.New")
	expect(t, Habits(parse(t, map[string]string{"control/httpapi/a.go": source})), "")
}

func TestFeatures(t *testing.T) {
	const goTests = `package p

// TestNamed shows row A1.
func TestNamed(t *testing.T) { f() }

func TestInBody(t *testing.T) {
	f() // A1
}

func TestOther(t *testing.T) { f("A12") }

// TestSkipped shows A1.
func TestSkipped(t *testing.T) {
	t.Skip("later")
}

// TestSometimes shows A1.
func TestSometimes(t *testing.T) {
	suite.SkipIfShort(t)
	if testing.Short() {
		t.Skip("long")
	}
}

func Test_A1(t *testing.T) { f() }
`
	const script = `
// Shows A1.
test('pictures move', async () => {
  await go();
});

test("A1: tones", async () => {});

test('nothing', async () => {});

// For A1, some day.
test.skip('later', () => {});
`
	tests := []struct {
		name, rows string
		want       string
	}{
		{"open", "| A1 | x | open: why |", ""},
		{"named in the comment", "| A1 | x | `sfu:TestNamed` |", ""},
		{"named in the body", "| A1 | x | `sfu:TestInBody` |", ""},
		{"named in the name", "| A1 | x | `sfu:Test_A1` |", ""},
		{"by file", "| A1 | x | `sfu/a_test.go:TestNamed` |", ""},
		{"several", "| A1 | x | `sfu:TestNamed`, `web/e2e/a.mjs:pictures move` |", ""},
		{"skipped in a branch", "| A1 | x | `sfu:TestSometimes` |", ""},
		{"names another row only", "| A1 | x | `sfu:TestOther` |", "does not mention the row ID"},
		{"skipped", "| A1 | x | `sfu:TestSkipped` |", "is skipped"},
		{"no such test", "| A1 | x | `sfu:TestNone` |", "does not exist"},
		{"no such folder", "| A1 | x | `turn:TestNamed` |", "does not exist"},
		{"not a test file", "| A1 | x | `sfu:helper` |", "does not exist"},
		{"script, by comment", "| A1 | x | `web/e2e/a.mjs:pictures move` |", ""},
		{"script, by title", "| A1 | x | `web/e2e/a.mjs:A1: tones` |", ""},
		{"script, another's comment", "| A1 | x | `web/e2e/a.mjs:nothing` |", "does not mention the row ID"},
		{"script, skipped", "| A1 | x | `web/e2e/a.mjs:later` |", "is skipped"},
		{"script, no such title", "| A1 | x | `web/e2e/a.mjs:gone` |", "does not exist"},
		{"script, no such file", "| A1 | x | `web/e2e/b.mjs:gone` |", "file that does not exist"},
		{"row missing", "", "row A1 is missing"},
		{"row twice", "| A1 | x | open: why |\n| A1 | x | open: why |", "appears twice"},
		{"row not listed", "| A1 | x | open: why |\n| B7 | x | open: why |", "not in the list"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			tree := fstest.MapFS{
				"sfu/a_test.go": {Data: []byte(goTests)},
				"sfu/a.go":      {Data: []byte("package p\nfunc helper() {}\n")},
				"web/e2e/a.mjs": {Data: []byte(script)},
				"features.md":   {Data: []byte("Rows: A1–1.\n\n| row | statement | shown by |\n|---|---|---|\n" + tt.rows + "\n")},
			}
			files, err := Load(tree)
			if err != nil {
				t.Fatal(err)
			}
			got, err := Features(tree, "features.md", files)
			if err != nil {
				t.Fatal(err)
			}
			expect(t, got, tt.want)
		})
	}
}

func TestFeaturesRefusesWhatItCannotRead(t *testing.T) {
	for _, page := range []string{
		"| A1 | x | soon |",
		"| A1 | x | open |",
		"| A1 | x | open: |",
		"| A1 | x | `TestWithoutFolder` |",
		"Rows: A1-A3.",
	} {
		if _, _, err := ParseFeatures([]byte(page)); err == nil {
			t.Errorf("page %q was accepted", page)
		}
	}
}

package provision

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/settings"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func parseDocument(t *testing.T, text string) *tomledit.Document {
	return must.Get(tomledit.Parse([]byte(text)))(t)
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}

func TestMergeKeepsNodeSettings(t *testing.T) {
	const inviter = "cluster = {name = 'n1', zone = 'a', region = 'r'}\nserver = {url = 'u', listen = ':443', admin_listen = '198.18.0.1:1'}"
	own := parseDocument(t, "server.url = 'old'\nlog.level = 'warn'\ncluster.zone = 'b'")
	_, err := mergeSettings(parseDocument(t, inviter), own, nil, route{})
	wantError(t, err, "--set server.admin_listen=")
	overrides := map[string]string{"server.admin_listen": "198.18.0.2:1"}
	for range 2 {
		doc := parseDocument(t, inviter)
		unset := must.Get(mergeSettings(doc, own, overrides, route{}))(t)
		const want = "map[cluster.region:r cluster.zone:b server.admin_listen:198.18.0.2:1 server.listen::443 server.url:u] [cluster.name]"
		if got := fmt.Sprint(maps.Collect(doc.All()), unset); got != want {
			t.Errorf("got %s", got)
		}
		own, overrides = doc, nil
	}
}

func TestMergeFindsOwnAddresses(t *testing.T) {
	via := route{netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("10.0.0.2")}
	for _, public := range []string{"['203.0.113.1', 'stun:a.test']", "'203.0.113.1, stun:a.test'"} {
		doc := parseDocument(t, "server.admin_listen = '10.0.0.1:8444'\nmedia.bind_address = '10.0.0.1'\nmedia.public_addresses = "+public)
		must.Get(mergeSettings(doc, parseDocument(t, ""), nil, via))(t)
		const want = "map[media.bind_address:10.0.0.2 media.public_addresses:[stun:a.test] server.admin_listen:10.0.0.2:8444]"
		if got := fmt.Sprint(maps.Collect(doc.All())); got != want {
			t.Errorf("got %s", got)
		}
	}
	_, err := mergeSettings(parseDocument(t, "server.admin_listen = '10.9.0.1:8444'"), parseDocument(t, ""), nil, via)
	wantError(t, err, "--set server.admin_listen=")
}

func TestOverridesHaveTheTypeOfTheirKey(t *testing.T) {
	got := fmt.Sprintf("%#v %#v %q", settings.ParseOverride("cluster.zone", "1"), settings.ParseOverride("media.shards", "1"), settings.ParseOverride("media.public_addresses", "['a', 'b']"))
	if got != `"1" 1 ["a" "b"]` {
		t.Errorf("got %s", got)
	}
}

func TestListFiles(t *testing.T) {
	doc := parseDocument(t, `store.database = "postgres://u@[::1]:1,b/d?passfile=%2Fa&sslrootcert=system"
		kms = {database_file = "/b", roots_file = ""}
		webhooks.endpoints = [{secrets_file = "/d"}]`)
	if got := fmt.Sprint(listFiles(doc, func(string) []byte { return []byte("postgres://h/d?sslkey=/c\n") })); got != "[/a /b /c /d]" {
		t.Errorf("got %s", got)
	}
}

func TestOnlyNamedFilesAreInstalled(t *testing.T) {
	dir := t.TempDir()
	n, l := Node{ConfigFile: dir + "/sotto.toml", Out: io.Discard}, Layout{DataDir: dir + "/data"}
	create := func(name, content string) file { return newPrivateFile(dir+name, os.Getuid(), content) }
	in := Invitation{Config: create("/elsewhere", ""), Files: []file{create("/roots", "new"), create("/unnamed", "x")}}
	doc := parseDocument(t, "kms.roots_file = '"+dir+"/roots'")
	must.Succeed(t, create("/roots", "old").write())
	wantError(t, n.installConfiguration(l, in, doc, false, false), "--force")
	must.Succeed(t, n.installConfiguration(l, in, doc, true, false))
	var contents []string
	for _, path := range must.Get(filepath.Glob(dir + "/[^d]*"))(t) {
		contents = append(contents, string(must.Get(os.ReadFile(path))(t)))
	}
	if got := strings.Join(contents, " "); got != "new old "+string(doc.Bytes()) {
		t.Errorf("got %s", got)
	}
}

func TestCreateDatabaseWithoutSuperuser(t *testing.T) {
	primary, standby := storetest.Pair(t)
	ctx := t.Context()
	must.Succeed(t, os.WriteFile(primary.DataDir()+"/pg_hba.conf", []byte("local all,replication postgres trust\nlocal all all scram-sha-256\n"), 0o600))
	for _, statement := range [][2]string{
		{"postgres", "SELECT pg_reload_conf()"},
		{"postgres", "CREATE ROLE admin LOGIN CREATEROLE NOINHERIT PASSWORD 'typed'"},
		{"postgres", "ALTER ROLE admin SET client_encoding = 'SQL_ASCII'"}, // as after initdb without a locale
		{"postgres", "CREATE DATABASE sotto_other"},
		{"postgres", "ALTER DATABASE template0 ALLOW_CONNECTIONS true"},
	} {
		must.Get(primary.Query(ctx, statement[0], statement[1]))(t)
	}
	s := must.Get(Connect(ctx, ServerConfig{
		URL: "postgres://admin@/postgres?sslmode=disable&host=" + standby.Dir + "," + primary.Dir, Prefix: "sotto",
		AskPassword: func() (string, error) { return "typed", nil },
	}))(t)
	defer s.Close(ctx)
	saved := map[string]string{}
	create := func(service string) error {
		return s.CreateDatabase(ctx, service, saved[service], func(password string) error { saved[service] = password; return nil })
	}
	wantError(t, create("other"), "belongs to the role postgres")
	wantError(t, create("core"), "needs CREATEROLE and CREATEDB")
	must.Get(primary.Query(ctx, "postgres", "ALTER ROLE admin CREATEDB"))(t)
	must.Succeed(t, create("core"), create("core"), create("kms"))
	core := s.FormatURL("core", saved["core"], nil)
	wantError(t, Execute(ctx, strings.Replace(core, "sotto_core?", "sotto_kms?", 1), "SELECT"), "permission denied")

	delete(saved, "core")
	wantError(t, create("core"), "--reset-passwords")
	must.Succeed(t, Execute(ctx, core, "SELECT"))
	s.cfg.ResetPasswords = true
	must.Succeed(t, create("core"))
	wantError(t, Execute(ctx, core, "SELECT"), "password authentication failed")

	must.Get(primary.Query(ctx, "postgres", "ALTER ROLE admin INHERIT"))(t)
	must.Get(primary.Query(ctx, "template0", "ALTER SCHEMA public OWNER TO admin"))(t)
	must.Succeed(t, create("sip"), Execute(ctx, s.FormatURL("sip", saved["sip"], nil), "CREATE TABLE t ()"))
}

func TestReadInvitationAsShellsPassIt(t *testing.T) {
	token := must.Get(join.Issue(t.TempDir(), netip.MustParseAddrPort("127.0.0.1:1"), pki.Pin{}, time.Now(), grant.Lineage{}))(t).Expose()
	text := fmt.Sprintf(`{"format": %q, "token": %q, "config": {"mode": 416}}`, join.Appliances.InvitationFormat(), token)
	for name, input := range map[string]string{
		"greeting": "Welcome to {node1}\r\n" + text + "\r\nConnection closed.\r\n",
		"BOM":      "\ufeff" + text,
		"UTF-16":   "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00",
	} {
		if in, err := ReadInvitation(strings.NewReader(input)); err != nil || in.Token != token || in.Config.Mode != 0o640 {
			t.Errorf("%s: mode %v, %v", name, in.Config.Mode, err)
		}
	}
	for input, want := range map[string]string{"": "no invitation", text[:40]: "not a complete", strings.Replace(text, ": 416", ": null", 1): "not a complete"} {
		_, err := ReadInvitation(strings.NewReader(input))
		wantError(t, err, want)
	}
}

func FuzzInvitation(f *testing.F) {
	token := must.Get(join.Issue(f.TempDir(), netip.MustParseAddrPort("127.0.0.1:1"), pki.Pin{}, time.Now(), grant.Lineage{}))(f)
	f.Add([]byte(`{"format": "`+join.Appliances.InvitationFormat()+`", "config": {"mode": 416}, "token": "`+token.Expose()+`"}`), "cluster.name = 'a'\nkms.database_file = 'postgres://a,b/c?passfile=/p'")
	f.Fuzz(func(t *testing.T, text []byte, settings string) {
		if in, err := ReadInvitation(bytes.NewReader(text)); err == nil && in.Token == "" {
			t.Error("accepted without a token")
		}
		doc, err := tomledit.Parse([]byte(settings))
		if err != nil {
			return
		}
		listFiles(doc, func(path string) []byte { return []byte(path) })
		if _, err := mergeSettings(doc, parseDocument(t, ""), nil, route{}); err == nil && parseDocument(t, string(doc.Bytes())).Get("cluster.name") != nil {
			t.Error("the name was copied")
		}
	})
}

//go:build linux

// Package directorytest tests SCIM, LDAP and CSV provisioning through the real binary.
package directorytest

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/japanese"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/identity/wire"
	kms "github.com/sotto-edge/sotto/kms/wire"
	signaling "github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/slapdtest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// lab is an appliance with the test that uses it.
type lab struct {
	*messaginglab.Lab
	t   testing.TB
	ctx context.Context
}

func startLab(t testing.TB, toml string) lab {
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	t.Cleanup(cancel)
	return lab{messaginglab.Start(t, toml), t, ctx}
}

func (l lab) tryCtl(args ...string) (string, error) {
	return l.Run(l.ctx, append([]string{"ctl", "--config", l.ConfigFile}, args...)...)
}

func (l lab) ctl(args ...string) string {
	l.t.Helper()
	out, err := l.tryCtl(args...)
	must.Succeed(l.t, err)
	return out
}

func (l lab) ctlJSON(out any, args ...string) {
	l.t.Helper()
	must.Succeed(l.t, json.Unmarshal([]byte(l.ctl(append([]string{"--json"}, args...)...)), out))
}

func (l lab) expect(got string, parts ...string) {
	l.t.Helper()
	for _, part := range parts {
		if !strings.Contains(strings.Join(strings.Fields(got), " "), part) {
			l.t.Errorf("missing %q in:\n%s", part, got)
		}
	}
}

func (l lab) writeFile(content string) string {
	name := filepath.Join(l.t.TempDir(), "users.csv")
	must.Succeed(l.t, os.WriteFile(name, []byte(content), 0o600))
	return name
}

// send returns the status code and the body of a response as one string.
func (l lab) send(transport http.RoundTripper, method, url, bearer, body string) string {
	l.t.Helper()
	request, err := http.NewRequestWithContext(l.ctx, method, url, strings.NewReader(body))
	must.Succeed(l.t, err)
	request.Header.Set("Content-Type", "application/json")
	if bearer != "" {
		request.Header.Set("Authorization", "Bearer "+bearer)
	}
	response, err := transport.RoundTrip(request)
	must.Succeed(l.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	must.Succeed(l.t, err)
	return fmt.Sprint(response.StatusCode, " ", string(text))
}

func (l lab) decode(response string, out any) {
	l.t.Helper()
	if response[0] != '2' {
		l.t.Fatal(response)
	}
	must.Succeed(l.t, json.Unmarshal([]byte(response[4:]), out))
}

func (l lab) signInWithCode(name, code string) *messaging.Client {
	l.t.Helper()
	must.Succeed(l.t, l.Admin.Identity().SetPassword(l.ctx, wire.PasswordReset{Email: l.Email(name), Code: code, NewPassword: messaginglab.Password}))
	user, err := l.SignIn(l.ctx, name)
	must.Succeed(l.t, err)
	return user
}

// expectLeaverLosesAccess gives a provisioned user a session, a key and a live meeting, calls remove, and
// waits until all three are gone.
func (l lab) expectLeaverLosesAccess(name string, remove func()) {
	l.t.Helper()
	var reset wire.Reset
	l.ctlJSON(&reset, "users", "reset", l.Email(name))
	user := l.signInWithCode(name, reset.Code)
	resource, err := user.KMS().CreateResource(l.ctx, kms.NewResource{})
	must.Succeed(l.t, err)
	keys, err := user.KMS().CreateKeys(l.ctx, 1, resource.URI)
	must.Succeed(l.t, err)
	_, err = user.KMS().Key(l.ctx, keys[0].URI)
	must.Succeed(l.t, err)

	var meeting signaling.Meeting
	var own, other signaling.TokenReply
	asUser := user.Identity().Appliance(l.Transport)
	// The colleague owns the meeting, because those of a leaver end.
	l.decode(l.send(l.Admin.Identity().Appliance(l.Transport), "POST", l.URL+"/api/v1/meetings", "", "{}"), &meeting)
	l.decode(l.send(asUser, "POST", l.URL+"/api/v1/meetings/"+meeting.Room+"/token", "", "{}"), &own)
	l.decode(l.send(l.Admin.Identity().Appliance(l.Transport), "POST", l.URL+"/api/v1/meetings/"+meeting.Room+"/token", "", "{}"), &other)
	join := func(token string) (*client.Client, error) {
		c, err := client.Join(l.ctx, client.Config{URL: l.URL, Plaintext: true, Token: token, Name: name, TLS: &tls.Config{InsecureSkipVerify: true}})
		if err == nil {
			l.t.Cleanup(func() { _ = c.Close() })
		}
		return c, err
	}
	leaver, err := join(own.Token)
	must.Succeed(l.t, err)
	colleague, err := join(other.Token)
	must.Succeed(l.t, err)

	remove()
	removed := time.Now()
	ctx, cancel := context.WithTimeout(l.ctx, time.Minute) // well before the tokens expire
	defer cancel()
	select {
	case <-leaver.Done():
	case <-ctx.Done():
		l.t.Fatal("the leaver is still in the meeting")
	}
	if !errors.Is(leaver.Err(), client.ErrRemoved) || colleague.Err() != nil {
		l.t.Errorf("the leaver's session ended with %v, the colleague's with %v", leaver.Err(), colleague.Err())
	}
	must.Succeed(l.t, must.Poll(ctx, func() error {
		if _, err := user.KMS().Key(ctx, keys[0].URI); err == nil || ctx.Err() != nil {
			return errors.New("the KMS still releases the key")
		}
		return nil
	}))
	l.t.Logf("%s lost the meeting and the key after %s", name, time.Since(removed).Round(time.Millisecond))
	if _, err := join(own.Token); err == nil || !strings.Contains(err.Error(), "disabled") {
		l.t.Errorf("joining with the old join token: %v", err)
	}
	if _, err := user.Spaces(ctx); err == nil {
		l.t.Error("messaging still accepts the token")
	}
	if _, err := l.SignIn(ctx, name); err == nil {
		l.t.Error("the leaver can sign in")
	}
}

// TestSCIMLeaver demonstrates requirement I3 for SCIM, on both listeners.
func TestSCIMLeaver(t *testing.T) {
	t.Parallel()
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_ = free.Close()
	l := startLab(t, fmt.Sprintf("[identity]\nlisten = %q\n", free.Addr()))
	var direct, proxied wire.DirectoryConnection
	l.ctlJSON(&direct, "directories", "add", "scim", "Entra ID")
	l.ctlJSON(&proxied, "directories", "add", "scim", "Okta", "--via-appliance")

	var dana, eve struct{ ID string }
	users := fmt.Sprint("https://", free.Addr(), "/scim/v2/Users")
	l.decode(l.send(l.Transport, "POST", users, direct.Token, `{"userName":"dana@mail.example","active":true}`), &dana)
	l.expectLeaverLosesAccess("Dana", func() {
		l.expect(l.send(l.Transport, "PATCH", users+"/"+dana.ID, direct.Token, `{"Operations":[{"op":"Replace","path":"active","value":"False"}]}`), "200 ", `"active":false`)
	})

	users = l.URL + "/scim/v2/Users"
	l.expect(l.send(l.Transport, "GET", users, direct.Token, ""), "403 ", "rotate it")
	created := l.send(l.Transport, "POST", users, proxied.Token, `{"userName":"eve@mail.example"}`)
	l.decode(created, &eve)
	l.expect(created, `"location":"`+users+"/"+eve.ID)
	l.expectLeaverLosesAccess("Eve", func() { l.expect(l.send(l.Transport, "DELETE", users+"/"+eve.ID, proxied.Token, ""), "204") })
}

func (l lab) addLDAP(server *slapdtest.Server, flags ...string) {
	l.t.Helper()
	l.ctl(append([]string{
		"directories", "add", "ldap", "corp", "--ldap-url", server.URL, "--ca-file", server.CAFile, "--base-dn", slapdtest.Suffix,
		"--bind-dn", slapdtest.Reader, "--bind-password-file", server.PasswordFile,
	}, flags...)...)
}

// TestLDAPLeaver demonstrates requirement I3 for a scheduled synchronization with slapd.
func TestLDAPLeaver(t *testing.T) {
	suite.Require(t, suite.Identity)
	t.Parallel()
	server := slapdtest.Start(t, slapdtest.User("dana", "dana@mail.example")+slapdtest.User("eve", "eve@mail.example")+slapdtest.User("finn", "finn@mail.example"))
	l := startLab(t, "")
	l.addLDAP(server, "--paused")
	l.expect(l.ctl("directories", "test", "corp"), "ok tls TLS 1.3", "ok users 3 entries")
	l.expect(l.ctl("directories", "sync", "corp", "--dry-run"), "3 created", "create dana@mail.example")
	l.expect(l.ctl("directories"), `"corp" ldap 0 0`, "paused")
	l.expect(l.ctl("directories", "sync", "corp"), "outcome succeeded", "3 created")

	l.ctl("directories", "set", "corp", "--user-filter", "(uid=nobody)")
	out, err := l.tryCtl("directories", "sync", "corp")
	if l.expect(out, "3 of 3 active users", "--allow-removals 3"); err == nil {
		t.Error("a blocked synchronization succeeded")
	}
	l.ctl("directories", "set", "corp", "--user-filter=", "--no-paused", "--interval", "5s")
	l.expectLeaverLosesAccess("Dana", func() { server.Modify(t, "dn: "+slapdtest.UserDN("dana")+"\nchangetype: delete\n") })
	l.expect(l.ctl("users", "list", "dana"), "disabled")
	if strings.Contains(l.Log()+l.ctl("--json", "directories", "show", "corp"), slapdtest.Password) {
		t.Error("the bind password is shown")
	}
}

// TestImportWithManyGroups imports a user with more groups than fit a token, and checks that a
// contact rule on one of them applies.
func TestImportWithManyGroups(t *testing.T) {
	suite.Require(t, suite.Identity)
	t.Parallel()
	l := startLab(t, "")
	var groups []string
	for i := range 300 {
		groups = append(groups, fmt.Sprint("営業", i))
	}
	text, err := japanese.ShiftJIS.NewEncoder().String("メールアドレス,氏名,グループ\r\ndana@mail.example,山田　花子," + strings.Join(groups, ";") + "\r\n")
	must.Succeed(l.t, err)
	if out, err := l.tryCtl("users", "import", l.writeFile(text)); err == nil || !strings.Contains(out+err.Error(), "--encoding shift_jis") {
		t.Errorf("without a named encoding: %v\n%s", err, out)
	}
	out, err := l.tryCtl("users", "import", "--encoding", "sjis", l.writeFile(text+"not an address,x,\r\n"))
	if l.expect(out, "line 3 not an address"); err == nil || strings.Contains(l.ctl("users", "list"), "dana") {
		t.Error("a file with a bad row was imported")
	}
	codesFile := filepath.Join(t.TempDir(), "codes.csv")
	l.expect(l.ctl("users", "import", l.writeFile(text), "--encoding", "sjis", "--codes", codesFile), "applied true", "shift_jis", "300 members added")
	l.expect(l.ctl("users", "list", "dana"), "山田 花子")
	content, err := os.ReadFile(codesFile)
	must.Succeed(l.t, err)
	codes, err := csv.NewReader(strings.NewReader(string(content))).ReadAll()
	must.Succeed(l.t, err)

	dana := l.signInWithCode("Dana", codes[1][1])
	space, err := dana.OpenDirect(l.ctx, l.Admin.Account())
	must.Succeed(l.t, err)
	l.ctl("messaging", "rules", "add", "deny", "group:営業299", "*")
	_, err = space.Send(l.ctx, messaging.Draft{Text: "across the barrier"})
	l.expect(fmt.Sprint(err), "a contact rule of localhost separates")
}

// TestLargeImportThroughSecureChannel imports 10,000 rows as the console does.
func TestLargeImportThroughSecureChannel(t *testing.T) {
	suite.Require(t, suite.Identity)
	t.Parallel()
	l := startLab(t, "")
	file := []byte("\ufeffEmail;Name;Groups\r\n")
	for i := range 10_000 {
		file = fmt.Appendf(file, "user%d@mail.example;Jörg Müller %d;Team %d\r\n", i, i, i%50)
	}
	admin := l.Admin.Identity()
	var upload wire.UserImport
	must.Succeed(l.t, admin.Do(l.ctx, "POST", "/v1/user-imports", nil, &upload))
	path, request := "/v1/user-imports/"+upload.ID, wire.UserImportRequest{PasswordCodes: true}
	for chunk := range slices.Chunk(file, upload.ChunkBytes) {
		must.Succeed(l.t, admin.Do(l.ctx, "PUT", fmt.Sprint(path, "/chunks/", request.Chunks), wire.UserImportChunk{Data: base64.StdEncoding.EncodeToString(chunk)}, nil))
		request.Chunks++
	}
	for _, request.DryRun = range []bool{true, false, false} { // the last one repeats the report
		var report wire.UserImportReport
		started := time.Now()
		must.Succeed(l.t, admin.Do(l.ctx, "POST", path+"/run", request, &report))
		t.Logf("dry run %t: %s", request.DryRun, time.Since(started))
		if report.Applied == request.DryRun || report.Created != 10_000 || report.GroupsCreated != 50 || report.MembershipsAdded != 10_000 {
			t.Fatalf("%+v", report)
		}
	}
	var codes wire.PasswordCodes
	if must.Succeed(l.t, admin.Do(l.ctx, "GET", path+"/codes", nil, &codes)); len(codes.Codes) != 500 {
		t.Errorf("%d codes on the first page", len(codes.Codes))
	}
	l.expect(l.ctl("users", "list", "user9999"), "Jörg Müller 9999")
}

// BenchmarkLDAPSync measures the first synchronization of 10,000 users, each in three of 111 groups,
// from slapd over StartTLS into a new appliance, and one that finds no change.
func BenchmarkLDAPSync(b *testing.B) {
	var ldif strings.Builder
	teams := make([][]string, 100)
	for i := range 10_000 {
		uid := fmt.Sprint("user", i)
		ldif.WriteString(slapdtest.User(uid, uid+"@mail.example"))
		teams[i%100] = append(teams[i%100], slapdtest.UserDN(uid))
	}
	departments, all := make([][]string, 10), []string{}
	for i, members := range teams {
		ldif.WriteString(slapdtest.Group(fmt.Sprint("team", i), members...))
		departments[i%10] = append(departments[i%10], slapdtest.GroupDN(fmt.Sprint("team", i)))
	}
	for i, members := range departments {
		ldif.WriteString(slapdtest.Group(fmt.Sprint("department", i), members...))
		all = append(all, slapdtest.GroupDN(fmt.Sprint("department", i)))
	}
	server := slapdtest.Start(b, ldif.String()+slapdtest.Group("staff", all...))
	for b.Loop() {
		b.StopTimer()
		l := startLab(b, "")
		l.addLDAP(server, "--paused")
		var first, second wire.SyncReport
		b.StartTimer()
		l.ctlJSON(&first, "directories", "sync", "corp")
		b.StopTimer()
		l.ctlJSON(&second, "directories", "sync", "corp")
		if first.Created != 10_000 || first.MembershipsAdded != 30_000 || len(second.Changes) != 0 {
			b.Fatalf("first %+v, second %+v", first, second)
		}
		b.ReportMetric(first.Finished.Sub(first.Started).Seconds(), "s/full-sync")
		b.ReportMetric(second.Finished.Sub(second.Started).Seconds(), "s/unchanged-sync")
		b.StartTimer()
	}
}

//go:build linux

package messagingtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/known"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// pilotLab is an appliance, and a new KMS that dials in.
type pilotLab struct {
	*messaginglab.Lab
	t          *testing.T
	ctx        context.Context
	dir, token string // of the new KMS
	newKMS     *lab.Process
	config     string // further tables, which setStage keeps
}

func newPilotLab(t *testing.T, site *messaginglab.Lab) *pilotLab {
	return &pilotLab{Lab: site, t: t, ctx: t.Context(), dir: filepath.Join(lab.TempDir(t), "kms"), token: lab.WriteFile(t, "token", strings.Repeat("t", 32))}
}

func (l *pilotLab) startNewKMS(rootsFlag string, flags ...string) {
	l.newKMS = lab.StartProcess(l.t, nil, lab.Command(l.t, append([]string{
		"kms", "serve", "--data", l.dir, "--domain", cmp.Or(l.Domain, "localhost"),
		"--identity", filepath.Join(l.DataDir, "identity-door", datadir.IdentitySocket), rootsFlag, datadir.KMSCertificate(l.DataDir),
		"--relay", l.URL, "--relay-token-file", l.token, "--relay-roots", filepath.Join(l.DataDir, "tls", "cert.pem"),
	}, flags...)...))
	l.newKMS.AwaitOutput(l.t, "Serving")
}

func (l *pilotLab) runAtNewKMS(args ...string) (string, error) {
	stdout, _, err := l.Exec(l.ctx, append(args, "--data", l.dir)...)
	return stdout, err
}

// setStage restarts the appliance, and signs both users in again.
func (l *pilotLab) setStage(stage string, users ...string) (admin, bob *messaging.Client) {
	t, roots := l.t, filepath.Join(filepath.Dir(l.ConfigFile), "new-kms.pem")
	must.Succeed(t, os.WriteFile(roots, must.Get(os.ReadFile(known.CertificateFile(l.dir)))(t), 0o644))
	must.Succeed(t, l.Stop())
	must.Succeed(t, l.Configure(l.config+fmt.Sprintf("[kms]\npilot_stage = %q\npilot_users = %q\npilot_token_file = %q\npilot_roots_file = %q\n", stage, users, l.token, roots)))
	must.Succeed(t, l.Restart(l.ctx))
	admin, bob = must.Get(l.SignIn(l.ctx, "Admin"))(t), must.Get(l.SignIn(l.ctx, "Bob"))(t)
	must.WaitFor(t, "the secondary KMS", func() bool {
		_, err := bob.KMS().Resource(l.ctx, kmswire.URI{Host: cmp.Or(l.Domain, "localhost"), Kind: kmswire.Resources})
		return errors.Is(err, kmswire.Refuse(kmswire.StatusForbidden, ""))
	})
	return admin, bob
}

func (l *pilotLab) awaitFinding(text string, present bool) {
	l.t.Helper()
	must.WaitFor(l.t, text, func() bool {
		_, body, err := l.Request(l.ctx, "GET", "/readyz?strict", nil)
		return err == nil && strings.Contains(string(body), text) == present
	})
}

// createSpace checks which KMS holds the keys, and that both members can write.
func (l *pilotLab) createSpace(creator, member *messaging.Client, word string, wantNew bool) *messaging.Space {
	t := l.t
	t.Helper()
	space := must.Get(creator.CreateGroup(l.ctx, messaging.Group{Title: word, Members: []string{member.Account()}}))(t)
	uri := fetchResource(t, member, space).URI.String()
	_, atNew := l.runAtNewKMS("kms", "state", uri)
	_, atOld := l.Run(l.ctx, "kms", "state", uri, "--config", l.ConfigFile)
	if (atNew == nil) != wantNew || (atOld == nil) == wantNew {
		t.Fatalf("%s: new KMS: %v; old KMS: %v", word, atNew, atOld)
	}
	send(t, space, word)
	send(t, must.Get(member.Space(l.ctx, space.ID()))(t), "reply")
	return space
}

func (l *pilotLab) expectReadable(reader *messaging.Client, spaces map[string]*messaging.Space) {
	l.t.Helper()
	for word, space := range spaces {
		if got := readTexts(l.t, must.Get(reader.Space(l.ctx, space.ID()))(l.t)); !slices.Contains(got, word) || !slices.Contains(got, "reply") {
			l.t.Errorf("%s: read %q", word, got)
		}
		awaitHits(l.t, reader, word, word)
	}
}

// A new KMS serves a pilot group, then nobody, then everyone. Every space stays readable and
// searchable, and each key is in one KMS only (H2, H3).
func TestPilotKMS(t *testing.T) {
	suite.Require(t, suite.Operations)
	ctx := t.Context()
	l := newPilotLab(t, messaginglab.StartOrganization(t, "a.example"))
	bob := must.Get(l.SignUp(ctx, "Bob"))(t)
	must.Succeed(t, l.EnableService(ctx, "search"))
	l.startNewKMS("--primary-roots")
	spaces := map[string]*messaging.Space{"earlier": l.createSpace(bob, l.Admin, "earlier", false)}

	admin, bob := l.setStage("group", bob.Account())
	spaces["pilot"], spaces["outside"] = l.createSpace(bob, admin, "pilot", true), l.createSpace(admin, bob, "outside", false)
	must.WaitFor(t, "search to be refused", func() bool { return strings.Contains(l.Log(), "sotto kms consent index on") })
	officer := lab.WriteFile(t, "officer", must.Get(l.runAtNewKMS("kms", "officers", "add", "ada", "--single-administrator"))(t))
	l.awaitFinding("advice backup_not_configured: separate kms", true)
	l.awaitFinding("new KMS: only the other KMS has consented to these types of services: index", true)
	must.Get(l.runAtNewKMS("content", "enable", "search", "--dir", datadir.Content(l.DataDir), "--officer-file", officer))(t)
	l.awaitFinding("only the other KMS", false)
	l.expectReadable(admin, spaces)

	private := l.createSpace(bob, admin, "private", true)
	must.Succeed(t, private.Members().Remove(ctx, admin.Account()))
	key := fetchResource(t, bob, private).Current
	if _, err := admin.KMS().Key(ctx, key); !errors.Is(err, kmswire.Refuse(kmswire.StatusForbidden, "")) {
		t.Errorf("a removed member: %v", err)
	}
	asBob := kmswire.Caller{User: strings.TrimSuffix(bob.Account(), "@"+l.Domain), Domain: l.Domain}
	if _, err := kms.ForwardRequest(ctx, admin.KMS(), asBob, kmswire.Request{Op: kmswire.OpKey, Object: key}); !errors.Is(err, kmswire.Refuse(kmswire.StatusForbidden, "")) {
		t.Errorf("a user forwarded a request: %v", err)
	}

	l.newKMS.Kill()
	if _, err := bob.KMS().Key(ctx, key); !errors.Is(err, kmswire.Refuse(kmswire.StatusUnavailable, "")) {
		t.Errorf("without the new KMS: %v", err)
	}
	l.awaitFinding("the new KMS is not connected", true)
	spaces["outage"] = l.createSpace(admin, bob, "outage", false)
	l.startNewKMS("--primary-roots")

	admin, bob = l.setStage("group")
	spaces["ended"] = l.createSpace(bob, admin, "ended", false)
	l.expectReadable(bob, spaces)

	must.Succeed(t, l.newKMS.Stop())
	l.startNewKMS("--secondary-roots")
	admin, bob = l.setStage("everyone")
	spaces["moved"] = l.createSpace(admin, bob, "moved", true)
	l.expectReadable(bob, spaces)
	send(t, must.Get(bob.Space(ctx, spaces["earlier"].ID()))(t), "still writable")
	must.Get(l.runAtNewKMS("kms", "consent", "archive", "on", "--officer-file", officer))(t)
	l.awaitFinding("built-in KMS: only the other KMS has consented to these types of services: archive", true)

	must.Succeed(t, l.newKMS.Stop())
	l.startNewKMS("--primary-roots")
	admin, _ = l.setStage("group")
	l.expectReadable(admin, spaces)
}

// A member of another organization talks in a space whose keys are at the organization's own KMS (N6).
func TestPilotKMSWithFederation(t *testing.T) {
	suite.Require(t, suite.Operations)
	labs := federate(t, "a.example", "b.example")
	l, guest := newPilotLab(t, labs[0]), labs[1].Admin
	allowExternal(t, labs[0], "b.example")
	allowExternal(t, labs[1], "a.example")
	l.startNewKMS("--primary-roots", "--peers", datadir.KMSCertificate(labs[1].DataDir))
	admin, bob := l.setStage("group", must.Get(l.SignUp(l.ctx, "Bob"))(t).Account())
	for _, site := range labs {
		awaitUnreachablePeers(t, site, "0")
	}
	space, events := l.createSpace(bob, admin, "pilot", true), watch(t, guest, nil)
	must.Succeed(t, space.Members().Add(l.ctx, guest.Account()))
	send(t, awaitSpace(t, events, space.ID(), false), "from outside")
	if got := readTexts(t, space); !slices.Contains(got, "from outside") {
		t.Errorf("read %q", got)
	}
	must.Succeed(t, space.Members().Remove(l.ctx, guest.Account()))
	expectKeyRefused(t, guest, fetchResource(t, bob, space).Current)
}

func TestGatewayNeedsTheConsentOfThePilotKMS(t *testing.T) {
	suite.Require(t, suite.Operations)
	suite.RequireTool(t, "curl")
	address := lab.ReserveAddress(t)
	l := newPilotLab(t, messaginglab.Start(t, fmt.Sprintf("[messaging]\ngateway_listen = %q\n", address)))
	account := must.Get(l.SignUp(l.ctx, "Bob"))(t).Account()
	must.Succeed(t, l.EnableService(l.ctx, "gateway"))
	asBob := func(command, argument string) string {
		return strings.TrimSpace(must.Get(l.Run(l.ctx, "apps", "--server", l.URL, "--server-roots", tlscert.CertFile(datadir.TLS(l.DataDir)),
			"--user", messaginglab.Email("Bob"), "--secret-file", lab.WriteFile(t, "password", messaginglab.Password), command, argument))(t))
	}
	roots := tlscert.CertFile(filepath.Join(datadir.Content(l.DataDir), "gateway"))
	api := curlClient{t, "https://" + address, roots, asBob("approve", asBob("register", "Tracker"))}
	l.startNewKMS("--primary-roots")
	admin, bob := l.setStage("group", account)
	pilot, outside := l.createSpace(bob, admin, "pilot", true), l.createSpace(admin, bob, "outside", false)
	isReadable := func(space *messaging.Space) bool {
		_, body := api.call("/spaces/" + space.ID() + "/messages")
		return strings.Contains(body, `"text":"reply"`)
	}
	api.await("200")
	if isReadable(pilot) || !isReadable(outside) {
		t.Errorf("without consent, the gateway reads the pilot's space: %t; another: %t", isReadable(pilot), isReadable(outside))
	}
	officer := lab.WriteFile(t, "officer", must.Get(l.runAtNewKMS("kms", "officers", "add", "ada", "--single-administrator"))(t))
	must.Get(l.runAtNewKMS("kms", "consent", "api", "on", "--officer-file", officer))(t)
	must.WaitFor(t, "the gateway to read the pilot's space", func() bool { return isReadable(pilot) })
}

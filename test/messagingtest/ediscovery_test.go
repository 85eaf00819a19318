//go:build linux

package messagingtest

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/csv"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// runAsOfficer runs a subcommand of sotto compliance as the user with a name.
func runAsOfficer(t *testing.T, lab *messaginglab.Lab, name string, args ...string) (string, error) {
	t.Helper()
	response := must.Get(lab.Transport.RoundTrip(must.Get(http.NewRequest(http.MethodGet, lab.URL, nil))(t)))(t)
	must.Succeed(t, response.Body.Close())
	roots, password := filepath.Join(t.TempDir(), "roots"), filepath.Join(t.TempDir(), "password")
	must.Succeed(t, os.WriteFile(roots, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: response.TLS.PeerCertificates[0].Raw}), 0o600))
	must.Succeed(t, os.WriteFile(password, []byte(messaginglab.Password+"\n"), 0o600))
	return lab.Run(must.Context(t), slices.Concat([]string{"compliance"}, args,
		[]string{"-server", lab.URL, "-server-roots", roots, "-email", messaginglab.Email(name), "-password-file", password})...)
}

// withdrawConsent checks that a service stops and that the KMS then refuses it the key of a space.
func withdrawConsent(t *testing.T, lab *messaginglab.Lab, service, kind string, member *messaging.Client, space *messaging.Space) {
	t.Helper()
	must.Get(lab.Run(must.Context(t), "kms", "consent", kind, "off", "--config", lab.ConfigFile))(t)
	must.Succeed(t, lab.AwaitService(must.Context(t), service, false))
	expectNoKey(t, lab, datadir.Content(lab.DataDir), service, kind, fetchResource(t, member, space).Current)
}

// describeRecords returns the texts of records, with marks for preserved and deleted states.
func describeRecords(records []messaging.Record) (texts []string) {
	for _, r := range records {
		if text := r.Text; r.Kind == messaging.Text {
			if !r.Replaced.IsZero() {
				text += " (replaced)"
			}
			if r.DeletedBy != "" {
				text += " (deleted)"
			}
			texts = append(texts, text)
		}
	}
	return texts
}

func expectMatches(t *testing.T, officer *messaging.Client, query messaging.DiscoveryQuery, want ...string) {
	t.Helper()
	var got []string
	for more := true; more; more = query.Cursor != "" {
		page := must.Get(officer.Compliance().Search(must.Context(t), query))(t)
		got, query.Cursor = append(got, describeRecords(page.Records)...), page.Cursor
	}
	if diff := cmp.Diff(slices.Sorted(slices.Values(want)), slices.Sorted(slices.Values(got))); diff != "" {
		t.Errorf("%+v (-want +got):\n%s", query, diff)
	}
}

// E3, E4, S10: a compliance officer, and nobody else, searches and exports the messages of
// spaces that she is no member of, with what a legal hold has preserved. The KMS audits each request.
// E5, RT2: an archive reads every change with a cursor, under a consent of its own.
// Requirement P4.
func TestDiscoveryAndArchive(t *testing.T) {
	t.Parallel()
	lab := messaginglab.Start(t, "")
	alice, bob, carol := lab.Admin, must.Get(lab.SignUp(must.Context(t), "Bob"))(t), must.Get(lab.SignUp(must.Context(t), "Carol", "compliance"))(t)
	const title, formula, edited, deleted = "Zorblint deal", `=HYPERLINK("x") shipping the quavrix`, "we shipped the quavrix", "契約書を送りました"
	group := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{Title: title, Members: []string{bob.Account()}}))(t)
	private := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{Title: "Notes"}))(t)
	bobs := must.Get(bob.Space(must.Context(t), group.ID()))(t)
	must.Succeed(t, carol.Holds().Place(must.Context(t), "case-1", messaging.HoldScope{Spaces: []string{group.ID()}}))
	first := send(t, group, formula)
	must.Get(bobs.Edit(must.Context(t), send(t, bobs, edited), messaging.Draft{Text: "never mind"}))(t)
	must.Succeed(t, bobs.Delete(must.Context(t), sendWithAttachment(t, bobs, deleted, "../../flimwort.txt").Sequence))
	must.Succeed(t, group.Members().Remove(must.Context(t), bob.Account()))
	last := send(t, private, "ships come in")
	must.Succeed(t, private.Delete(must.Context(t), send(t, private, "not held, so this ship is gone").Sequence))

	if _, err := carol.Compliance().Search(must.Context(t), messaging.DiscoveryQuery{}); !errors.Is(err, messaging.ErrNoConsent) {
		t.Fatalf("got %v, want ErrNoConsent", err)
	}
	must.Succeed(t, lab.EnableService(must.Context(t), wire.DiscoveryService))
	type query = messaging.DiscoveryQuery
	preserved := []string{edited + " (replaced)", deleted + " (replaced) (deleted)"}
	expectMatches(t, carol, query{Matter: "case-1", Text: "ship"}, formula, preserved[0], last.Text)
	expectMatches(t, carol, query{Text: "送る 契約"}, preserved[1])
	expectMatches(t, carol, query{Text: "flimwort"}, preserved[1])
	expectMatches(t, carol, query{Text: "ship", Members: []string{bob.Account()}}, formula, preserved[0])
	expectMatches(t, carol, query{Text: "ship", Spaces: []string{private.ID()}}, last.Text)
	expectMatches(t, carol, query{Text: "ship", From: first.Created.Add(time.Microsecond), Until: last.Created}, preserved[0])
	expectMatches(t, carol, query{Senders: []string{bob.Account()}, Limit: 1}, append(preserved, "never mind", " (deleted)")...)
	for _, bad := range []query{{Text: "!?"}, {Senders: []string{"bob"}}, {Spaces: []string{"x"}}, {Cursor: "?"}, {From: last.Created, Until: first.Created}} {
		_, err := carol.Compliance().Search(must.Context(t), bad)
		expectCode(t, err, wire.CodeBadRequest)
	}

	// An administrator is refused, also with the officer's token, which the appliance sees.
	_, err := alice.Compliance().Search(must.Context(t), query{})
	expectCode(t, err, wire.CodeForbidden)
	for _, token := range []string{must.Get(carol.Identity().Session(must.Context(t)))(t).CloudToken, "forged", ""} {
		for _, operation := range []string{wire.ScanOperation, wire.ChunkOperation} {
			expectCode(t, alice.Services().Call(must.Context(t), wire.DiscoveryService, operation, wire.OfficerRequest[any]{Token: token}, nil), wire.CodeForbidden)
		}
	}

	exported := filepath.Join(t.TempDir(), "export.zip")
	expectOutput(t, must.Get(runAsOfficer(t, lab, "Carol", "export", "-member", messaginglab.Email("Bob"), "-from", "2020-01-01", "-out", exported))(t), "files: 1, incomplete files: 0")
	checkDiscoveryExport(t, exported, []string{title, bob.Account(), "bob@mail.example"}, "'"+formula, deleted)
	expectOutput(t, must.Get(runAsOfficer(t, lab, "Carol", "search", "ships", "-space", private.ID()))(t), `"text":"ships come in"`, alice.Account())

	audit := must.Get(lab.Run(must.Context(t), "kms", "audit", "list", wire.DomainOf(carol.Account()), "-event", "disclosure", "--config", lab.ConfigFile))(t)
	officer, _, _ := strings.Cut(carol.Account(), "@")
	expectOutput(t, audit, `"event":"disclosure.search","outcome":"done","actor":"`+officer, `\"matter\":\"case-1\",\"text\":\"ship\"`,
		"disclosure.chunk", "not a compliance officer", "the token belongs to another account")

	checkArchive(t, lab, carol, private)
	expectNoSecrets(t, lab, map[string][]byte{"text": []byte("quavrix"), "title": []byte("Zorblint"), "Japanese": []byte(deleted)}, group.ID())

	// The loss of the role counts before the officer's token expires.
	runCtl(t, lab, "users", "roles", messaginglab.Email("Carol"), "member")
	must.Eventually(t, func() error {
		if _, err := carol.Compliance().Search(must.Context(t), query{Text: "absent"}); err == nil || !strings.Contains(err.Error(), "not a compliance officer") {
			return fmt.Errorf("a former officer gets: %w", err)
		}
		return nil
	})
	withdrawConsent(t, lab, wire.ArchiveService, "archive", alice, group)
	withdrawConsent(t, lab, wire.DiscoveryService, "ediscovery", alice, group)
}

func checkDiscoveryExport(t *testing.T, name string, inManifest []string, cell, file string) {
	t.Helper()
	archive := must.Get(zip.OpenReader(name))(t)
	defer archive.Close()
	text := must.Get(fs.ReadFile(archive, "export.json"))(t)
	expectOutput(t, string(text), inManifest...)
	var manifest struct {
		Records int
		Entries []struct{ Path, SHA256 string }
	}
	must.Succeed(t, json.Unmarshal(text, &manifest))
	for _, entry := range manifest.Entries {
		content := must.Get(fs.ReadFile(archive, entry.Path))(t)
		if fmt.Sprintf("%x", sha256.Sum256(content)) != entry.SHA256 || strings.HasPrefix(entry.Path, "files/") && string(content) != file {
			t.Errorf("%s has the wrong hash or content: %q", entry.Path, content)
		}
	}
	lines := must.Get(fs.ReadFile(archive, "messages-0001.jsonl"))(t)
	rows := must.Get(csv.NewReader(must.Get(archive.Open("messages-0001.csv"))(t)).ReadAll())(t)
	if len(manifest.Entries) != 3 || bytes.Count(lines, []byte("\n")) != manifest.Records || len(rows) != manifest.Records+1 || bytes.Contains(lines, []byte(`"key"`)) {
		t.Errorf("%d rows for the manifest %s and the records %s", len(rows), text, lines)
	}
	if !slices.Contains(slices.Concat(rows...), cell) {
		t.Errorf("no cell %q in %q", cell, rows)
	}
}

func checkArchive(t *testing.T, lab *messaginglab.Lab, officer *messaging.Client, space *messaging.Space) {
	t.Helper()
	if _, err := officer.Compliance().Events(must.Context(t), "vault", "", 0); !errors.Is(err, messaging.ErrNoConsent) {
		t.Fatalf("got %v, want ErrNoConsent: eDiscovery's consent is not the archive's", err)
	}
	must.Succeed(t, lab.EnableService(must.Context(t), wire.ArchiveService))
	_, err := lab.Admin.Compliance().Events(must.Context(t), "vault", "", 0)
	expectCode(t, err, wire.CodeForbidden)
	sendWithAttachment(t, space, "minutes", "minutes.txt")
	dir := t.TempDir()
	must.Get(runAsOfficer(t, lab, "Carol", "archive", "vault", "-out", dir))(t)
	events, files := must.Get(filepath.Glob(dir+"/events/*/*.json"))(t), must.Get(filepath.Glob(dir+"/files/*/*.txt"))(t)
	if len(events) != 1 || len(files) != 1 || string(must.Get(os.ReadFile(files[0]))(t)) != "minutes" {
		t.Fatalf("the archive has %q and %q", events, files)
	}
	expectOutput(t, string(must.Get(os.ReadFile(events[0]))(t)), "never mind", "ships come in", "Zorblint deal")

	// Revisions that are gone before the archive reads still reach it, until it acknowledges them.
	m := must.Get(space.Edit(must.Context(t), send(t, space, "draft"), messaging.Draft{Text: "final"}))(t)
	must.Succeed(t, space.Delete(must.Context(t), m.Sequence))
	var page messaging.Records
	for range 2 {
		page = must.Get(officer.Compliance().Events(must.Context(t), "vault", "", 0))(t)
		if diff := cmp.Diff([]string{"draft", "final", " (deleted)"}, describeRecords(page.Records)); diff != "" {
			t.Errorf("events (-want +got):\n%s", diff)
		}
	}
	_, err = officer.Compliance().Events(must.Context(t), "other", page.Cursor, 0)
	expectCode(t, err, wire.CodeBadRequest)
	if page = must.Get(officer.Compliance().Events(must.Context(t), "vault", page.Cursor, 0))(t); len(page.Records) > 0 {
		t.Errorf("acknowledged events are repeated: %+v", page.Records)
	}
	if feeds := must.Get(officer.Compliance().Feeds(must.Context(t)))(t); len(feeds) != 1 || feeds[0].Name != "archive/vault" || feeds[0].Pending != 0 {
		t.Errorf("feeds: %+v", feeds)
	}
	must.Succeed(t, officer.Compliance().RemoveFeed(must.Context(t), "vault"))
	if feeds := must.Get(officer.Compliance().Feeds(must.Context(t)))(t); len(feeds) != 0 {
		t.Errorf("feeds after the removal: %+v", feeds)
	}
}

func TestDiscoveryCountsAHeldMessageOnce(t *testing.T) {
	t.Parallel()
	lab := messaginglab.Start(t, "")
	carol := must.Get(lab.SignUp(must.Context(t), "Carol", "compliance"))(t)
	group := must.Get(lab.Admin.CreateGroup(must.Context(t), messaging.Group{Title: "Deal"}))(t)
	must.Succeed(t, carol.Holds().Place(must.Context(t), "case-1", messaging.HoldScope{Spaces: []string{group.ID()}}), lab.EnableService(must.Context(t), wire.DiscoveryService))
	message := send(t, group, "merger draft")
	must.Succeed(t, group.React(must.Context(t), message, "👍"), group.React(must.Context(t), message, "🎉"))
	must.Get(group.Edit(must.Context(t), send(t, group, "merger on Monday"), messaging.Draft{Text: "merger on Friday"}))(t)

	if output := must.Get(runAsOfficer(t, lab, "Carol", "search", "draft"))(t); strings.Count(output, "merger draft") != 1 || !strings.Contains(output, "🎉") {
		t.Errorf("want the message once, with its present reaction:\n%s", output)
	}
	var paged []messaging.Record
	for record, err := range carol.Compliance().SearchMessages(must.Context(t), messaging.DiscoveryQuery{Text: "merger", Limit: 1}) {
		paged = append(paged, must.Get(record, err)(t))
	}
	if diff := cmp.Diff([]string{"merger draft", "merger on Monday (replaced)", "merger on Friday"}, describeRecords(paged)); diff != "" {
		t.Errorf("in pages of one record (-want +got):\n%s", diff)
	}
	expectOutput(t, must.Get(runAsOfficer(t, lab, "Carol", "export", "merger", "-out", filepath.Join(t.TempDir(), "export.zip")))(t), "messages: 2, records: 4,")
}

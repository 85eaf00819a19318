//go:build linux

package messagingtest

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/index"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// awaitHits waits until a query finds exactly these texts, in this order.
func awaitHits(t *testing.T, c *messaging.Client, query string, want ...string) (results messaging.Results) {
	t.Helper()
	ctx := must.Context(t)
	var diff string
	err := must.Poll(ctx, func() (err error) {
		if results, err = c.Search(ctx, messaging.Query{Text: query}); err != nil {
			return err
		}
		var got []string
		for _, hit := range results.Hits {
			got = append(got, hit.Message.Text)
		}
		if diff = cmp.Diff(want, got); diff != "" {
			return errors.New("other hits")
		}
		return nil
	})
	if err != nil {
		t.Fatalf("search for %q: %v (-want +got):\n%s", query, err, diff)
	}
	return results
}

func expectNoConsent(t *testing.T, c *messaging.Client) {
	t.Helper()
	if _, err := c.Search(must.Context(t), messaging.Query{Text: "budget"}); !errors.Is(err, messaging.ErrNoConsent) {
		t.Fatalf("got %v, want ErrNoConsent", err)
	}
}

func fetchResource(t *testing.T, c *messaging.Client, space *messaging.Space) kmswire.Resource {
	t.Helper()
	uri, _ := kmswire.ParseURI(wire.Space{ID: space.ID(), Domain: wire.DomainOf(c.Account())}.Resource())
	return must.Get(c.KMS().Resource(must.Context(t), uri))(t)
}

// Two officers enable search, members find inflected Japanese and English words in the spaces that
// the KMS lists them in, and the core holds no plaintext (rows S1, S2, S4, S5, S7, TD3).
func TestSearch(t *testing.T) {
	t.Parallel()
	ctx, lab := must.Context(t), messaginglab.Start(t, "[messaging]\nwrites_per_second = 1000\n[log]\nlevel = \"debug\"\n")
	alice, bob := lab.Admin, must.Get(lab.SignUp(ctx, "Bob"))(t)
	const (
		title    = "Project Quillwort"
		english  = "We cancelled the zorblat meetings"
		japanese = "見積書をファイルサーバーに送りました"
		private  = "A zorblat for the quenvik festival"
		edited   = "We postponed the drelmot launch"
	)
	shared := must.Get(alice.CreateGroup(ctx, messaging.Group{Title: title, Members: []string{bob.Account()}}))(t)
	own := must.Get(alice.CreateGroup(ctx, messaging.Group{}))(t)
	first := send(t, shared, english)

	expectNoConsent(t, bob)
	officers := must.Get(lab.OfficerFiles(ctx))(t)
	enable := []string{"content", "enable", "search", "--config", lab.ConfigFile, "--officer-file", officers[0]}
	must.Get(lab.Run(ctx, enable...))(t)
	if _, err := lab.Run(ctx, enable...); err == nil || !strings.Contains(err.Error(), "second person") {
		t.Errorf("one officer approved twice: %v", err)
	}
	expectNoConsent(t, bob)
	if strings.Contains(must.Get(lab.Metrics(ctx))(t), `service="content"`) {
		t.Error("the content process runs without consent")
	}
	enable[len(enable)-1] = officers[1]
	must.Get(lab.Run(ctx, enable...))(t)

	second := send(t, shared, japanese)
	send(t, own, private)
	const fileContent = "The figures of Grumvald"
	file := messaging.NewFile("snerdwick_report.txt", int64(len(fileContent)))
	must.Succeed(t, shared.Upload(ctx, &file, strings.NewReader(fileContent), nil))
	must.Get(shared.Send(ctx, messaging.Draft{Text: "attached", Files: []messaging.File{file}}))(t)
	attached := awaitHits(t, bob, "snerdwick reports", "attached").Hits[0].Message.Files[0]
	ctx = must.Context(t) // the first search waits for the dictionary, which loads slowly with -race
	if got := must.Get(io.ReadAll(must.Get(bob.Space(ctx, shared.ID()))(t).OpenFile(ctx, attached)))(t); string(got) != fileContent {
		t.Errorf("the file has %q", got)
	}
	if got := awaitHits(t, bob, "Cancel MEETING", english).Hits[0].Matches; !cmp.Equal(got, []string{"cancelled", "meetings"}) {
		t.Errorf("matches: %q", got)
	}
	awaitHits(t, bob, "見積書を送った", japanese)
	awaitHits(t, bob, "ｻｰﾊﾞ", japanese)
	awaitHits(t, alice, "zorblats", private, english)
	awaitHits(t, bob, "zorblats", english)
	awaitHits(t, alice, "cancel quenvik")
	expectNoHitsForKMSMember(t, alice, bob, own, "quenvik")
	if !slices.ContainsFunc(must.Get(bob.Spaces(ctx))(t), func(s messaging.SpaceInfo) bool { return s.Title == title }) {
		t.Error("the client cannot read the title")
	}
	if status := must.Get(lab.Run(ctx, "content", "status", "--config", lab.ConfigFile))(t); !strings.Contains(status, "search: running") {
		t.Errorf("status: %s", status)
	}
	_, err := bob.Search(ctx, messaging.Query{Text: strings.Repeat("x", 2000)})
	expectCode(t, err, wire.CodeTooLarge)

	must.Get(shared.Edit(ctx, first, messaging.Draft{Text: edited}))(t)
	awaitHits(t, bob, "cancel")
	awaitHits(t, bob, "postponing", edited)
	must.Succeed(t, shared.Delete(ctx, second.Sequence))
	awaitHits(t, bob, "見積書")

	// Bob leaves the KMS's list only: the appliance still reports him as a member.
	for _, a := range fetchResource(t, alice, shared).Authorizations {
		if strings.HasPrefix(bob.Account(), a.AuthID) {
			must.Get(alice.KMS().Deauthorize(ctx, a.URI))(t)
		}
	}
	awaitHits(t, bob, "postponing")
	if results := must.Get(bob.Search(ctx, messaging.Query{Text: "postponing", Space: shared.ID()}))(t); len(results.Hits) > 0 {
		t.Errorf("a removed member found %v", results.Hits)
	}
	awaitHits(t, alice, "postponing", edited)

	// The words are invented, because the binary contains a dictionary of passwords.
	awaitHits(t, alice, "vantrisk")
	secrets := map[string][]byte{"file key": file.Key[:]}
	for _, text := range []string{title, "Quillwort", "zorblat", "quenvik", "drelmot", "vantrisk", "snerdwick", "Grumvald", "見積書", "ファイルサーバ"} {
		secrets[text] = []byte(text)
	}
	for _, space := range []*messaging.Space{shared, own} {
		for i, uri := range fetchResource(t, alice, space).Keys {
			secrets[fmt.Sprintf("key %d of %s", i, space.ID())] = must.Get(alice.KMS().Key(ctx, uri))(t).Material.Expose()
		}
	}
	expectNoSecrets(t, lab, secrets, shared.ID())

	must.Get(lab.Run(ctx, "kms", "consent", "index", "off", "--config", lab.ConfigFile))(t)
	expectNoConsent(t, alice)
	expectNoKey(t, lab, filepath.Join(lab.DataDir, "content"), "search", "index", fetchResource(t, alice, own).Current)
	send(t, own, "sent without consent")
	must.Succeed(t, lab.EnableService(ctx, "search"))
	awaitHits(t, alice, "send", "sent without consent")

	if countIndexRows(t, lab) == 0 {
		t.Error("the index is empty")
	}
	must.Get(lab.Run(ctx, "ctl", "--config", lab.ConfigFile, "messaging", "erase", alice.Account(), "--yes"))(t)
	if n := countIndexRows(t, lab); n > 0 {
		t.Errorf("%d rows of the index remain after the erasure of all messages", n)
	}
}

func countIndexRows(t *testing.T, lab *messaginglab.Lab) (rows int) {
	db := must.Get(store.Inspect(must.Context(t), store.Config{Database: datadir.CoreDatabase(lab.DataDir), Domains: []*store.Domain{index.Domain}}))(t)
	defer db.Close()
	must.Succeed(t, db.Dump(must.Context(t), func(table store.Table, _ []any) error {
		if strings.HasPrefix(table.Name, "msg_index_") {
			rows++
		}
		return nil
	}))
	return rows
}

// A KMS backup from before the index key gets a new one, and the index is rebuilt under that.
func TestSearchAfterTheIndexKeyIsLost(t *testing.T) {
	suite.Require(t, suite.Integration)
	t.Parallel()
	lab := messaginglab.Start(t, "")
	send(t, must.Get(lab.Admin.CreateGroup(must.Context(t), messaging.Group{}))(t), "the budget")
	must.Get(lab.OfficerFiles(must.Context(t)))(t)
	for _, prepare := range []func(){func() {}, backUpKMS(t, lab)} {
		prepare()
		must.Succeed(t, lab.EnableService(must.Context(t), "search"))
		must.WaitFor(t, "an authenticated index", func() bool { return !awaitHits(t, lab.Admin, "budget", "the budget").Indexing })
	}
}

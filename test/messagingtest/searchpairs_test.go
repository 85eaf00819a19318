//go:build linux

package messagingtest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const unlimitedWrites = "[messaging]\nwrites_per_second = 10000\n"

// readPairs returns a kind, a query and a message for each pair, and a fourth value if they must not match.
func readPairs(t *testing.T, name string) [][]any {
	var file struct{ Pairs [][]any }
	must.Succeed(t, json.Unmarshal(must.Get(os.ReadFile("../../feature/messaging/terms/testdata/"+name))(t), &file))
	return file.Pairs
}

func awaitIndex(t *testing.T, c *messaging.Client) {
	t.Helper()
	must.WaitFor(t, "a complete index", func() bool { return !must.Get(c.Search(must.Context(t), messaging.Query{}))(t).Indexing })
}

// Search and eDiscovery find prefixes, phrases, identifiers, emoji and spelling variants.
func TestSearchPairs(t *testing.T) {
	suite.Require(t, suite.Integration)
	t.Parallel()
	lab := messaginglab.Start(t, unlimitedWrites)
	alice, carol := lab.Admin, must.Get(lab.SignUp(must.Context(t), "Carol", "member", "compliance"))(t)
	space := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{}))(t)
	shared := readPairs(t, "search-pairs.json")
	pairs := slices.Concat(shared, readPairs(t, "further-pairs.json"), readPairs(t, "language-pairs.json"), readPairs(t, "operator-pairs.json"))
	for i, pair := range pairs {
		if i == 0 || pair[2] != pairs[i-1][2] {
			send(t, space, pair[2].(string))
		}
	}
	must.Succeed(t, lab.EnableService(must.Context(t), wire.SearchService), lab.EnableService(must.Context(t), wire.DiscoveryService))
	awaitIndex(t, alice)
	for i, pair := range pairs {
		query, text, want := pair[1].(string), pair[2], len(pair) == 3
		hits := must.Get(alice.Search(must.Context(t), messaging.Query{Text: query}))(t).Hits
		if slices.ContainsFunc(hits, func(h messaging.Hit) bool { return h.Message.Text == text }) != want {
			t.Errorf("search: %v", pair)
		}
		if !want && i >= len(shared) || pair[0] == "exclusion" {
			continue // eDiscovery also finds substrings, and has no exclusions
		}
		found := false
		page, err := carol.Compliance().Search(must.Context(t), messaging.DiscoveryQuery{Text: query})
		if (pair[0] == "or" || pair[0] == "and") && strings.Contains(fmt.Sprint(err), "invalid keywords") {
			continue // only search reads a misplaced operator as a word
		}
		must.Succeed(t, err)
		for _, record := range page.Records {
			found = found || record.Text == text
		}
		if found != want {
			t.Errorf("eDiscovery: %v", pair)
		}
	}
	expectMatches(t, carol, messaging.DiscoveryQuery{Text: "(gresql OR d?ploy*nt) (failover OR stuck)"}, "PostgreSQL failover finished", "The deployment is stuck")
	send(t, space, "The merger is not a draft")
	query := messaging.DiscoveryQuery{Text: "merger NOT draft"}
	if _, err := carol.Compliance().Export(must.Context(t), query, io.Discard); !strings.Contains(fmt.Sprint(err), "NOT is not a supported operator") {
		t.Errorf("got %v, want a refusal of the operator", err)
	}
	expectMatches(t, carol, messaging.DiscoveryQuery{Text: `merger "NOT" draft`}, "The merger is not a draft")
}

func readKMSMetrics(t *testing.T, lab *messaginglab.Lab) string {
	operator := http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("unix", filepath.Join(lab.DataDir, "kms", "ops.sock"))
	}}}
	response := must.Get(operator.Get("http://kms/metrics"))(t)
	defer response.Body.Close()
	return string(must.Get(io.ReadAll(response.Body))(t))
}

// A query and a new device make a few KMS requests for many spaces, and each key is audited.
func TestKMSRequestsDoNotGrowWithSpaces(t *testing.T) {
	suite.Require(t, suite.Integration)
	t.Parallel()
	const spaces = kmswire.MaxBatchKeys + 20
	lab := messaginglab.Start(t, unlimitedWrites)
	alice, bob := lab.Admin, must.Get(lab.SignUp(must.Context(t), "Bob"))(t)
	var shared *messaging.Space
	for i := range spaces {
		shared = must.Get(alice.CreateGroup(must.Context(t), messaging.Group{Title: "Team", Members: []string{bob.Account()}}))(t)
		send(t, shared, fmt.Sprint("report ", i))
	}
	countRequests := func() int {
		line := regexp.MustCompile(`(?m)^sotto_kms_requests_total\S* (\d+)`).FindStringSubmatch(readKMSMetrics(t, lab))
		return must.Get(strconv.Atoi(line[1]))(t)
	}
	countReleases := func() int {
		return strings.Count(must.Get(lab.Run(must.Context(t), "kms", "audit", "list", wire.DomainOf(bob.Account()), "--event", "key.release", "--config", lab.ConfigFile))(t), bob.Account())
	}
	expectFewRequests := func(what string, before int) {
		if n := countRequests() - before; n < 1 || n > spaces/4 { // services also poll the KMS
			t.Errorf("%s made %d KMS requests for %d spaces", what, n, spaces)
		}
	}

	before := countRequests()
	infos := must.Get(bob.Spaces(must.Context(t)))(t)
	expectFewRequests("listing", before)
	if len(infos) != spaces || slices.ContainsFunc(infos, func(s messaging.SpaceInfo) bool { return s.Title != "Team" }) || countReleases() < spaces {
		t.Errorf("%d audit records for the titles of %v", countReleases(), infos)
	}

	own, other := fetchResource(t, alice, shared), fetchResource(t, alice, must.Get(alice.CreateGroup(must.Context(t), messaging.Group{}))(t))
	keys := must.Get(bob.KMS().FetchKeys(must.Context(t), []kmswire.URI{other.Current, own.Current, kmswire.NewURI(own.URI.Host, kmswire.Keys)}))(t)
	if len(keys) != 1 || keys[0].URI != own.Current {
		t.Errorf("a batch released %d keys, want only that of the member's space", len(keys))
	}
	if _, err := bob.KMS().FilterResources(must.Context(t), alice.Account(), []kmswire.ID{other.URI.ID}); !errors.Is(err, kmswire.Refuse(kmswire.StatusForbidden, "")) {
		t.Errorf("a user asked for another's memberships: %v", err)
	}

	var pairs []kmswire.URI
	for range spaces {
		pair := kmswire.NewResource{AuthIDs: []string{bob.Account()}, Moderated: true, Count: 1}
		pairs = append(pairs, must.Get(alice.KMS().CreateResource(must.Context(t), pair))(t).URI)
	}
	must.WaitFor(t, "the marks of only the member's direct spaces", func() bool { // a batch omits what it has no time for
		before = countRequests()
		return slices.Equal(pairs, must.Get(bob.KMS().MarkDirectResources(must.Context(t), append(pairs, own.URI, other.URI)))(t))
	})
	expectFewRequests("marking", before)
	if !must.Get(bob.KMS().Resource(must.Context(t), pairs[spaces-1]))(t).Fixed {
		t.Error("the members of a marked resource are not fixed")
	}

	must.Succeed(t, lab.EnableService(must.Context(t), wire.SearchService))
	awaitIndex(t, bob)
	before = countRequests()
	next := spaces - 1
	for query := (messaging.Query{Text: "repo", Limit: wire.MaxHits}); next >= 0; {
		page := must.Get(bob.Search(must.Context(t), query))(t)
		for _, hit := range page.Hits {
			if hit.Message.Text != fmt.Sprint("report ", next) {
				t.Fatalf("got %q, want report %d", hit.Message.Text, next)
			}
			next--
		}
		if query.Before = page.Next; page.Next.IsZero() != (next < 0) {
			t.Fatalf("%d hits remain, and the next page is %v", next+1, page.Next)
		}
	}
	expectFewRequests("three queries", before)
}

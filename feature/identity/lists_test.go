package identity_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/feature/identity"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const numbersUpTo = `WITH RECURSIVE n (i) AS (SELECT CAST(1 AS BIGINT) UNION ALL SELECT i + 1 FROM n WHERE i < ?) `

// The IDs of accounts are in another order than their addresses, as random IDs are.
var (
	seedAccounts = identity.Domain.Query(numbersUpTo + `INSERT INTO id_account (id, organisation, email, name, roles, state, created, seen)
		SELECT 'u_' || (i * 7919 % 1000003) || 'abcdefghijklmnopqrst', 'example.org', 'given.family' || i || '@example.org', CASE WHEN i = 77 THEN 'Åsa Östberg' WHEN i > 1000 AND i % 5 = 0 THEN 'Givén Name ' || i ELSE 'Given Name ' || i END,
		CASE WHEN i % 1000 = 0 THEN ' admin member ' ELSE ' member ' END, CASE WHEN i % 2000 = 7 THEN 'disabled' ELSE 'active' END, i, i FROM n`)
	seedDevices = identity.Domain.Query(numbersUpTo + `INSERT INTO id_device (id, account, proof, name, created, seen, ends, generation, rotated, closed)
		SELECT 'd_' || i || id, id, id, 'Firefox on Linux', 1, 1, 9000000000000000, 1, 1, 0 FROM n, id_account`)
	seedGroups  = identity.Domain.Query(numbersUpTo + `INSERT INTO id_group (id, organisation, name) SELECT 'g_' || (i - 1), 'example.org', 'Team ' || (i - 1) FROM n`)
	seedMembers = identity.Domain.Query(`INSERT INTO id_group_member (group_id, account)
		SELECT 'g_0', id FROM id_account WHERE created > 1 UNION ALL SELECT 'g_' || (1 + created % ?), id FROM id_account`)
	seedAudit = identity.Domain.Query(numbersUpTo + `INSERT INTO id_audit (number, organisation, at, event, outcome, reason, actor, device, object)
		SELECT i + 1, 'example.org', i, CASE WHEN i % 40000 = 0 THEN 'support.lookup' ELSE 'session.open' END, 'done', '',
		'u_' || (i % 100000) || 'abcdefghijklmnopqrst', 'd_' || i || 'abcdefghijklmnopqrst', 'Firefox on Linux' FROM n`)
	analyze          = identity.Domain.Query(`ANALYZE`)
	seedAuditCounter = identity.Domain.Query(`UPDATE id_counter SET last = 1 + ? WHERE name = 'audit'`)
)

// listPage has the members of all lists.
type listPage struct {
	Users, Groups, Devices, Rows []struct {
		ID, Email, Name string
		Number          int
	}
	Next any
}

// seedOrganisation returns a function that lists as the operator. Each account has two devices.
// Group g_0 has all accounts but the first, and each account is in one other group.
func seedOrganisation(t testing.TB, engine storetest.Engine, accounts, groups, records int) func(path string) (listPage, int) {
	database := storetest.Open(t, engine.Fresh(t), identity.Domain)
	service, err := identity.Open(t.Context(), identity.Config{Name: domain, Store: database, Seed: token.NewSeed(), Password: quick})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = service.Close() })
	for _, step := range []struct {
		query store.Query
		count int
	}{{seedAccounts, accounts}, {seedDevices, 2}, {seedGroups, groups}, {seedMembers, groups - 1}, {seedAudit, records}, {seedAuditCounter, records}} {
		if err := database.Update(t.Context(), func(tx *store.Tx) error { _, err := tx.Exec(step.query, step.count); return err }); err != nil {
			t.Fatal(err)
		}
	}
	if engine == storetest.Postgres { // as autovacuum would
		if err := database.Update(t.Context(), func(tx *store.Tx) error { _, err := tx.Exec(analyze); return err }); err != nil {
			t.Fatal(err)
		}
	}
	return func(path string) (page listPage, status int) {
		w := httptest.NewRecorder()
		service.Operator().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/v1/"+path, nil))
		if err := json.Unmarshal(w.Body.Bytes(), &page); err != nil {
			t.Fatal(err)
		}
		return page, w.Code
	}
}

func TestListsPageAndSearch(t *testing.T) {
	suite.Require(t, suite.Identity)
	storetest.Each(t, func(t *testing.T, engine storetest.Engine) {
		list := seedOrganisation(t, engine, 5100, 12, 81_000)
		for path, want := range map[string]int{
			"users?search=NAME+509": 15, "users?search=%25": 0, "users?role=admin": 5, "users?state=disabled": 3, "users?role=admin&search=5000": 1,
			"users?search=%C3%96stberg": 1,
			"groups":                    12, "groups?search=team+1": 3, "groups?limit=5": 5, "groups?after=Team+7": 2,
			"groups/g_0/members": 100, "groups/g_0/members?search=family1@": 0, "groups/g_0/members?search=family2@": 1, "groups/g_2/members?search=family1@": 1,
			"groups/g_3/members?search=family1@": 0, "audit?after=80990": 11, "audit?after=5&before=9": 3, "audit?outcome=refused": 0,
		} {
			if page, status := list(path); status != http.StatusOK || len(page.Users)+len(page.Groups)+len(page.Rows) != want {
				t.Errorf("%s: status %d, %+v, want %d entries", path, status, page, want)
			}
		}
		for _, path := range []string{"users?search=%00", "groups?after=%ff", "signed-in-devices?after=%00", "audit?actor=%00", "wipes?user=%00"} {
			if _, status := list(path); status != http.StatusBadRequest {
				t.Errorf("%s: status %d", path, status)
			}
		}

		devices := map[string]int{}
		for after := any(""); after != nil; { // odd pages end between the devices of one account
			page, _ := list("signed-in-devices?search=name+509&limit=3&after=" + url.QueryEscape(after.(string)))
			for _, d := range page.Devices {
				devices[d.ID]++
			}
			after = page.Next
		}
		if len(devices) != 30 {
			t.Errorf("devices: %v", devices)
		}

		for query, want := range map[string][]int{
			"event=support.&after=": {40001, 80001}, "event=support.&order=newest&before=": {80001, 40001},
			"search=D_5000&limit=4&order=newest&after=50000&before=": {50010, 50009, 50008, 50007, 50006, 50005, 50004, 50003, 50002, 50001},
			"search=d_49999a&after=":                                 {50000}, "search=d_50000a&after=": {50001}, // both sides of the window's edge
			"search=d_31001a&order=newest&before=": {31002}, "search=d_31000a&order=newest&before=": {31001},
		} {
			var got []int
			for next := any(0.0); next != nil; {
				page, _ := list(fmt.Sprint("audit?", query, int(next.(float64))))
				for _, row := range page.Rows {
					got = append(got, row.Number)
				}
				next = page.Next
			}
			if !slices.Equal(got, want) {
				t.Errorf("%s: %v, want %v", query, got, want)
			}
		}
	})
}

// BenchmarkLists measures the console's lists with 100 000 users, 200 000 devices, 2000 groups and a
// million audit records. A search without a match is the worst case.
func BenchmarkLists(b *testing.B) {
	for _, engine := range []storetest.Engine{storetest.SQLite, storetest.Postgres} {
		b.Run(fmt.Sprint(engine), func(b *testing.B) {
			list := seedOrganisation(b, engine, 100_000, 2000, 1_000_000)
			for _, c := range [][2]string{
				{"users", "users"},
				{"users-last-page", "users?after=given.family999"},
				{"users-search", "users?search=nobody"},
				{"users-role", "users?role=security"},
				{"groups", "groups?limit=100"},
				{"groups-all", "groups"},
				{"groups-search", "groups?search=nothing"},
				{"members-small", "groups/g_7/members"},
				{"members-large", "groups/g_0/members"},
				{"members-large-search", "groups/g_0/members?search=nobody"},
				{"devices", "signed-in-devices"},
				{"devices-search", "signed-in-devices?search=nobody"},
				{"audit-newest", "audit?order=newest"},
				{"audit-actor", "audit?order=newest&actor=nobody"},
				{"audit-search", "audit?order=newest&search=nothing"},
			} {
				b.Run(c[0], func(b *testing.B) {
					for b.Loop() {
						if _, status := list(c[1]); status != http.StatusOK {
							b.Fatalf("status %d", status)
						}
					}
				})
			}
		})
	}
}

// BenchmarkNameSearch measures a picker's search among 20 000 accounts, of which every fifth has an accent.
func BenchmarkNameSearch(b *testing.B) {
	for _, engine := range []storetest.Engine{storetest.SQLite, storetest.Postgres} {
		b.Run(fmt.Sprint(engine), func(b *testing.B) {
			list := seedOrganisation(b, engine, 20_000, 2, 1)
			for _, search := range []string{"g", "ostberg", "name%2019999", "nobody"} {
				b.Run(search, func(b *testing.B) {
					for b.Loop() {
						if _, status := list("users?order=match&limit=20&search=" + search); status != http.StatusOK {
							b.Fatalf("status %d", status)
						}
					}
				})
			}
		})
	}
}

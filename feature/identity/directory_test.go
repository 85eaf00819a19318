package identity_test

import (
	"net/http"
	"net/url"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
)

func TestDirectory(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		bob, _ := r.join(alice, "bob")
		_, carol := r.join(alice, "carol")
		names := func(method, path string, in any) (names []string) {
			var found wire.Directory
			r.do(bob, method, path, in, &found)
			for _, e := range found.Entries {
				names = append(names, e.Name)
			}
			return names
		}
		expect := func(search string, want ...string) {
			r.Helper()
			if got := names(http.MethodGet, "/v1/directory?search="+url.QueryEscape(search), nil); !slices.Equal(got, want) {
				r.Errorf("search %q: %q, want %q", search, got, want)
			}
		}
		expect("", "Alice", "Bob", "Carol")
		expect(" CAR", "Carol")
		expect("%")
		if got := names(http.MethodGet, "/v1/directory?limit=1&offset=1", nil); !slices.Equal(got, []string{"Bob"}) {
			r.Errorf("second page: %q", got)
		}
		r.refused(bob.Do(r.Context(), http.MethodGet, "/v1/directory?search=%00", nil, nil), http.StatusBadRequest, "bad_request")

		for name, searches := range map[string][]string{
			"Émile O'Neil": {"Émile", "émile o’n", "ｎｅｉｌ", "ＢＯＢ＠"},
			"Иван Петров":  {"Иван", "иван пет", "ПЕТРОВ", "тров"},
			"D’Arcy ｻﾄｳ":   {"d'arcy", "ｻﾄｳ"},
		} {
			r.do(bob, http.MethodPut, "/v1/me", wire.Rename{Name: name}, nil)
			for _, search := range searches {
				expect(search, name)
			}
		}

		r.do(alice, http.MethodPut, "/v1/users/"+carol.User.ID, wire.UserChange{State: text("disabled")}, nil)
		expect("car")
		if got := names(http.MethodPost, "/v1/directory/lookup", wire.DirectoryLookup{IDs: []string{"u_unknown", "\x00", carol.User.ID}}); !slices.Equal(got, []string{"Carol"}) {
			r.Errorf("lookup of a disabled account: %q", got)
		}

		open := policy.Default()
		open.SignUp = policy.Open
		r.do(alice, http.MethodPut, "/v1/policies/"+domain, open, nil)
		expect("ali")
		expect("")
		expect("alice@"+domain, "Alice")
	})
}

func TestNamesAreFoundAsTyped(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		for _, account := range [][2]string{
			{"adrian.young", "Adrian Young"},
			{"ian.young", "Ian Young"},
			{"a1", "Ianthe Davis"},
			{"a2", "Alice Davis"},
			{"z1", "Ed Stone"},
			{"e1", "José García"},
			{"e2", "Okafor, Ngozi"},
			{"e3", "Élodie LEFÈVRE"},
			{"e4", "Mary Ann O’Neil"},
			{"e5", "髙橋 健"},
			{"e0", "Jose Garcia"},
			{"p1", "Pat O'Hara"},
			{"p2", "Ann Smith-Jones"},
			{"p3", "J.R. Ewing"},
			{"p4", "Jean Pierre Roy"},
			{"p5", "Kim ODea"},
			{"p6", "Taro Sato"},
			{"taro-sato", "Taro J. Sato"},
		} {
			member, _ := r.join(alice, account[0])
			r.do(member, http.MethodPut, "/v1/me", wire.Rename{Name: account[1]}, nil)
		}
		for search, want := range map[string]string{
			"ian.young@" + domain: "Ian Young", "Ian Young": "Ian Young", "young ian": "Ian Young", "Ian": "Ian Young", "Ed": "Ed Stone",
			"José García": "José García", "jose garcia": "Jose Garcia", "Ngozi Okafor": "Okafor, Ngozi", "lefevre elodie": "Élodie LEFÈVRE",
			"Mary O'Neil": "Mary Ann O’Neil", "高橋": "髙橋 健", "高橋健": "髙橋 健",
			"oneil": "Mary Ann O’Neil", "ohara": "Pat O'Hara", "O’Hara": "Pat O'Hara", "pat o hara": "Pat O'Hara", "smithjones": "Ann Smith-Jones",
			"jr": "J.R. Ewing", "Jean-Pierre": "Jean Pierre Roy", "o'dea": "Kim ODea", "taro-sato": "Taro J. Sato",
		} {
			var best wire.Directory
			if r.do(alice, http.MethodGet, "/v1/directory?limit=1&search="+url.QueryEscape(search), nil, &best); len(best.Entries) != 1 || best.Entries[0].Name != want {
				r.Errorf("%q: the best match is %+v, want %s", search, best.Entries, want)
			}
			var list wire.Users
			if r.do(alice, http.MethodGet, "/v1/users?order=match&limit=1&search="+url.QueryEscape(search), nil, &list); len(list.Users) != 1 || list.Users[0].Name != want {
				r.Errorf("%q: the administrator's best match is %+v, want %s", search, list.Users, want)
			}
			if r.do(alice, http.MethodGet, "/v1/users?search="+url.QueryEscape(search), nil, &list); !slices.ContainsFunc(list.Users, func(u wire.User) bool { return u.Name == want }) {
				r.Errorf("%q: the administrator's list lacks %s", search, want)
			}
		}
		var others wire.Directory
		if r.do(alice, http.MethodGet, "/v1/directory?search=an.young@"+domain, nil, &others); len(others.Entries) != 0 {
			r.Errorf("an address that nobody has finds %+v", others.Entries)
		}
		var page wire.Users
		if r.do(alice, http.MethodGet, "/v1/users?limit=1&search=garcia&after=e0@"+domain, nil, &page); len(page.Users) != 1 || page.Users[0].Name != "José García" {
			r.Errorf("the second page: %+v", page.Users)
		}
	})
}

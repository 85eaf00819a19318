package scim

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

func newSampleUser() User {
	return User{
		Meta:       Meta{ID: "u1", Modified: time.Date(2030, 1, 31, 9, 0, 0, 0, time.UTC)},
		ExternalID: "70198", UserName: `CORP\bob 営`, Name: Name{FamilyName: "O'Neil"}, Active: true,
		Emails: []Email{{"bob@example.org", "work", true}, {"bob@home.example", "home", false}},
	}
}

// sampleFilters says whether newSampleUser matches.
var sampleFilters = map[string]bool{
	`USERNAME Eq "corp\\BOB \u55b6"`:                    true,
	userSchema + `:name.familyName co "'ne"`:            true,
	`id eq "U1"`:                                        false,
	`id eq u1 and active eq True`:                       true,
	`id eq U1`:                                          false,
	`emails[value eq Bob@example.org]`:                  true,
	`externalId eq 70198`:                               true,
	`userName sw "corp" and userName ew "営"`:            true,
	`userName gt "b" and userName lt "d"`:               true,
	`name pr and not(name.givenName pr)`:                true,
	`title pr or displayName ne null`:                   false,
	`title eq null and title ne "x"`:                    true,
	`id eq "u1" or id eq "x" and active eq false`:       true,
	`(id eq "u1" or id eq "x") and active eq false`:     false,
	`id eq "u1" and manager eq "u2"`:                    false,
	`id eq "x" or active eq "True"`:                     true,
	`not (id eq "x")`:                                   true,
	`emails co "@home"`:                                 true,
	`emails.type eq "work" and emails.value co "home"`:  true,
	`emails[type eq "work" and value co "home"]`:        false,
	`emails[not (primary eq true) or type eq "x"]`:      true,
	`emails[type eq "work"] eq "bob@example.org"`:       true,
	`emails[type eq "home"].value eq "bob@example.org"`: false,
	`meta.lastModified ge "2030-01-31T18:00:00+09:00"`:  true,
	`meta.lastModified gt "2030-01-31T09:00:00.000Z"`:   false,
	`meta.lastModified le "2030-01-31T09:00:00"`:        true,
	`schemas eq "` + userSchema + `"`:                   true,
	`urn:example:2.0:User:manager.value pr`:             false,
}

func TestFilterMatches(t *testing.T) {
	for text, want := range sampleFilters {
		if f, err := parseFilter(text); err != nil || f.MatchUser(newSampleUser()) != want {
			t.Errorf("%s: want %t; error %v", text, want, err)
		}
	}
}

func TestFilterErrors(t *testing.T) {
	for _, test := range [][2]string{
		{`(id eq "a"`, `at byte 10: expected ")"`},
		{`id eq "a")`, "unexpected text"},
		{`id is "a"`, "expected eq"},
		{"id eq a\x00", "double quotes"},
		{`id eq 'a'`, "double quotes"},
		{`id eq`, "double quotes"},
		{`id gt null`, "double quotes"},
		{`id eq "\u0000"`, "NUL"},
		{`not id pr`, "after not"},
		{`id pr and`, "an attribute"},
		{`emails[a[b pr]]`, "expected eq"},
		{`active gt true`, "boolean"},
		{`meta.created gt "today"`, "a time"},
		{strings.Repeat("(", 33) + "id pr" + strings.Repeat(")", 33), "32 levels"},
		{strings.Repeat("id pr or ", 100) + "id pr", "100 comparisons"},
		{strings.Repeat("a", 8192) + " pr", "8192 bytes"},
	} {
		if _, err := parseFilter(test[0]); err == nil || !strings.Contains(err.Error(), test[1]) {
			t.Errorf("%.40s: %v; want %s", test[0], err, test[1])
		}
	}
}

func TestPatchPaths(t *testing.T) {
	for _, test := range [][4]string{
		{"replace", `emails[value sw "bob"].type`, "other", "[{bob@example.org other true} {bob@home.example other false}]"},
		{"remove", `emails[not (type eq "work")]`, "", "[{bob@example.org work true}]"},
		{"replace", `emails[type eq "fax"].value`, "c", "{c fax false}]"},
		{"replace", `emails[type co "fax"].value`, "c", "no email address matches"},
		{"remove", `members[value eq "a" or value eq "c"]`, "", "[b]"},
		{"remove", `members[value ne "a" and type eq "User"]`, "", "[a]"},
		{"replace", `members[value eq "a"].value`, "d", "[b c d]"},
		{"replace", `members[value eq "x"].value`, "d", "no member matches"},
		{"remove", `members[display ne "Bob"]`, "", "selected by value"},
	} {
		u, g := newSampleUser(), Group{Members: map[string]bool{"a": true, "b": true, "c": true}}
		err := errors.Join(applyOperation(&u, test[0], test[1], test[2]), applyOperation(&g, test[0], test[1], test[2]))
		if got := fmt.Sprint(u.Emails, slices.Sorted(maps.Keys(g.Members)), err); !strings.Contains(got, test[3]) {
			t.Errorf("%q: %s", test, got)
		}
	}
}

// FuzzFilter checks that the shortcuts of a store give the result of a scan.
func FuzzFilter(f *testing.F) {
	for text := range sampleFilters {
		f.Add(text)
	}
	f.Add(`members[value eq "a" or not (value eq "b")] and not (members eq "c")`)
	f.Fuzz(func(t *testing.T, text string) {
		filter, err := parseFilter(text)
		if err != nil {
			return
		}
		u, plan := newSampleUser(), filter.PlanLookups(ByID, ByExternalID, ByUserName, ByEmail)
		findsUser := func(l Lookup) bool { return (&Filter{op: "eq", attribute: l.Attribute, value: l.Value}).MatchUser(u) }
		if filter.MatchUser(u) && plan != nil && !slices.ContainsFunc(plan, findsUser) {
			t.Errorf("the plan %v misses a match", plan)
		}
		g := Group{Members: map[string]bool{"a": true, "b": true}}
		want := filter.MatchGroup(g)
		named, all := filter.ListMembers()
		maps.DeleteFunc(g.Members, func(id string, _ bool) bool { return !all && !slices.Contains(named, id) })
		if filter.MatchGroup(g) != want {
			t.Errorf("the members %v do not decide the match", named)
		}
	})
}

func FuzzOperation(f *testing.F) {
	f.Add("Replace", `emails[type eq "work" and primary eq true].value`, `"a@b.example"`)
	f.Add("add", "", `{"emails":[{"value":"a","type":{}}],"name.givenName":null,"members":[{"value":"u"}]}`)
	f.Add("remove", `members[value eq "u"]`, `null`)
	f.Fuzz(func(t *testing.T, op, path, text string) {
		var value any
		_ = json.Unmarshal([]byte(text), &value)
		for _, r := range []resource{&User{Emails: []Email{{Value: "a"}}}, &Group{Members: map[string]bool{"u": true}}} {
			if err := applyOperation(r, op, path, value); err != nil && !errors.As(err, new(*Error)) {
				t.Fatal(err)
			}
			r.render()
		}
	})
}

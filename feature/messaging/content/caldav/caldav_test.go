package caldav

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func formatMultistatus(path, properties string) string {
	return "<multistatus" + namespaces + "><response><href>" + path + "</href><propstat><prop>" + properties + "</prop></propstat></response></multistatus>"
}

func startServer(t *testing.T, handle http.HandlerFunc) Client {
	server := httptest.NewServer(handle)
	t.Cleanup(server.Close)
	return Client{Transport: server.Client().Transport, Server: must.Get(url.Parse(server.URL))(t), ExpandsSeries: new(atomic.Bool)}
}

func TestRequestsStayOnTheServer(t *testing.T) {
	other := startServer(t, func(http.ResponseWriter, *http.Request) { t.Error("another server was contacted") }).Server.String()
	for name, handle := range map[string]http.HandlerFunc{
		"redirect": func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, other, http.StatusTemporaryRedirect) },
		"href": func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, formatMultistatus("/", "<current-user-principal><href>"+other+"</href></current-user-principal>"))
		},
	} {
		if _, err := startServer(t, handle).Discover(t.Context()); !errors.Is(err, ErrRefused) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestOtherSchemesAreNoWrongPassword(t *testing.T) {
	for challenge, want := range map[string]string{
		`Digest realm="Basic",qop="auth"`: "asks for Digest",
		`Negotiate, basic realm="a"`:      "password",
		``:                                "password",
	} {
		c := startServer(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("WWW-Authenticate", challenge)
			w.WriteHeader(http.StatusUnauthorized)
		})
		if _, err := c.Discover(t.Context()); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", challenge, err, want)
		}
	}
}

func TestDiscoverOmitsReadOnlyCalendars(t *testing.T) {
	const read = "<privilege><read/></privilege>"
	for privileges, want := range map[string]int{"": 1, read: 0, read + "<privilege><write/></privilege>": 1, "<privilege><all/></privilege>": 1} {
		c := startServer(t, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, formatMultistatus("/", "<current-user-principal><href>/</href></current-user-principal><C:calendar-home-set><href>/</href></C:calendar-home-set>"+
				"<resourcetype><C:calendar/></resourcetype><current-user-privilege-set>"+privileges+"</current-user-privilege-set>"))
		})
		if got := must.Get(c.Discover(t.Context()))(t).Calendars; len(got) != want {
			t.Errorf("%q: got %v, want %d calendars", privileges, got, want)
		}
	}
}

func TestRunningSeriesIsListed(t *testing.T) {
	const series = "BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART:20200101T100000Z\nDTEND:20200101T110000Z\nRRULE:FREQ=WEEKLY\nEND:VEVENT\nEND:VCALENDAR\n"
	for matchingFilter, want := range map[string]int32{"time-range": 2, "RRULE": 6} {
		var requests atomic.Int32
		c := startServer(t, func(w http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			switch query, _ := io.ReadAll(r.Body); {
			case strings.Contains(string(query), matchingFilter):
				fmt.Fprint(w, formatMultistatus("/a", "<C:calendar-data>"+series+"</C:calendar-data>"))
			case strings.Contains(string(query), "RDATE"):
				w.WriteHeader(http.StatusForbidden) // an unsupported filter
			default:
				fmt.Fprint(w, `<multistatus xmlns="DAV:"/>`)
			}
		})
		for range 2 {
			if got := must.Get(c.ListEvents(t.Context(), "/", time.Now()))(t); got["/a"] != series {
				t.Errorf("%s: got %q", matchingFilter, got)
			}
		}
		if got := requests.Load(); got != want {
			t.Errorf("%s: %d requests, want %d", matchingFilter, got, want)
		}
	}
}

// An unusable response must not look like an empty calendar, which would release the user's meetings.
func TestUnusableResponsesFail(t *testing.T) {
	for _, body := range []string{
		"", "<html>Sign in</html>", formatMultistatus("/a", "")[:150], formatMultistatus("/a", strings.Repeat(" ", maxResponseBytes)),
		`<multistatus xmlns="DAV:"><response><href>/</href><status>HTTP/1.1 507 Insufficient Storage</status></response></multistatus>`,
	} {
		c := startServer(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, body) })
		if _, err := c.ListEvents(t.Context(), "/", time.Now()); err == nil {
			t.Errorf("accepted %.80q", body)
		}
		if _, _, err := c.GetObject(t.Context(), "/a"); err == nil {
			t.Error("accepted an object without an ETag")
		}
	}
}

func FuzzEventData(f *testing.F) {
	f.Add("SUMMARY:a\x0b\xff")
	f.Fuzz(func(t *testing.T, data string) {
		resources, err := parseMultistatus([]byte(formatMultistatus("/a", "<C:calendar-data>"+data+"</C:calendar-data>")))
		if !strings.ContainsAny(data, "<&>") && len(resources) != 1 {
			t.Fatalf("the text of one event fails the whole response: %v", err)
		}
	})
}

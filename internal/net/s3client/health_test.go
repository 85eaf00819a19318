package s3client

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// mockStore answers the requests of a probe without a network.
type mockStore struct {
	deleteError string // the code of a 404 response
	markerID    string // the version of a delete marker
	rule        string // a lifecycle rule, or "denied"
	hosts       []string
}

func (s *mockStore) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	fail := func(status int, code string) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, "<Error><Code>"+code+"</Code></Error>")
	}
	s.hosts = append(s.hosts, r.URL.Host)
	switch query := r.URL.Query(); {
	case r.Method == http.MethodHead:
		w.WriteHeader(http.StatusNotFound)
	case r.Method == http.MethodDelete && s.deleteError != "":
		fail(http.StatusNotFound, s.deleteError)
	case r.Method == http.MethodDelete:
		if s.markerID != "" {
			w.Header().Set("x-amz-delete-marker", "true")
			w.Header().Set("x-amz-version-id", s.markerID)
		}
		w.WriteHeader(http.StatusNoContent)
	case query.Has("lifecycle") && s.rule == "":
		fail(http.StatusNotFound, "NoSuchLifecycleConfiguration")
	case query.Has("lifecycle") && s.rule == "denied":
		fail(http.StatusForbidden, "AccessDenied")
	case query.Has("lifecycle"):
		_, _ = io.WriteString(w, "<LifecycleConfiguration><Rule>"+s.rule+"</Rule></LifecycleConfiguration>")
	case query.Has("location"):
		_, _ = io.WriteString(w, "<LocationConstraint>eu-west-1</LocationConstraint>")
	case r.Method == http.MethodGet:
		_, _ = io.WriteString(w, "<ListBucketResult></ListBucketResult>")
	}
	return w.Result(), nil
}

func (s *mockStore) open(t *testing.T, url string) Location {
	return must.Get(Open(Config{URL: url, Credentials: "id:secret", MaxAttempts: 1, Transport: s}))(t)
}

// probeBucket returns the failures after a minute of probes.
func probeBucket(t *testing.T, store *mockStore) (failures []dependency.Status) {
	synctest.Test(t, func(t *testing.T) {
		set := dependency.OpenSet(t.TempDir())
		store.open(t, "https://s3.test/sotto/files?region=north").Track(set, "bucket")
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		must.Succeed(t, set.Run(ctx))
		failures = slices.DeleteFunc(set.List(t.Context()), func(s dependency.Status) bool { return !s.Failing })
	})
	if len(store.hosts) == 0 {
		t.Fatal("the bucket was not probed")
	}
	return failures
}

func TestProbeWarnsOfVersionsThatStay(t *testing.T) {
	const enabled = "<Status>Enabled</Status>"
	const expiry = "<NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays></NoncurrentVersionExpiration>"
	const kept = "keeps what Sotto deletes"
	for name, c := range map[string]struct{ markerID, rule, want string }{
		"unversioned":       {},
		"suspended":         {markerID: "null"},
		"no rule":           {"1", "", kept},
		"unreadable rules":  {"1", "denied", "cannot be read"},
		"the whole bucket":  {"1", enabled + expiry + "<Filter></Filter>", ""},
		"the prefix":        {"1", enabled + expiry + "<Filter><Prefix>files/</Prefix></Filter>", ""},
		"another prefix":    {"1", enabled + expiry + "<Prefix>files/a</Prefix>", kept},
		"only tagged":       {"1", enabled + expiry + "<Filter><Tag><Key>a</Key><Value>b</Value></Tag></Filter>", kept},
		"disabled":          {"1", "<Status>Disabled</Status>" + expiry, kept},
		"only markers":      {"1", enabled + "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>", kept},
		"all but the newer": {"1", enabled + strings.Replace(expiry, "</NoncurrentDays>", "</NoncurrentDays><NewerNoncurrentVersions>1</NewerNoncurrentVersions>", 1), kept},
	} {
		t.Run(name, func(t *testing.T) {
			switch got := probeBucket(t, &mockStore{markerID: c.markerID, rule: c.rule}); {
			case c.want == "" && len(got) == 0:
			case c.want != "" && len(got) == 1 && got[0].Finding == dependency.Warning && strings.Contains(got[0].Error, c.want):
			default:
				t.Errorf("got %+v, want %q", got, c.want)
			}
		})
	}
}

// Google Cloud Storage answers 404 where S3 answers 204.
func TestDeletingAMissingObjectSucceeds(t *testing.T) {
	for code, want := range map[string]int{"NoSuchKey": 0, "NoSuchBucket": 1} {
		if got := probeBucket(t, &mockStore{deleteError: code}); len(got) != want {
			t.Errorf("%s: got %+v", code, got)
		}
		if err := (&mockStore{deleteError: code}).open(t, "https://s3.test/sotto").RemoveObject(t.Context(), "a"); (err != nil) != (want > 0) {
			t.Errorf("%s: a removal returns %v", code, err)
		}
	}
}

// docs/reference/storage.md names these hosts for the rules of a proxy.
func TestHostsOfStores(t *testing.T) {
	for url, want := range map[string]string{
		"https://s3.eu-west-1.amazonaws.com/sotto":  "sotto.s3.dualstack.eu-west-1.amazonaws.com",
		"https://s3.eu-west-1.amazonaws.com/sot.to": "s3.dualstack.eu-west-1.amazonaws.com",
		"https://storage.googleapis.com/sotto":      "sotto.storage.googleapis.com",
		"https://s3.example.net/sotto":              "s3.example.net",
	} {
		store := new(mockStore)
		err := store.open(t, url).probe(t.Context())
		if hosts := slices.Compact(store.hosts); err != nil || !slices.Equal(hosts, []string{want}) {
			t.Errorf("%s: requests go to %q: %v", url, hosts, err)
		}
	}
}

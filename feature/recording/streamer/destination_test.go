package streamer

import (
	"strings"
	"testing"
)

func TestKeyCannotLeaveDestination(t *testing.T) {
	all := destinations{"tube=rtmp://stream.example/live/", "fixed=rtmps://stream.example/app/k?a=b", "site=/srv/hls/"}
	for _, c := range []struct{ name, key, want string }{
		{"tube", "live_1-a?test=true", "rtmp://stream.example/live/live_1-a?test=true"},
		{"fixed", "", "rtmps://stream.example/app/k?a=b"},
		{"site", "town-hall", "/srv/hls/town-hall"},
		{"rtmp://other.example/", "k", ""},
		{"tube", "", ""},
		{"tube", "../admin/k", ""},
		{"tube", "k tcUrl=rtmp:x", ""},
		{"tube", "k\n", ""},
		{"tube", "k@other.example", ""},
		{"tube", strings.Repeat("k", 513), ""},
		{"fixed", "k", ""},
		{"site", "..", ""},
		{"site", "a%d", ""},
	} {
		if got, err := all.resolve(c.name, c.key); got != c.want || (err == nil) != (c.want != "") {
			t.Errorf("%s with %q: %q, %v", c.name, c.key, got, err)
		}
	}
}

func TestRedact(t *testing.T) {
	const target = "rtmp://ann:hunter2@stream.example/live/s3cret?sig=t0ken"
	got := redact(target+": Broken pipe; Server error: stream s3cret with t0ken is unknown (hunter2)", target)
	if want := "[destination]: Broken pipe; Server error: stream … with … is unknown (…)"; got != want {
		t.Errorf("%q", got)
	}
}

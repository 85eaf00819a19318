package httpapi

import (
	"net/http"
	"testing"
)

type counted struct {
	Name  string `json:"name"`
	Reads int    `json:"reads,omitempty"`
}

func (c counted) SelectEditable() any { return c.Name }

func TestPrecondition(t *testing.T) {
	read, _ := AddVersion(counted{Name: "a"}, nil)
	for _, c := range []struct {
		name                 string
		ifMatch, ifNoneMatch []string
		current              any
		holds                bool
	}{
		{"no version", nil, nil, counted{Name: "b"}, true},
		{"unchanged", []string{read.ETag}, nil, counted{Name: "a"}, true},
		{"only a counter changed", []string{read.ETag}, nil, counted{"a", 7}, true},
		{"weakened by a proxy", []string{"W/" + read.ETag}, nil, counted{Name: "a"}, true},
		{"second of a list", []string{`"x"`, " " + read.ETag}, nil, counted{Name: "a"}, true},
		{"changed", []string{read.ETag}, nil, counted{Name: "b"}, false},
		{"deleted", []string{read.ETag}, nil, nil, false},
		{"any version", []string{"*"}, nil, counted{}, true},
		{"any version of none", []string{"*"}, nil, nil, false},
		{"new", nil, []string{"*"}, nil, true},
		{"not new", nil, []string{"*"}, counted{}, false},
	} {
		err := UpsertPrecondition{Precondition{c.ifMatch}, c.ifNoneMatch}.Check(c.current)
		if (err == nil) != c.holds || err != nil && (Errors{}).Describe("", err).Status != http.StatusPreconditionFailed {
			t.Errorf("%s: got %v, want the precondition to hold: %t", c.name, err, c.holds)
		}
	}
}

func TestDescribeChange(t *testing.T) {
	for want, after := range map[string]counted{
		"unchanged":       {Name: "a"},
		`name: "a" → "b"`: {Name: "b"},
		`name: "a" → "b", reads: default → 2`: {"b", 2},
	} {
		if got := DescribeChange(counted{Name: "a"}, after); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

package lobby

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func entry(knock string, host byte) Entry {
	source := netip.PrefixFrom(netip.AddrFrom4([4]byte{198, 18, 0, host}), 32)
	return Entry{Knocker: wire.Knocker{Knock: knock}, Source: source}
}

func TestCapacityAndFairShare(t *testing.T) {
	var q Queue
	for _, step := range []struct {
		entry Entry
		want  bool
	}{
		{entry("a", 1), true},
		{entry("b", 1), true},
		{entry("over its share", 1), false},
		{entry("c", 2), true},
		{entry("d", 3), true},
		{entry("over capacity", 4), false},
	} {
		if got := q.Add(step.entry, 4); got != step.want {
			t.Errorf("Add(%s) = %v", step.entry.Knock, got)
		}
	}
	if _, ok := q.Remove("a"); !ok || q.Contains("a") {
		t.Error("a was not removed")
	}
	if _, ok := q.Remove("a"); ok {
		t.Error("a was removed twice")
	}
	q.Remove("b")
	if !q.Add(entry("e", 1), 4) {
		t.Error("removal did not return the share")
	}
	if got, want := q.Knockers(), []wire.Knocker{{Knock: "c"}, {Knock: "d"}, {Knock: "e"}}; !slices.Equal(got, want) {
		t.Errorf("Knockers = %v, want %v", got, want)
	}
}

func TestSelect(t *testing.T) {
	var q Queue
	a, b, c := entry("a", 1), entry("b", 2), entry("c", 3)
	for _, e := range []Entry{a, b, c} {
		q.Add(e, 10)
	}
	if found, missing := q.Select([]string{"c", "x", "a"}); !slices.Equal(found, []Entry{a, c}) || !slices.Equal(missing, []string{"x"}) {
		t.Errorf("Select = %v, missing %v", found, missing)
	}
	if found, missing := q.Select(nil); len(found) != 3 || missing != nil {
		t.Errorf("Select(nil) = %v, missing %v", found, missing)
	}
}

func TestSetHostedReportsEachChangeOnce(t *testing.T) {
	var q Queue
	q.Add(entry("a", 1), 10)
	if changed := q.SetHosted(true); len(changed) != 1 || !changed[0].Hosted || changed[0].LastSeq != 1 {
		t.Errorf("first call: %v", changed)
	}
	if changed := q.SetHosted(true); changed != nil {
		t.Errorf("second call: %v", changed)
	}
	if e, _ := q.Remove("a"); e.LastSeq != 1 {
		t.Errorf("LastSeq = %d, want 1", e.LastSeq)
	}
}

// The mark of an authenticated caller survives a takeover.
func TestCheckpointKeepsAuthentication(t *testing.T) {
	var q, restored Queue
	q.Add(entry(AuthenticatedPrefix+"k_1", 1), 10)
	q.Add(entry("k_2", 2), 10)
	w := plain.NewWriter(nil)
	q.Code(w)
	restored.Code(plain.NewReader(w.Bytes()))
	if k := restored.Knockers(); len(k) != 2 || !k[0].Authenticated || k[1].Authenticated {
		t.Errorf("restored: %+v", k)
	}
}

package wire

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestOnlyChangedPartsOfAMemberListAreSent(t *testing.T) {
	for _, size := range []int{1, 30, MaxMembers} {
		var known []Member
		for i := range size {
			known = append(known, Member{fmt.Sprintf("u_%05d@example.org", i), Participant, 5})
		}
		first, rest := known[0].Account, known[1:]
		for name, want := range map[string][]Member{
			"nothing":  known,
			"read":     append([]Member{{first, Participant, 6}}, rest...),
			"role":     append([]Member{{first, Moderator, 5}}, rest...),
			"addition": append([]Member{{"a@example.org", Participant, 0}}, known...),
			"removal":  rest,
		} {
			sent, got := Members{Members: slices.Clone(want)}, Members{}
			must.Succeed(t, sent.OmitKnown(FormatKnownMembers(known)))
			if len(sent.Members) > 80 || name == "nothing" && len(sent.Members) > 0 {
				t.Errorf("%s: %d of %d members were sent", name, len(sent.Members), size)
			}
			must.Succeed(t, json.Unmarshal(must.Get(json.Marshal(sent))(t), &got))
			got.AddKnown(known)
			if slices.SortFunc(got.Members, func(a, b Member) int { return strings.Compare(a.Account, b.Account) }); !slices.Equal(got.Members, want) {
				t.Errorf("%s: the updated list of %d members differs", name, size)
			}
			whole := Members{Members: slices.Clone(want)} // from an appliance that ignores the parameter
			if whole.AddKnown(known); !slices.Equal(whole.Members, want) {
				t.Errorf("%s: a whole list of %d members was changed", name, size)
			}
		}
	}
}

func TestMalformedKnownMembersAreRefused(t *testing.T) {
	for _, known := range []string{"", "!", "AAAA", strings.Repeat("A", 12), strings.Repeat("A", 3200)} {
		if new(Members).OmitKnown(known) == nil {
			t.Errorf("%.20q was accepted", known)
		}
	}
}

package wire

import (
	"regexp"
	"time"

	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
)

// DeletedByPolicy is the DeletedBy of a message that has expired or whose sender was erased.
const DeletedByPolicy = "policy"

var generatedID = regexp.MustCompile(`^[a-z]{1,3}_[a-z0-9]+@`)

// IsAccountWithID is IsAccount, but refuses what looks like an email address. In a hold or a rule,
// an address would silently match nobody.
func IsAccountWithID(s string) bool {
	if xmppaddr.IsContact(s) {
		_, err := xmppaddr.ParseAccount(s)
		return err == nil
	}
	return IsAccount(s) && generatedID.MatchString(s)
}

// HoldScope is the subject of a legal hold.
type HoldScope struct {
	Accounts []string `json:"accounts,omitempty" maxItems:"1000" doc:"Each space that one of these accounts is or was a member of is held."`
	Spaces   []string `json:"spaces,omitempty" maxItems:"1000" doc:"IDs of further spaces."`
}

// Hold is a legal hold. It remains as a record after its release.
type Hold struct {
	Name string `json:"name"`
	HoldScope
	PlacedBy   string    `json:"placedBy"`
	Placed     time.Time `json:"placed"`
	ReleasedBy string    `json:"releasedBy,omitempty"`
	Released   time.Time `json:"released,omitzero" required:"false"`
}

// Holds is a page of legal holds, ordered by name.
type Holds struct {
	Holds []Hold `json:"holds" nullable:"false"`
	More  bool   `json:"more"`
}

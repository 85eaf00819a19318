package access

import (
	"testing"

	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// Every join of an owner, and every meeting in a list, looks for the room's host token.
func TestRoomQueriesReadOnlyTheirRoom(t *testing.T) {
	db := storetest.Open(t, storetest.SQLite.Fresh(t), Domain)
	storetest.ExpectIndex(t, db, "access_grant_scope", selectOfHost, revokeKeys, expireRoom)
}

package operations

import (
	"testing"

	"github.com/sotto-edge/sotto/control/adminaccess"
)

func TestOnlyDoctorsOwnRequestsAreNotRecorded(t *testing.T) {
	const admin, local = adminaccess.AdminTokenActor, "127.0.0.1:1"
	for r, want := range map[adminaccess.Record]bool{
		{Operation: "run-doctor", Actor: admin, Remote: local, Status: 200}:            true,
		{Operation: "list-node-links", Actor: admin, Remote: local, Status: 200}:       true,
		{Operation: "run-doctor", Actor: admin, Remote: "198.19.255.1:1", Status: 200}: false,
		{Operation: "run-doctor", Actor: "token:nightly", Remote: local, Status: 200}:  false,
		{Operation: "run-doctor", Actor: admin, Remote: local, Status: 500}:            false,
		{Operation: "list-conferences", Actor: admin, Remote: local, Status: 200}:      false,
	} {
		if isLocalCheck(r) != want {
			t.Errorf("%+v: want %t", r, want)
		}
	}
}

package accesstest

import (
	"fmt"
	"testing"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Each user keeps a channel to the identity service and one to the KMS open.
func TestChannelsOfSignedInUsersAreNotInTheBudget(t *testing.T) {
	suite.Require(t, suite.Access)
	t.Parallel()
	const users = 4
	a := appliancelab.Start(t, lab.Config{Services: true})
	defer a.SignUpAdministrator(t).Close()
	for i := range users - 1 {
		createOwnedRoom(t, a, fmt.Sprint("user", i))
	}
	must.WaitFor(t, "a budget without the channels", func() bool {
		a.HTTP.CloseIdleConnections()
		held := must.Get(a.Node.Metrics(t.Context()))(t)["sotto_unauthenticated_bytes"]
		return held > 0 && held < users*budget.ConnCost // the request for the metrics is in it
	})
}

package contentlink

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// Procedures that refuse accounts that have never existed. CheckCustodians also accepts an account
// of which only notices remain, and may read all messages to find them.
const (
	CheckSenders    Procedure[[]string, struct{}] = "accounts/senders"
	CheckCustodians Procedure[[]string, struct{}] = "accounts/custodians"
)

// CheckFilter refuses the unknown accounts of a search, which would look like users without
// messages. If the appliance cannot decide, the search continues.
func CheckFilter(ctx context.Context, core http.RoundTripper, check Procedure[[]string, struct{}], accounts ...string) error {
	if len(accounts) == 0 {
		return nil
	}
	if _, err := check.Call(ctx, core, accounts); HasCode(err, wire.CodeUnknownAccount) || HasCode(err, wire.CodeBadRequest) {
		return err
	}
	return nil
}

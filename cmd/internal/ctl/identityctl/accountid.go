package identityctl

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
)

var errUnknownID = errors.New("ctl: no account has the ID")

// FindOrganization returns the domain of an account, which may be deleted.
func (c *Client) FindOrganization(id string) (string, error) {
	if !issuer.IsAccountID(id) {
		return "", fmt.Errorf("%w %s", errUnknownID, id)
	}
	service, err := c.Connect()
	if err != nil {
		return "", err
	}
	document, err := service.Do(http.MethodGet, issuer.LookupPath+"?ids="+id, nil)
	if err != nil {
		return "", err
	}
	// The document is KIND.PAYLOAD.SIGNATURE. The operator socket is trusted, so it needs no verification.
	_, rest, _ := strings.Cut(string(document), ".")
	encoded, _, _ := strings.Cut(rest, ".")
	payload, err := base64.RawURLEncoding.DecodeString(encoded)
	var found issuer.Lookup
	if err != nil || json.Unmarshal(payload, &found) != nil || len(found.Accounts) != 1 {
		return "", errors.New("ctl: the identity service sent a malformed account status")
	}
	if found.Accounts[0].State == issuer.AccountUnknown {
		return "", fmt.Errorf("%w %s", errUnknownID, id)
	}
	return found.Accounts[0].Organization, nil
}

package identityctl

import (
	"net/http"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
)

type usersMail struct {
	Email    string `arg:"" help:"Email address." json:"email"`
	Language string `help:"en or ja (default: that of the mail settings)." placeholder:"LANGUAGE" json:"language,omitempty"`
}

// Run mails a pending invitation or reset code.
func (v usersMail) Run(c *Client) error {
	return c.callIdentity(http.MethodPost, "/mail/codes", v, nil, ctl.PrintLine("queued"))
}

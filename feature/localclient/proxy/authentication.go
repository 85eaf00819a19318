package proxy

import (
	"encoding/base64"
	"net/http"
	"net/url"
	"strings"

	"github.com/Azure/go-ntlmssp"
	"github.com/icholy/digest"

	"github.com/sotto-edge/sotto/internal/net/egress"
)

// authentication answers the challenges of a proxy for one tunnel, with NTLM, Digest or Basic in that
// order of preference. It sends nothing unasked, so a proxy that offers a better scheme than Basic
// does not get the password. It tries the password once, because directories lock accounts.
type authentication struct {
	user    *url.Userinfo
	address string

	negotiating bool   // NTLM's first message was sent
	answered    bool   // the password was used
	hint        string // why authentication failed, to follow the error
}

// answer implements egress.Authenticator.
func (a *authentication) answer(challenges []string) (credentials string) {
	switch {
	case challenges == nil:
		return ""
	case a.user == nil:
		a.hint = "; it needs a user name and password"
		return ""
	case a.answered:
		a.hint = "; check the user name and password"
		return ""
	}
	if credentials = a.selectCredentials(challenges); credentials == "" {
		a.hint = "; it offers no usable NTLM, Digest or Basic challenge"
	}
	return credentials
}

func (a *authentication) selectCredentials(challenges []string) string {
	password, _ := a.user.Password()
	token, offered := findChallenge(challenges, "NTLM")
	if offered && !a.negotiating {
		a.negotiating = true
		return formatNTLM(ntlmssp.NewNegotiateMessage("", ""))
	}
	a.answered = true
	if a.negotiating {
		challenge, _ := base64.StdEncoding.DecodeString(token) // the library refuses what is left of a bad one
		return formatNTLM(ntlmssp.NewAuthenticateMessage(challenge, a.user.Username(), password, nil))
	}
	if parameters, offered := findChallenge(challenges, "Digest"); offered {
		challenge, err := digest.ParseChallenge(digest.Prefix + parameters)
		if err != nil {
			return ""
		}
		response, err := digest.Digest(challenge, digest.Options{Method: http.MethodConnect, URI: a.address, Count: 1, Username: a.user.Username(), Password: password})
		if err != nil {
			return ""
		}
		return response.String()
	}
	if _, offered := findChallenge(challenges, "Basic"); offered {
		return egress.FormatBasic(a.user)
	}
	return ""
}

func findChallenge(challenges []string, scheme string) (parameters string, found bool) {
	for _, challenge := range challenges {
		if name, parameters, _ := strings.Cut(challenge, " "); strings.EqualFold(name, scheme) {
			return strings.TrimSpace(parameters), true
		}
	}
	return "", false
}

func formatNTLM(message []byte, err error) string {
	if err != nil {
		return ""
	}
	return "NTLM " + base64.StdEncoding.EncodeToString(message)
}

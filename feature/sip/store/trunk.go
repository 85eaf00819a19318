package store

import (
	"cmp"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

// Values of TrunkIdentity.IdentityHeader.
const (
	IdentityNone        = "none"
	IdentityAsserted    = "pai"
	IdentityPreferred   = "ppi"
	IdentityRemoteParty = "rpid"
)

// Values of TrunkBehavior.Rport.
const (
	RportStandard = "standard"
	RportForce    = "force"
	RportOmit     = "omit"
)

const (
	maxExtraHeaders    = 8
	maxBackupAddresses = 4
)

// TrunkIdentity says how the gateway addresses a carrier and names itself.
type TrunkIdentity struct {
	Domain          string   `json:"domain,omitempty" doc:"Host of the Request-URI, To and the address of record. Default: that of address."`
	OutboundProxy   string   `json:"outboundProxy,omitempty" doc:"HOST or HOST:PORT of a proxy that receives requests in place of address, with a Route header."`
	BackupAddresses []string `json:"backupAddresses,omitempty" doc:"Up to 4 servers, as HOST or HOST:PORT, that are tried in order after address."`
	AuthUsername    string   `json:"authUsername,omitempty" doc:"Digest user name, if it differs from username."`
	FromUser        string   `json:"fromUser,omitempty" doc:"User part of From in calls. Default: callerId, or username if identityHeader carries callerId."`
	FromDomain      string   `json:"fromDomain,omitempty" doc:"Host of From and of the identity header in calls. Default: domain."`
	IdentityHeader  string   `json:"identityHeader,omitempty" enum:"none,pai,ppi,rpid" doc:"Header that carries callerId: P-Asserted-Identity, P-Preferred-Identity or Remote-Party-ID. Default none."`
	DialPrefix      string   `json:"dialPrefix,omitempty" doc:"Digits put before each called number."`
	UserPhone       bool     `json:"userPhone,omitempty" doc:"Add user=phone to URIs that hold a telephone number."`
	Headers         []string `json:"headers,omitempty" separator:"line" doc:"Up to 8 headers, as Name: value, for the first INVITE of a call, REGISTER and OPTIONS. Each value is returned as ***, which keeps the stored one."`
}

// TrunkBehavior adapts the gateway to a carrier's network.
type TrunkBehavior struct {
	Video bool `json:"video,omitempty" doc:"Offer and accept video in meetings."`
	PBX   bool `json:"pbx,omitempty" doc:"The trunk leads to your own PBX. Calls to its extensions and emergency calls carry the caller's extension and name, and its P-Asserted-Identity is followed within a call."`

	Rport    string `json:"rport,omitempty" enum:"standard,force,omit" doc:"standard sends UDP responses to the port in Via unless the request has rport. force always uses the source port. omit is standard without rport in the gateway's requests. Default: the stored value, or standard."`
	Latching string `json:"latching,omitempty" enum:"off,on" doc:"on sends media to the source of the carrier's RTP instead of the address in its SDP. Default: the stored value, or off."`
	DTMF     string `json:"dtmf,omitempty" enum:"auto,inband" doc:"inband detects and sends keys as tones even if telephone-event is negotiated. Default auto."`
}

var (
	newTrunkBehavior = TrunkBehavior{Rport: RportStandard, Latching: "off"}
	// legacyTrunkBehavior applies to a trunk that was stored without these keys.
	legacyTrunkBehavior = TrunkBehavior{Rport: RportForce, Latching: "on"}
)

// Latches reports whether media follows the source of the carrier's RTP (RFC 7362).
func (b TrunkBehavior) Latches() bool { return b.Latching == "on" }

func (b *TrunkBehavior) fillFrom(defaults TrunkBehavior) {
	b.Rport, b.Latching = cmp.Or(b.Rport, defaults.Rport), cmp.Or(b.Latching, defaults.Latching)
}

// maskedValue stands for the stored value of a header, which may be a carrier's access token.
const maskedValue = "***"

// RemoveSecrets clears the passwords and masks the values of the headers.
func (t *Trunk) RemoveSecrets() {
	t.Password, t.InboundPassword, t.Headers = "", "", slices.Clone(t.Headers)
	for i, header := range t.Headers {
		name, _, _ := strings.Cut(header, ":")
		t.Headers[i] = name + ": " + maskedValue
	}
}

// unmaskHeaders replaces masked headers by the stored ones at the same position among those of their name.
func unmaskHeaders(headers, stored []string) []string {
	headers, stored = slices.Clone(headers), slices.Clone(stored)
	for i, header := range headers {
		name, value, _ := strings.Cut(header, ":")
		j := slices.IndexFunc(stored, func(h string) bool { return strings.HasPrefix(h, name+":") })
		if j < 0 {
			continue
		}
		if strings.TrimSpace(value) == maskedValue {
			headers[i] = stored[j]
		}
		stored = slices.Delete(stored, j, j+1)
	}
	return headers
}

// reservedHeaders are those that the user agent writes or that change how a request is processed.
var reservedHeaders = strings.Fields(`via from to call-id cseq contact route record-route max-forwards
	content-length content-type content-encoding authorization proxy-authorization expires allow supported
	require session-expires min-se replaces`)

func (p *problems) checkTrunkSignaling(t *Trunk) {
	t.fillFrom(newTrunkBehavior)
	p.requireOneOf("rport", t.Rport, RportStandard, RportForce, RportOmit)
	p.requireOneOf("latching", t.Latching, "off", "on")
	p.requireOneOf("dtmf", t.DTMF, "auto", "inband")
	p.requireOneOf("identityHeader", t.IdentityHeader, IdentityNone, IdentityAsserted, IdentityPreferred, IdentityRemoteParty)
	p.require(t.Domain == "" || consistsOf(t.Domain, hostChars, 253), "domain must be a host name, without sip: or a port")
	p.require(t.FromDomain == "" || consistsOf(t.FromDomain, hostChars, 253), "fromDomain must be a host name, without sip: or a port")
	p.require(t.OutboundProxy == "" || isHostPort(t.OutboundProxy), "outboundProxy must be HOST or HOST:PORT, without sip:")
	p.require(t.Address != "" || t.Domain+t.OutboundProxy == "", "domain and outboundProxy need an address")
	p.require(len(t.BackupAddresses) == 0 || t.Address != "" && t.OutboundProxy == "", "backupAddresses needs an address, and no outboundProxy")
	p.require(len(t.BackupAddresses) <= maxBackupAddresses, "backupAddresses has more than %d entries", maxBackupAddresses)
	for _, address := range t.BackupAddresses {
		p.require(isHostPort(address), "backupAddresses: %q is not HOST or HOST:PORT", address)
	}
	p.require(t.AuthUsername == "" || consistsOf(t.AuthUsername, userChars+"@", maxTextBytes), "authUsername may have only letters, digits and .-_+~@")
	p.require(t.AuthUsername == "" || t.Username != "", "authUsername needs a username and a password")
	p.require(t.FromUser == "" || consistsOf(t.FromUser, userChars+"*", maxTextBytes), "fromUser may have only letters, digits and .-_+~*")
	p.require(len(t.Headers) <= maxExtraHeaders, "headers has more than %d entries", maxExtraHeaders)
	for i, header := range t.Headers {
		name, value, _ := strings.Cut(header, ":")
		p.requireText("each of headers", header)
		p.require(sipmsg.IsToken(name) && strings.TrimSpace(value) != "", "headers: entry %d is not of the form Name: value", i+1)
		p.require(strings.TrimSpace(value) != maskedValue, "headers: %s has no stored value to keep", name)
		// A single letter is the compact form of another header (RFC 3261 §7.3.3).
		p.require(len(name) != 1 && !slices.Contains(reservedHeaders, strings.ToLower(name)), "headers: %s cannot be set", name)
	}
}

// isDistinctFrom reports whether the calls of two trunks can be told apart if they come from one address.
func (t Trunk) isDistinctFrom(other Trunk) bool {
	return t.Register && other.Register || t.InboundUsername != "" && other.InboundUsername != ""
}

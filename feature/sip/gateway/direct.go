package gateway

import (
	"bytes"
	"fmt"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
)

// formatDirectHost returns what follows "CODE@" in the address for callers without a trunk or an account,
// in the form of phonelink.DialIn.SIPHost. It is empty if the listener that they need is off.
func (g *Gateway) formatDirectHost(access store.Access) string {
	switch plain, secure := g.Addrs(); {
	case plain.IsValid() && !access.DirectRequireTLS && plain.Port() == 5060 && g.cfg.SIPHost != "":
		return g.cfg.SIPHost
	case plain.IsValid() && !access.DirectRequireTLS:
		return fmt.Sprintf("%s:%d", g.cfg.SIPHost, plain.Port())
	case secure.IsValid():
		return fmt.Sprintf("%s:%d;transport=tls", g.cfg.SIPHost, secure.Port())
	}
	return ""
}

// checkDirectEncryption returns the rejection of a caller without a trunk or an account that lacks TLS or
// SRTP, or nil. Whether the keys of an offer are usable shows only in the negotiation.
func (in *incoming) checkDirectEncryption() *ua.Rejection {
	access := in.settings.Access
	if access.DirectRequireTLS && in.Peer.Transport != ua.TLS {
		r := &ua.Rejection{Status: 403, Phrase: "TLS Required", Cause: causeRejected, Text: "direct calls require TLS: set sip.tls_listen or directRequireTls=false"}
		if _, secure := in.g.Addrs(); secure.IsValid() {
			r.Text = fmt.Sprintf("direct calls require TLS: dial port %d with ;transport=tls and SRTP, or set directRequireTls=false", secure.Port())
		}
		return r
	}
	if access.DirectRequireSRTP && in.offersNoKeys() {
		return &ua.Rejection{
			Status: 488, Phrase: "SRTP Required", Cause: causeIncompatible,
			Text: "direct calls require SRTP: turn on media encryption in the phone, or set directRequireSrtp=false",
		}
	}
	return nil
}

// offersNoKeys reports whether the INVITE has an offer with neither SDES keys nor a DTLS fingerprint.
func (in *incoming) offersNoKeys() bool {
	return len(in.Offer) > 0 && !bytes.Contains(in.Offer, []byte("a=crypto:")) && !bytes.Contains(in.Offer, []byte("a=fingerprint:"))
}

// resemblesDigestPeer reports whether a caller probably has credentials. Others are not challenged, because
// they would see a password prompt instead of the remedy.
func (in *incoming) resemblesDigestPeer() bool {
	return in.mayBeDigestTrunk() || in.g.isAccount(in.From.User) || in.IsFromRegisteredPhone()
}

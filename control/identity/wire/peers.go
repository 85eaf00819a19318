package wire

import "time"

// PeerQuery asks the directory of another installation for one address or for some IDs.
type PeerQuery struct {
	From  string    `json:"from" doc:"Domain of the asking identity service."`
	To    string    `json:"to"`
	Time  time.Time `json:"time"`
	Email string    `json:"email,omitempty"`
	IDs   []string  `json:"ids,omitempty"`
}

// SignedPeerQuery is a PeerQuery, signed with the certificate's key of the asking identity service.
type SignedPeerQuery struct {
	Query     []byte   `json:"query" doc:"JSON with from, to, time, and email or ids."`
	Chain     [][]byte `json:"chain" maxItems:"8" nullable:"false" doc:"Certificates in DER, leaf first."`
	Signature []byte   `json:"signature"`
}

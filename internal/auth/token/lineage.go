package token

// Lineage names what a credential derives from, and so ends with. Package grant interprets it. The
// zero value ends with nothing. The JSON keys appear in tokens and checkpoints, and must not change.
type Lineage struct {
	Account  string  `json:"a,omitempty"`
	Device   string  `json:"d,omitempty"` // of Account
	Grant    string  `json:"g,omitempty"` // ID of the nearest stored grant
	IssuedAt int64   `json:"t,omitempty"` // when Account authenticated, in milliseconds since 1970
	Binding  Binding `json:"b,omitempty"`
}

// Binding selects the sign-outs that end a credential. Package grant defines its values.
type Binding uint8

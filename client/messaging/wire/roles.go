package wire

// RoleChallenge is what the KMS must sign with the moderators of a space.
type RoleChallenge struct {
	Epoch     int64  `json:"epoch"`
	Challenge string `json:"challenge" doc:"Pass it to the KMS. It is valid until the members change."`
}

// RoleTicket has the moderators of a space according to the KMS.
type RoleTicket struct {
	Epoch  int64  `json:"epoch" doc:"That of the challenge."`
	Ticket []byte `json:"ticket" doc:"The KMS's response to the challenge."`
}

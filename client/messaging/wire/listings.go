package wire

// Listing is an open space as a non-member sees it.
type Listing struct {
	ID        string `json:"id"`
	Title     Title  `json:"title" doc:"The KMS decrypts it for an account that may join."`
	Members   int    `json:"members" doc:"Number of members."`
	Challenge string `json:"challenge" doc:"Pass it to the KMS when joining."`
}

// Listings is a page of open spaces, ordered by ID.
type Listings struct {
	Spaces []Listing `json:"spaces" nullable:"false"`
	Next   string    `json:"next,omitempty" doc:"Pass it as after for the next page. A page before the last may be empty."`
}

// Join repeats a join that the KMS has accepted.
type Join struct {
	Challenge string `json:"challenge" maxLength:"64"`
	Ticket    []byte `json:"ticket" doc:"The KMS's response to the challenge."`
}

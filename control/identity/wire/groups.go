package wire

// Group is a set of accounts of one organisation, which policies can name by its ID.
type Group struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Members int    `json:"members" doc:"Number of members."`
}

// Groups lists the groups of an organisation by name.
type Groups struct {
	Groups []Group `json:"groups" nullable:"false"`
}

// NewGroup names a group to create.
type NewGroup struct {
	Name string `json:"name" maxLength:"256"`
}

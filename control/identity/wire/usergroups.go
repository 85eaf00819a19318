package wire

// UserGroups is a page of the groups of an account.
type UserGroups struct {
	Groups []Named `json:"groups" nullable:"false"`
}

package wire

// MaxDirectoryLookup is the number of IDs in one DirectoryLookup.
const MaxDirectoryLookup = 200

// DirectoryEntry is what the members of an organisation can learn about each other.
type DirectoryEntry struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Email string `json:"email"`
	Bot   bool   `json:"bot,omitempty"`

	SharedName bool `json:"sharedName,omitempty" doc:"Another account of the organization has the same name, so show the address with it."`

	Removed bool `json:"removed,omitempty" doc:"The account is deleted, and another may have its address. The directory has such entries only for compliance officers."`

	Domain       string `json:"domain,omitempty" doc:"Set for an account of a federated installation."`
	Organization string `json:"organization,omitempty" doc:"Name that the organization of domain gives itself."`
}

// CodeNameFixed refuses a change of a name that a directory or the policy has fixed.
const CodeNameFixed = "name_fixed"

// Directory is the result of a directory search or lookup.
type Directory struct {
	Entries []DirectoryEntry `json:"entries" nullable:"false"`
}

// DirectoryLookup asks for the entries of accounts. An account of a federated installation is
// named USER@DOMAIN.
type DirectoryLookup struct {
	IDs []string `json:"ids" maxItems:"200" nullable:"false"`
}

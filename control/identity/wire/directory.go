package wire

// MaxDirectoryLookup is the number of IDs in one DirectoryLookup.
const MaxDirectoryLookup = 200

// DirectoryEntry is what the members of an organisation can learn about each other.
type DirectoryEntry struct {
	ID    string `json:"id"`
	Name  string `json:"name"`
	Email string `json:"email"`
}

// Directory is the result of a directory search or lookup.
type Directory struct {
	Entries []DirectoryEntry `json:"entries" nullable:"false"`
}

// DirectoryLookup asks for the entries of accounts.
type DirectoryLookup struct {
	IDs []string `json:"ids" maxItems:"200" nullable:"false"`
}

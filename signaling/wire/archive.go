package wire

// Archive announces that the client saves the main room's chat, from now on, and its recordings to a
// space. The client repeats it if its roster entry loses the mark, as after a failover.
type Archive struct{}

// ArchiveOK confirms the request.
type ArchiveOK struct{}

// Kind implements Request.
func (*Archive) Kind() string { return "archive" }

// Kind implements Reply.
func (*ArchiveOK) Kind() string { return "archive.ok" }

func (*ArchiveOK) reply() {}

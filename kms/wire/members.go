package wire

// MaxChangeSubjects is the number of MemberQuery.AuthIDs up to which a response has their latest changes.
const MaxChangeSubjects = 16

// MemberQuery selects up to MaxKeys authorizations of a resource, suspended ones included. The zero
// value selects none.
type MemberQuery struct {
	// AuthIDs selects the authorizations of these users.
	AuthIDs []string
	// Otherwise Count selects a page, after Offset others. The order is moderators, users of other domains,
	// other members and suspended ones, and then the oldest first.
	Offset, Count int
	// Digest asks for Resource.MemberDigest also above 1000 members.
	Digest bool
}

// FollowedGroup is the directory group whose members are members of a resource.
type FollowedGroup struct {
	ID, Name string
	// State is "current", "waiting" if some of its members could not be added, or "deleted".
	State string
}

func (g *FollowedGroup) append(w *writer) {
	if g.ID == "" {
		return
	}
	w.name("group")
	w.begin("{")
	w.member("id", g.ID)
	w.member("name", g.Name)
	w.member("state", g.State)
	w.end("}")
}

func (g *FollowedGroup) parse(c *cursor) {
	c.object(func(name string) {
		switch name {
		case "id":
			g.ID = c.text(name, MaxID)
		case "name":
			g.Name = c.text(name, 4*MaxName)
		case "state":
			g.State = c.text(name, MaxID)
		default:
			c.skip(0)
		}
	})
	if c.ok() && g.ID == "" {
		c.fail("group: id is missing")
	}
}

package plain

// A Part is a piece of a Coder's output, which ends where the next one starts. It lets two outputs be
// compared piece by piece. Each element of a list is a part, unless it is within an owner's.
type Part struct {
	Start int
	Owner Owner // zero: the part may have data of several participants
}

// Owner identifies a part that has only one participant's data.
type Owner struct {
	Kind byte
	ID   string
}

// TrackParts makes a writer record its parts.
func (c *Coder) TrackParts() { c.parts = []Part{{}} }

// Parts returns the parts so far.
func (c *Coder) Parts() []Part { return c.parts }

func (c *Coder) startPart(owner Owner) {
	if c.parts != nil && !c.owned {
		c.addPart(Part{len(c.w), owner})
	}
}

func (c *Coder) addPart(p Part) {
	if last := &c.parts[len(c.parts)-1]; last.Start == p.Start {
		*last = p
	} else {
		c.parts = append(c.parts, p)
	}
}

// BeginOwned starts an owner's part. Such parts do not nest.
func (c *Coder) BeginOwned(owner Owner) {
	c.startPart(owner)
	c.owned = true
}

// EndOwned ends the part of BeginOwned.
func (c *Coder) EndOwned() {
	c.owned = false
	c.startPart(Owner{})
}

// NestedBlob is Blob for the output of another Coder, whose parts it adopts.
func (c *Coder) NestedBlob(v *[]byte, parts []Part) {
	if c.Blob(v); c.parts == nil || c.owned {
		return
	}
	for _, p := range parts {
		c.addPart(Part{len(c.w) - len(*v) + p.Start, p.Owner})
	}
	c.startPart(Owner{})
}

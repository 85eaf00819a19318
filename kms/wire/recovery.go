package wire

import "time"

// Recovery describes a resource that may lack earlier keys and member changes. It is zero for any other.
type Recovery struct {
	// Restored is when the KMS was restored from a backup, or when the lost resource was created again.
	Restored time.Time
	// ConfirmedBy is the member, as USER@DOMAIN, who has confirmed the members since then, at Confirmed.
	ConfirmedBy string
	Confirmed   time.Time
}

func (r *Recovery) append(w *writer) {
	if r.Restored.IsZero() {
		return
	}
	w.name("recovery")
	w.begin("{")
	w.time("restoreDate", r.Restored)
	w.member("confirmedBy", r.ConfirmedBy)
	w.time("confirmDate", r.Confirmed)
	w.end("}")
}

func (r *Recovery) parse(c *cursor) {
	c.object(func(name string) {
		switch name {
		case "restoreDate":
			r.Restored = c.time(name)
		case "confirmedBy":
			r.ConfirmedBy = c.text(name, maxSubject)
		case "confirmDate":
			r.Confirmed = c.time(name)
		default:
			c.skip(0)
		}
	})
	if c.ok() && r.Restored.IsZero() {
		c.fail("recovery: restoreDate is missing")
	}
}

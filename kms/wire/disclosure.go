package wire

// Limits of a Disclosure, in bytes.
const (
	MaxDisclosureToken  = 16 << 10
	MaxDisclosureAction = 32
	MaxDisclosureDetail = 16 << 10
)

// Disclosure is a plaintext service's request to disclose content to a compliance officer.
type Disclosure struct {
	User   string // ID of the user that the service has authenticated
	Token  Bearer // the user's cloud token, which states the role
	Action string // such as "search"
	Detail string // the query, for the audit log; may be empty
}

func (d *Disclosure) append(w *writer) {
	w.begin("{")
	w.member("userId", d.User)
	w.member("bearer", d.Token.Expose())
	w.member("action", d.Action)
	w.member("detail", d.Detail)
	w.end("}")
}

func (d *Disclosure) parse(c *cursor) {
	c.object(func(name string) {
		switch name {
		case "userId":
			d.User = c.text(name, MaxName)
		case "bearer":
			d.Token = NewBearer(c.text(name, MaxDisclosureToken))
		case "action":
			d.Action = c.text(name, MaxDisclosureAction)
		case "detail":
			d.Detail = c.text(name, MaxDisclosureDetail)
		default:
			c.fail("disclosure: unknown member")
		}
	})
	if c.ok() && (d.User == "" || d.Token.Expose() == "" || d.Action == "") {
		c.fail("disclosure: want userId, bearer and action")
	}
}

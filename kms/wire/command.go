package wire

// Limits of a Command, in bytes.
const (
	MaxCommandName  = 32
	MaxCommandToken = 16 << 10
	MaxCommandInput = 4 << 10
)

// Command is an administrative request of the session's user.
type Command struct {
	Name    string // such as "give-consent"
	Token   Bearer // the user's cloud token, which states the roles
	Officer Bearer // an officer's credential; may be empty
	Input   string // JSON text; may be empty
}

func (m *Command) append(w *writer) {
	w.begin("{")
	w.member("name", m.Name)
	w.member("bearer", m.Token.Expose())
	w.member("officer", m.Officer.Expose())
	w.member("input", m.Input)
	w.end("}")
}

func (m *Command) parse(c *cursor) {
	c.object(func(name string) {
		switch name {
		case "name":
			m.Name = c.text(name, MaxCommandName)
		case "bearer":
			m.Token = NewBearer(c.text(name, MaxCommandToken))
		case "officer":
			m.Officer = NewBearer(c.text(name, MaxBearer))
		case "input":
			m.Input = c.text(name, MaxCommandInput)
		default:
			c.fail("command: unknown member")
		}
	})
	if c.ok() && (m.Name == "" || m.Token.Expose() == "") {
		c.fail("command: want name and bearer")
	}
}
